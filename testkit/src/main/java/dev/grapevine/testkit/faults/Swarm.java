package dev.grapevine.testkit.faults;

import dev.grapevine.core.Limit;
import dev.grapevine.testkit.history.Setup;
import dev.grapevine.testkit.history.Setup.Option;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.random.RandomGenerator;
import java.util.stream.DoubleStream;
import java.util.stream.Stream;

/**
 * Draws the plan of a seed. Each seed enables a random subset of the workloads, options, limits and faults, which finds
 * more bugs than enabling everything at once (Groce et al., "Swarm Testing", ISSTA 2012).
 *
 * @param workloads the names to choose from
 * @param required the workloads of every history
 * @param only for each sort of part that it names, exactly these are used
 * @param without the parts that are never used
 * @param members the size of every cluster; 0 for random sizes
 * @param faults the number of faults in every history; 0 for random numbers
 */
public record Swarm(
        List<String> workloads, List<String> required, Set<String> only, Set<String> without, int members, int faults) {
    /** Stands for all shrunk limits in {@code only} and {@code without}. */
    public static final String LIMITS = "limits";

    private static final String POD_LIFE = "pod-life";

    /** A service as the guide to Kubernetes sets it up, and what happens to it there in an ordinary year. */
    private static final List<Enum<?>> POD_LIFE_PARTS = List.of(
            Option.KUBERNETES,
            Option.ARBITER,
            Option.THREE_VOTERS,
            Option.ZONES,
            Option.SHARED_MACHINES,
            Option.NEW_ADDRESSES,
            Option.ENCRYPTION_KEY,
            Option.LIGHT_LOAD,
            Option.QUIET_NIGHTS,
            FaultKind.ROLLOUT,
            FaultKind.BAD_ROLLOUT,
            FaultKind.SCALE_OUT,
            FaultKind.SCALE_IN,
            FaultKind.DRAIN,
            FaultKind.MACHINE_LOSS,
            FaultKind.ZONE_OUTAGE,
            FaultKind.RESTART,
            FaultKind.MASS_CRASH,
            FaultKind.CRASH_LOOP,
            FaultKind.REPEATED_PAUSES,
            FaultKind.PARTITION,
            FaultKind.ARBITER_OUTAGE,
            FaultKind.SEEDS_OUTAGE,
            FaultKind.FULL_STOP);

    /** The share of the histories about leases in which some members have no vote, as in a large cluster. */
    private static final double FEW_VOTERS = 0.05;

    private static final double DAY = 86_400;

    /** Seconds that outlast the detection of a failure, and the cold start timeout. */
    private static final double SHORT = 45;

    /** Seconds that outlast a takeover, and the early reaping of failed members. */
    private static final double MEDIUM = 120;

    /** Seconds that outlast the ten minutes for which a member that has left stays listed. */
    private static final double LONG = 1_000;

    /** Their state stays the same size, so that growth is a leak. */
    private static final Set<String> BOUNDED =
            Set.of("registers", "rings", "rpc", "locks", "jobs", "rate-limits", "services");

    /** @throws IllegalArgumentException if {@code only} has an option that does not go with its other options */
    public Swarm {
        Set<Option> wanted = EnumSet.noneOf(Option.class);
        for (Option option : Option.values()) if (only.contains(Plan.label(option))) wanted.add(option);
        wanted.removeAll(withoutConflicts(wanted));
        if (!wanted.isEmpty())
            throw new IllegalArgumentException(
                    "the option " + Plan.label(wanted.iterator().next()) + " does not go with the others: remove it");
    }

    /** Returns the names of the options, faults and presets that a history can have. */
    public static Map<String, List<String>> parts() {
        Map<String, List<String>> parts = new LinkedHashMap<>();
        parts.put(
                "options",
                Stream.concat(options().map(Plan::label), Stream.of(LIMITS)).toList());
        parts.put("faults", kinds().map(Plan::label).toList());
        parts.put("presets", List.of(POD_LIFE));
        return parts;
    }

    /** Returns the parts that a name stands for. */
    public static List<String> expand(String name) {
        if (!name.equals(POD_LIFE)) return List.of(name);
        return Stream.concat(BOUNDED.stream(), POD_LIFE_PARTS.stream().map(Plan::label))
                .toList();
    }

    private static Stream<Option> options() {
        return Arrays.stream(Option.values()).filter(option -> option != Option.REAL_PROCESSES);
    }

    private static Stream<FaultKind> kinds() {
        return Arrays.stream(FaultKind.values()).filter(kind -> kind != FaultKind.SETTLE);
    }

    /** Returns the plan of a seed. */
    public Plan draw(long seed) {
        Setup empty = new Setup(seed, 1, List.of(), Set.of(), Map.of());
        Focus focus = Focus.draw(empty.random("focus"));
        double longest = longestFault(empty.random("longest fault"), focus);
        Set<Option> options = drawOptions(empty, focus);
        Map<Limit, Integer> limits = drawLimits(empty, focus, options);
        int size = members > 0 ? members : drawMembers(empty.random("members"), focus, longest, options, limits);
        Setup setup = new Setup(seed, size, drawWorkloads(empty, focus, options), options, limits);
        return new Plan(setup, drawSteps(setup, focus, longest));
    }

    static double logUniform(RandomGenerator random, double min, double max) {
        return min * StrictMath.pow(max / min, random.nextDouble());
    }

    /** Most histories are short, since the cost of one is its members times its length. */
    private static double longestFault(RandomGenerator random, Focus focus) {
        if (random.nextDouble() >= focus.longFaults()) return SHORT;
        double draw = random.nextDouble();
        if (draw < 0.9) return MEDIUM;
        return draw < 0.997 ? LONG : logUniform(random, DAY / 24, 2 * DAY);
    }

    private static int drawMembers(
            RandomGenerator random, Focus focus, double longest, Set<Option> options, Map<Limit, Integer> limits) {
        if (options.contains(Option.LARGE_STATE)) return random.nextInt(1, 3);
        if (longest > MEDIUM || options.contains(Option.QUIET_NIGHTS)) return random.nextInt(2, 4);
        if (focus.hasLeases() && limits.get(Limit.VOTERS) instanceof Integer voters)
            return voters + random.nextInt(1, 5);
        int[] sizes = focus.sizes();
        int draw = random.nextInt(Arrays.stream(sizes).sum());
        for (int size = 1; size < sizes.length; size++) if ((draw -= sizes[size - 1]) < 0) return size;
        return (int) logUniform(random, sizes.length, Plan.MAX_MEMBERS + 1);
    }

    private List<String> namedWorkloads() {
        List<String> named = new ArrayList<>(required);
        for (String name : workloads) if (only.contains(name) && !without.contains(name)) named.add(name);
        return named;
    }

    private List<String> drawWorkloads(Setup seeded, Focus focus, Set<Option> options) {
        List<String> chosen = namedWorkloads();
        if (Stream.concat(workloads.stream(), required.stream()).anyMatch(only::contains)) return chosen;
        List<String> allowed = new ArrayList<>(workloads);
        allowed.removeIf(
                name -> without.contains(name) || options.contains(Option.QUIET_NIGHTS) && !BOUNDED.contains(name));
        RandomGenerator random = seeded.random("workloads");
        List<String> main =
                focus.mainWorkloads().stream().filter(allowed::contains).toList();
        if (main.isEmpty()) main = allowed;
        if (!main.isEmpty()) chosen.add(pick(main, random));
        for (String name : allowed) if (random.nextDouble() < focus.probability(name)) chosen.add(name);
        if (options.contains(Option.LARGE_STATE) && allowed.contains("tombstones")) chosen.add("tombstones");
        return chosen;
    }

    private Set<Option> drawOptions(Setup seeded, Focus focus) {
        boolean isGiven = options().map(Plan::label).anyMatch(only::contains);
        Set<Option> chosen = EnumSet.noneOf(Option.class);
        options()
                .filter(option -> !without.contains(Plan.label(option)))
                .filter(option -> isGiven
                        ? only.contains(Plan.label(option))
                        : seeded.random(option.name()).nextDouble() < focus.probability(option))
                .forEach(chosen::add);
        if (!isGiven && !BOUNDED.containsAll(namedWorkloads())) chosen.remove(Option.QUIET_NIGHTS);
        return withoutConflicts(chosen);
    }

    /** Drops the options that another one excludes, or whose precondition is missing. */
    public static Set<Option> withoutConflicts(Set<Option> wanted) {
        Set<Option> options = EnumSet.noneOf(Option.class);
        options.addAll(wanted);
        BiConsumer<Option, List<Option>> excludes = (winner, losers) -> {
            if (options.contains(winner)) losers.forEach(options::remove);
        };
        options.remove(Option.REAL_PROCESSES);
        if (!options.contains(Option.ARBITER)) options.remove(Option.NO_RING_SIZE);
        if (!options.contains(Option.KUBERNETES))
            options.remove(Option.QUIET_NIGHTS); // or the dead stay listed for days
        if (!options.contains(Option.KUBERNETES) && !options.contains(Option.DATABASE_SEEDS))
            options.remove(Option.PLAIN_LISTING);
        excludes.accept(
                Option.QUIET_NIGHTS,
                List.of(
                        Option.PLAIN_LISTING,
                        Option.ENDLESS_LOAD,
                        Option.LARGE_STATE,
                        Option.LARGE_VALUES,
                        Option.BURSTS));
        excludes.accept(Option.KUBERNETES, List.of(Option.DATABASE_SEEDS, Option.ADDRESS_REUSE));
        excludes.accept(Option.DATABASE_SEEDS, List.of(Option.ADDRESS_REUSE));
        excludes.accept(
                Option.TLS,
                List.of(
                        Option.ENCRYPTION_KEY,
                        Option.ADDRESS_REUSE,
                        Option.TCP_DROPPED,
                        Option.TCP_REJECTED,
                        Option.DISCONNECTED_PAIR));
        excludes.accept(
                Option.LARGE_STATE,
                List.of(
                        Option.SLOW_REPLICATION,
                        Option.TCP_DROPPED,
                        Option.TCP_REJECTED,
                        Option.REORDERING,
                        Option.CUSTOM_TIMES,
                        Option.AGED));
        // Some path must remain.
        excludes.accept(Option.TCP_ONLY, List.of(Option.TCP_DROPPED, Option.TCP_REJECTED));
        excludes.accept(Option.UDP_DROPPED, List.of(Option.TCP_DROPPED, Option.TCP_REJECTED));
        excludes.accept(Option.TCP_DROPPED, List.of(Option.TCP_REJECTED));
        return options;
    }

    /** What is forgotten beyond a limit is where histories have gone wrong, so those limits are shrunk more often. */
    private Map<Limit, Integer> drawLimits(Setup seeded, Focus focus, Set<Option> options) {
        RandomGenerator random = seeded.random("limits");
        boolean isGiven = only.contains(LIMITS) || options().map(Plan::label).anyMatch(only::contains);
        boolean shrinks = isGiven ? only.contains(LIMITS) : random.nextDouble() < focus.shrunkLimits();
        Map<Limit, Integer> limits = new EnumMap<>(Limit.class);
        boolean isTimed = options.contains(Option.QUIET_NIGHTS) || options.contains(Option.LARGE_STATE);
        if (without.contains(LIMITS) || isTimed) return limits;
        // Mostly by itself, since the promised times hold beyond this limit too.
        if (!isGiven && focus.hasLeases() && seeded.random("voters").nextDouble() < FEW_VOTERS)
            limits.put(Limit.VOTERS, Limit.VOTERS.smallest());
        if (!shrinks) return limits;
        double share = logUniform(random, 0.03, 0.6);
        for (Limit limit : Limit.values()) {
            RandomGenerator own = seeded.random(limit.name());
            if (own.nextDouble() < (limit.effect() == Limit.Effect.FORGETS ? 0.55 : share))
                limits.put(limit, Math.min(limit.defaultValue(), limit.smallest() + own.nextInt(4) / 3));
        }
        return limits;
    }

    /** A few episodes, each of one fault and up to four others that strike while it lasts, or just after it. */
    private List<Step> drawSteps(Setup setup, Focus focus, double longest) {
        RandomGenerator random = setup.random("steps");
        List<FaultKind> kinds = drawKinds(setup, focus, random);
        List<Step> steps = new ArrayList<>();
        boolean isCostly = setup.members() > 5 || setup.has(Option.LARGE_STATE);
        int left =
                kinds.isEmpty() ? 0 : faults > 0 ? faults : random.nextInt(1, 1 + (isCostly ? 2 : focus.maxFaults()));
        boolean settles = random.nextDouble() >= focus.faultsAtStart();
        double unusedLongest = longest;
        for (double rest = 0; left > 0; ) {
            boolean isLong = unusedLongest > SHORT && (settles || left < 5);
            FaultKind kind = pick(isLong ? lasting(kinds) : kinds, random);
            boolean hibernates = kind == FaultKind.FULL_STOP && random.nextInt(6) == 0; // free, if nothing else runs
            double seconds = isLong ? random.nextDouble(0.4, 1) * unusedLongest : shortFault(random);
            if (isLong) unusedLongest = faults > 0 ? Math.min(longest, MEDIUM) : 0;
            if (kind == FaultKind.PARTITION || kind == FaultKind.SHIFTING_PARTITION)
                seconds += 6; // so that the sides notice it
            seconds = hibernates ? logUniform(random, 60, 4 * DAY) : seconds + kind.incubation();
            if (settles || hibernates) steps.add(new Step(FaultKind.SETTLE, 0, 0, 0));
            double after = random.nextInt(4) == 0 ? logUniform(random, 0.001, 1) : random.nextDouble(5);
            if (steps.isEmpty() && random.nextInt(3) > 0) after = 0; // before the members have met
            steps.add(new Step(kind, after + (settles || hibernates ? 0 : rest), seconds, steps.size() + 1));
            int others = hibernates ? 0 : Math.min(left - 1, drawOthers(random));
            if ((isLong || kind.incubation() > 0) && random.nextInt(3) > 0)
                others = Math.max(others, Math.min(left - 1, 1));
            double span = hibernates ? 0 : seconds - kind.incubation();
            double[] times = DoubleStream.generate(() -> momentOf(span, random))
                    .limit(others)
                    .sorted()
                    .toArray();
            for (int i = 0; i < others; i++) {
                FaultKind other = pick(kinds, random);
                if (other == kind) other = pick(kinds, random);
                double lasts = switch (other == FaultKind.CHURN ? 0 : random.nextInt(4)) {
                    case 0 -> Math.clamp(span - times[i], 0.002, MEDIUM); // they end together
                    case 1 -> shortFault(random);
                    default -> logUniform(random, 0.05, 10);
                };
                steps.add(new Step(
                        other, times[i] - (i == 0 ? 0 : times[i - 1]), lasts + other.incubation(), steps.size() + 1));
            }
            left -= 1 + others;
            rest = Math.max(0, span - (others == 0 ? 0 : times[others - 1]));
            settles = hibernates || random.nextInt(4) > 0;
        }
        return steps;
    }

    private static int drawOthers(RandomGenerator random) {
        return pick(List.of(0, 0, 0, 0, 1, 1, 1, 2, 3, 4), random);
    }

    /** Prefers the faults whose length matters, for an episode that takes long. */
    private static List<FaultKind> lasting(List<FaultKind> kinds) {
        List<FaultKind> lasting =
                kinds.stream().filter(FaultKind::worsensWithTime).toList();
        return lasting.isEmpty() ? kinds : lasting;
    }

    private static <T> T pick(List<T> choices, RandomGenerator random) {
        return choices.get(random.nextInt(choices.size()));
    }

    /** Returns when another fault strikes: as the cluster notices one of this length, at any time during it, or as it recovers. */
    private static double momentOf(double seconds, RandomGenerator random) {
        return switch (random.nextInt(6)) {
            case 0 -> logUniform(random, 0.001, 5);
            case 1 -> seconds + logUniform(random, 0.001, 8);
            case 2, 3 -> random.nextDouble(Math.min(15, seconds + 5));
            default -> random.nextDouble() * seconds;
        };
    }

    private static double shortFault(RandomGenerator random) {
        return switch (random.nextInt(8)) {
            case 0 -> logUniform(random, 0.002, 1);
            case 1, 2 -> random.nextDouble(0.5, 4);
            case 3, 4, 5 -> random.nextDouble(3, 12);
            case 6 -> random.nextDouble(8, 25);
            default -> random.nextDouble(15, SHORT);
        };
    }

    private List<FaultKind> drawKinds(Setup setup, Focus focus, RandomGenerator random) {
        List<FaultKind> possible = kinds().filter(kind -> kind.fits(setup) && !without.contains(Plan.label(kind)))
                .toList();
        if (kinds().map(Plan::label).anyMatch(only::contains))
            return possible.stream()
                    .filter(kind -> only.contains(Plan.label(kind)))
                    .toList();
        List<FaultKind> urn = new ArrayList<>();
        for (FaultKind kind : possible) urn.addAll(Collections.nCopies(focus.weight(kind), kind));
        Collections.shuffle(urn, random);
        return urn.subList(0, Math.min(urn.size(), random.nextInt(3, 7)));
    }
}
