package dev.grapevine.testkit.faults;

import dev.grapevine.core.Limit;
import dev.grapevine.testkit.history.Setup;
import dev.grapevine.testkit.history.Setup.Option;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * All that determines one history. Its text, such as {@code seed=7 members=2 locks arbiter settle(0,0,1) crash(1.5,20,2)},
 * replays that history even after the {@link Swarm} has changed.
 */
public record Plan(Setup setup, List<Step> steps) {
    /** The most members that a history starts with. */
    public static final int MAX_MEMBERS = 30;

    private static final double MAX_SECONDS = 1e7;
    private static final String TIME = "(\\d{1,7}(?:\\.\\d{1,3})?)";
    private static final Pattern STEP = Pattern.compile("([a-z-]+)\\(" + TIME + "," + TIME + ",(\\d{1,9})\\)");
    private static final Pattern NUMBER = Pattern.compile("([a-z0-9-]+)=(-?\\d{1,18})");

    /** Drops the steps that cannot happen in this setup. */
    public Plan {
        if (setup.members() < 1 || setup.members() > MAX_MEMBERS)
            throw new IllegalArgumentException("members must be from 1 to " + MAX_MEMBERS + ": " + setup.members());
        steps = steps.stream()
                .filter(step -> step.kind().fits(setup) && step.seconds() <= MAX_SECONDS)
                .toList();
    }

    /** Returns the name of a fault, an option or a limit, as plans and reports have it. */
    public static String label(Enum<?> part) {
        return part.name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /** Returns the constant with this {@link #label}. */
    public static <E extends Enum<E>> Optional<E> find(Class<E> type, String label) {
        return Arrays.stream(type.getEnumConstants())
                .filter(part -> label(part).equals(label))
                .findAny();
    }

    /**
     * Reads the text of a plan.
     *
     * @param workloads the names that it may use
     * @throws IllegalArgumentException if a word has no meaning, or a value is out of range
     */
    public static Plan parse(String text, Set<String> workloads) {
        long seed = 1;
        int members = 3;
        List<String> used = new ArrayList<>();
        Set<Option> options = EnumSet.noneOf(Option.class);
        Map<Limit, Integer> limits = new EnumMap<>(Limit.class);
        List<Step> steps = new ArrayList<>();
        for (String word : text.strip().replaceAll(",\\s+", ",").split("\\s+", -1)) {
            Matcher step = STEP.matcher(word);
            Matcher number = NUMBER.matcher(word);
            if (workloads.contains(word)) used.add(word);
            else if (step.matches())
                steps.add(new Step(
                        part(FaultKind.class, step.group(1), word),
                        Double.parseDouble(step.group(2)),
                        Double.parseDouble(step.group(3)),
                        Integer.parseInt(step.group(4))));
            else if (!number.matches()) options.add(part(Option.class, word, word));
            else if (number.group(1).equals("seed")) seed = Long.parseLong(number.group(2));
            else if (number.group(1).equals("members")) members = within(number, 1, MAX_MEMBERS);
            else {
                Limit limit = part(Limit.class, number.group(1), word);
                limits.put(limit, within(number, limit.smallest(), limit.defaultValue()));
            }
        }
        Setup setup = new Setup(seed, members, used, options, limits);
        Set<Option> possible = Swarm.withoutConflicts(options);
        for (Option option : options)
            if (!possible.contains(option))
                throw new IllegalArgumentException(
                        "the option " + label(option) + " does not go with the others of the plan: remove it");
        for (Step step : steps)
            if (!step.kind().fits(setup))
                throw new IllegalArgumentException(
                        "the fault " + step + " cannot happen with the options of the plan: remove it");
        return new Plan(setup, steps);
    }

    private static <E extends Enum<E>> E part(Class<E> type, String label, String word) {
        return find(type, label)
                .orElseThrow(
                        () -> new IllegalArgumentException(
                                "\"" + word
                                        + "\" in the plan is no workload, option, limit=N or fault(after,seconds,variant): copy the plan from a report"));
    }

    private static int within(Matcher number, int min, int max) {
        long value = Long.parseLong(number.group(2));
        if (value < min || value > max)
            throw new IllegalArgumentException(number.group(1) + " must be from " + min + " to " + max + ": " + value);
        return (int) value;
    }

    @Override
    public String toString() {
        List<String> words = new ArrayList<>(List.of("seed=" + setup.seed(), "members=" + setup.members()));
        words.addAll(setup.workloads());
        setup.options().forEach(option -> words.add(label(option)));
        setup.limits().forEach((limit, value) -> words.add(label(limit) + "=" + value));
        steps.forEach(step -> words.add(step.toString()));
        return String.join(" ", words);
    }
}
