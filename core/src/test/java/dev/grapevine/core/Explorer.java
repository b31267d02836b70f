package dev.grapevine.core;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Runs a deterministic test once for each <em>schedule</em>, that is, each sequence of answers to its calls of {@link
 * #choose}. This is stateless model checking (Godefroid, POPL 1997): no state is copied or compared, so it works on the
 * real machines. Each run replays the choices of the previous one and advances the last, like an odometer.
 */
public final class Explorer {
    /**
     * The result of a complete search.
     *
     * @param reached the {@link CoverageProbe}s that were hit, and all that was passed to {@link Explorer#reach}
     */
    public record Search(long schedules, Set<Object> reached) {}

    private record Choice(int taken, int options) {}

    private final List<Choice> choices = new ArrayList<>();
    private final List<Object> trace = new ArrayList<>();
    private final Set<Object> reached = new LinkedHashSet<>();
    private int depth; // the choices that the current run has made

    private Explorer() {}

    /**
     * Runs every schedule; there is no limit that could cut the search short.
     *
     * @throws AssertionError with the trace of the first schedule in which the test throws
     */
    public static Search explore(Consumer<Explorer> test) {
        Map<CoverageProbe, Long> hitsBefore = new EnumMap<>(CoverageProbe.class);
        for (CoverageProbe probe : CoverageProbe.values()) hitsBefore.put(probe, probe.hits());
        Explorer explorer = new Explorer();
        long schedules = 0;
        do explorer.run(test, ++schedules);
        while (explorer.advance());
        hitsBefore.forEach((probe, hits) -> {
            if (probe.hits() > hits) explorer.reach(probe);
        });
        return new Search(schedules, explorer.reached);
    }

    private void run(Consumer<Explorer> test, long schedule) {
        depth = 0;
        trace.clear();
        try {
            test.accept(this);
            requireReplay(depth == choices.size());
        } catch (RuntimeException | AssertionError e) {
            StringBuilder text = new StringBuilder("schedule " + schedule + ": " + e.getMessage());
            for (Object line : trace) text.append("\n  ").append(line);
            throw new AssertionError(text.toString(), e);
        }
    }

    /** Moves on to the next schedule. Returns false if there is none. */
    private boolean advance() {
        while (!choices.isEmpty()) {
            Choice last = choices.removeLast();
            if (last.taken + 1 < last.options) return choices.add(new Choice(last.taken + 1, last.options));
        }
        return false;
    }

    /** Returns each of the options in some schedule, and adds it to the trace. */
    public <T> T choose(List<T> options) {
        if (depth == choices.size()) choices.add(new Choice(0, options.size()));
        Choice choice = choices.get(depth++);
        requireReplay(choice.options == options.size());
        T option = options.get(choice.taken);
        note(option);
        return option;
    }

    // Otherwise the search would skip schedules without anybody noticing.
    private static void requireReplay(boolean isSame) {
        if (!isSame) throw new IllegalStateException("the test is not deterministic");
    }

    /** Adds a line to the trace. It is converted to text only if the schedule fails. */
    public void note(Object line) {
        trace.add(line);
    }

    /** Records that a situation has arisen, so that the test can assert that its search was not in vain. */
    public void reach(Object situation) {
        reached.add(situation);
    }
}
