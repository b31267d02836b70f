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
public record Swarm(List<String> workloads, List<String> required, Set<String> only, Set<String> without, int members, int faults) {
    /** Stands for all shrunk limits in {@code only} and {@code without}. */
    public static final String LIMITS = "limits";

    private static final String POD_LIFE = "pod-life";

    /** A service as the guide to Kubernetes sets it up, and what happens to it there in an ordinary year. */
    private static final List<Enum<?>> POD_LIFE_PARTS = List.of(
            Option.KUBERNETES, Option.ARBITER, Option.THREE_VOTERS, Option.ZONES, Option.SHARED_MACHINES, Option.NEW_ADDRESSES,
            Option.ENCRYPTION_KEY, Option.LIGHT_LOAD, Option.QUIET_NIGHTS,
            FaultKind.ROLLOUT, FaultKind.BAD_ROLLOUT, FaultKind.SCALE_OUT, FaultKind.SCALE_IN, FaultKind.DRAIN, FaultKind.MACHINE_LOSS,
            FaultKind.ZONE_OUTAGE, FaultKind.RESTART, FaultKind.MASS_CRASH, FaultKind.CRASH_LOOP, FaultKind.REPEATED_PAUSES,
            FaultKind.PARTITION, FaultKind.ARBITER_OUTAGE, FaultKind.SEEDS_OUTAGE, FaultKind.FULL_STOP);

    private static final double DAY = 86_400;

    /** Their state stays the same size, so that growth is a leak. */
    private static final Set<String> BOUNDED = Set.of("registers", "rings", "rpc", "locks", "jobs", "rate-limits", "services");

    /** Returns the names of the options, faults and presets that a history can have. */
    public static Map<String, List<String>> parts() {
        Map<String, List<String>> parts = new LinkedHashMap<>();
        parts.put("options", Stream.concat(options().map(Plan::label), Stream.of(LIMITS)).toList());
        parts.put("faults", kinds().map(Plan::label).toList());
        parts.put("presets", List.of(POD_LIFE));
        return parts;
    }

    /** Returns the parts that a name stands for. */
    public static List<String> expand(String name) {
        if (!name.equals(POD_LIFE)) return List.of(name);
        return Stream.concat(BOUNDED.stream(), POD_LIFE_PARTS.stream().map(Plan::label)).toList();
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
        double longest = longestFault(empty.random("longest fault"));
        Set<Option> options = drawOptions(empty);
        int size = members > 0 ? members : drawMembers(empty.random("members"), longest, options);
        Setup setup = new Setup(seed, size, drawWorkloads(empty, options), options, drawLimits(empty, options));
        return new Plan(setup, drawSteps(setup, longest));
    }

    static double logUniform(RandomGenerator random, double min, double max) {
        return min * StrictMath.pow(max / min, random.nextDouble());
    }

    /** Most histories are short, since the cost of one is its members times its length. */
    private static double longestFault(RandomGenerator random) {
        double draw = random.nextDouble();
        if (draw < 0.7) return 45;
        if (draw < 0.97) return 200;
        if (draw < 0.999) return 2_000;
        return logUniform(random, DAY / 24, 2 * DAY);
    }

    private static int drawMembers(RandomGenerator random, double longest, Set<Option> options) {
        double draw = random.nextDouble();
        if (longest > 2_000 || options.contains(Option.LARGE_STATE)) return random.nextInt(2, 4);
        if (draw < 0.12) return 1;
        if (draw < 0.36) return 2;
        if (draw < 0.76) return 3;
        if (draw < 0.95 || longest > 45 || options.contains(Option.QUIET_NIGHTS)) return random.nextInt(4, 6);
        return (int) logUniform(random, 6, Plan.MAX_MEMBERS + 1);
    }

    private List<String> drawWorkloads(Setup seeded, Set<Option> options) {
        List<String> chosen = new ArrayList<>(required);
        if (Stream.concat(workloads.stream(), required.stream()).anyMatch(only::contains)) {
            chosen.addAll(workloads.stream().filter(name -> only.contains(name) && !without.contains(name)).toList());
            return chosen;
        }
        List<String> allowed = new ArrayList<>(workloads);
        allowed.removeIf(name -> without.contains(name) || options.contains(Option.QUIET_NIGHTS) && !BOUNDED.contains(name));
        RandomGenerator random = seeded.random("workloads");
        Collections.shuffle(allowed, random);
        int count = random.nextInt(20) == 0 ? allowed.size() : random.nextInt(2, 7);
        chosen.addAll(allowed.subList(0, Math.min(count, allowed.size())));
        if (options.contains(Option.LARGE_STATE) && allowed.contains("tombstones")) chosen.add("tombstones");
        return chosen;
    }

    private Set<Option> drawOptions(Setup seeded) {
        boolean isGiven = options().map(Plan::label).anyMatch(only::contains);
        Set<Option> chosen = EnumSet.noneOf(Option.class);
        options().filter(option -> !without.contains(Plan.label(option)))
                .filter(option -> isGiven ? only.contains(Plan.label(option)) : seeded.random(option.name()).nextDouble() < probability(option))
                .forEach(chosen::add);
        return withoutConflicts(chosen);
    }

    private static double probability(Option option) {
        return switch (option) {
            case ARBITER, KUBERNETES, NEW_ADDRESSES, LONG_COLD_START -> 0.45;
            case DISKS, ZONES, THREE_VOTERS, SLOW_REPLICATION, DATABASE_SEEDS -> 0.33;
            case SHARED_MACHINES, STAGGERED_START, ENCRYPTION_KEY, LARGE_VALUES, FOREIGN_PODS, ENDLESS_LOAD, LIGHT_LOAD -> 0.2;
            case BYSTANDERS, CUSTOM_TIMES, CUSTOM_GOSSIP, EARLY_REAPING, IPV6, TLS, ARBITER_REQUIRED, DISCONNECTED_PAIR -> 0.12;
            case TCP_ONLY, UDP_DROPPED, SMALL_MTU, SIDECARS, PORT_MAPPINGS, BURSTS -> 0.07;
            case TCP_DROPPED, TCP_REJECTED -> 0.04;
            case LARGE_STATE, QUIET_NIGHTS -> 0.012;
            case REAL_PROCESSES -> 0;
        };
    }

    /** Drops the options that another one excludes, or whose precondition is missing. */
    public static Set<Option> withoutConflicts(Set<Option> wanted) {
        Set<Option> options = EnumSet.noneOf(Option.class);
        options.addAll(wanted);
        BiConsumer<Option, List<Option>> excludes = (winner, losers) -> {
            if (options.contains(winner)) losers.forEach(options::remove);
        };
        options.remove(Option.REAL_PROCESSES);
        if (!options.contains(Option.ARBITER)) options.remove(Option.ARBITER_REQUIRED);
        if (!options.contains(Option.KUBERNETES)) options.remove(Option.QUIET_NIGHTS); // or the dead stay listed for days
        excludes.accept(Option.QUIET_NIGHTS, List.of(Option.ENDLESS_LOAD, Option.LARGE_STATE, Option.LARGE_VALUES, Option.BURSTS));
        excludes.accept(Option.KUBERNETES, List.of(Option.DATABASE_SEEDS, Option.FOREIGN_PODS));
        excludes.accept(Option.DATABASE_SEEDS, List.of(Option.FOREIGN_PODS));
        excludes.accept(Option.TLS, List.of(Option.ENCRYPTION_KEY, Option.FOREIGN_PODS, Option.TCP_DROPPED, Option.TCP_REJECTED, Option.DISCONNECTED_PAIR));
        excludes.accept(Option.LARGE_STATE, List.of(Option.SLOW_REPLICATION, Option.TCP_DROPPED, Option.TCP_REJECTED));
        // Some path must remain.
        excludes.accept(Option.TCP_ONLY, List.of(Option.TCP_DROPPED, Option.TCP_REJECTED));
        excludes.accept(Option.UDP_DROPPED, List.of(Option.TCP_DROPPED, Option.TCP_REJECTED));
        excludes.accept(Option.TCP_DROPPED, List.of(Option.TCP_REJECTED));
        return options;
    }

    /** What is forgotten beyond a limit is where histories have gone wrong, so those limits are shrunk more often. */
    private Map<Limit, Integer> drawLimits(Setup seeded, Set<Option> options) {
        RandomGenerator random = seeded.random("limits");
        boolean isGiven = only.contains(LIMITS) || options().map(Plan::label).anyMatch(only::contains);
        boolean shrinks = isGiven ? only.contains(LIMITS) : random.nextDouble() < 0.45;
        Map<Limit, Integer> limits = new EnumMap<>(Limit.class);
        if (!shrinks || without.contains(LIMITS) || options.contains(Option.QUIET_NIGHTS)) return limits;
        double share = logUniform(random, 0.03, 0.8);
        for (Limit limit : Limit.values()) {
            RandomGenerator own = seeded.random(limit.name());
            if (own.nextDouble() < (limit.effect() == Limit.Effect.FORGETS ? Math.max(share, 0.5) : share))
                limits.put(limit, Math.min(limit.defaultValue(), limit.smallest() + own.nextInt(2)));
        }
        return limits;
    }

    /** Storms of overlapping faults, and single faults in a healthy cluster. */
    private List<Step> drawSteps(Setup setup, double longest) {
        RandomGenerator random = setup.random("steps");
        List<FaultKind> kinds = drawKinds(setup, random);
        List<Step> steps = new ArrayList<>();
        int left = kinds.isEmpty() ? 0 : faults > 0 ? faults : random.nextInt(1, setup.members() > 8 || random.nextBoolean() ? 6 : 13);
        double longestGap = random.nextDouble(1, 12);
        boolean settles = random.nextInt(4) > 0; // otherwise the first fault may hit the cold start
        int longFaults = 0;
        for (double before = 0; left > 0; left--) {
            FaultKind kind = kinds.get(random.nextInt(kinds.size()));
            boolean isHibernation = kind == FaultKind.FULL_STOP && random.nextInt(4) == 0; // free, if nothing else runs
            if (settles || isHibernation) steps.add(new Step(FaultKind.SETTLE, 0, 0, 0));
            boolean isLong = longest > 45 && random.nextInt(2 + 4 * longFaults) == 0;
            double seconds = isLong ? random.nextDouble(0.35, 1) * longest : shortFault(random);
            if (isHibernation) seconds = logUniform(random, 60, 4 * DAY);
            if (kind == FaultKind.SMALL_HEAP) seconds += 120;
            if (isLong) longFaults++;
            double after = switch (random.nextInt(8)) {
                case 0 -> logUniform(random, 0.001, 0.5);
                case 1 -> random.nextDouble() * before; // at any time during the fault before
                case 2 -> before + logUniform(random, 0.001, 5); // just as the cluster recovers from it
                default -> random.nextDouble(longestGap);
            };
            steps.add(new Step(kind, after, seconds, steps.size() + 1));
            settles = isHibernation || random.nextInt(isLong ? 8 : 5) == 0;
            before = settles ? 0 : Math.min(seconds, 2_000);
        }
        return steps;
    }

    private static double shortFault(RandomGenerator random) {
        return switch (random.nextInt(6)) {
            case 0 -> logUniform(random, 0.002, 1);
            case 1 -> random.nextDouble(0.5, 4);
            case 2, 3 -> random.nextDouble(3, 15);
            default -> random.nextDouble(8, 45);
        };
    }

    /** A fault that needs an option is rarely possible, and is therefore chosen more often when it is. */
    private List<FaultKind> drawKinds(Setup setup, RandomGenerator random) {
        List<FaultKind> possible = kinds().filter(kind -> kind.fits(setup) && !without.contains(Plan.label(kind))).toList();
        if (kinds().map(Plan::label).anyMatch(only::contains))
            return possible.stream().filter(kind -> only.contains(Plan.label(kind))).toList();
        List<FaultKind> urn = new ArrayList<>();
        for (FaultKind kind : possible) urn.addAll(Collections.nCopies(weight(kind), kind));
        Collections.shuffle(urn, random);
        return urn.subList(0, Math.min(urn.size(), random.nextInt(2, 7)));
    }

    private static int weight(FaultKind kind) {
        return switch (kind) {
            case SMALL_HEAP -> 60;
            case PARTITION -> 12;
            case CRASH, RESTART, SLOW_ARBITER, STUCK_PODS, EXPIRED_CERTIFICATE -> 5;
            case CHURN, ARBITER_OUTAGE, FULL_STOP, PAUSE, ROLLOUT, SCALE_OUT, ADD_ARBITER, CLOCK_JUMP, ZONE_OUTAGE -> 3;
            case REPLAYED_PACKETS -> 4;
            case STOP, MASS_CRASH, CRASH_LOOP, SCALE_IN, ISOLATE_ALL, ONE_WAY, LOSS, FIREWALL, FULL_DISK, NO_TCP -> 2;
            default -> 1;
        };
    }
}
