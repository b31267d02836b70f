package dev.grapevine.testkit.history;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/** What one {@link Invariant} has found in one history: whether it applied, its violations, and the excuses that it used. */
public final class Checks {
    /** One cause usually violates many checks, and the first few tell all. */
    private static final int MAX_VIOLATIONS = 20;

    /** Seconds with more than three decimals. */
    private static final Pattern FINE_TIME = Pattern.compile("(\\d\\.\\d{3})\\d+(?= s\\b)");

    /**
     * A check that has failed.
     *
     * @param subject a word or phrase that the relevant events contain, such as a key
     */
    public record Violation(double at, String subject, String message) {}

    private final List<Violation> violations = new ArrayList<>();
    private final Set<String> excuses = new TreeSet<>();
    private boolean hasApplied;
    private boolean isExcused;

    Checks() {}

    /** Records one check of an event. The timeline of a violation shows the events with an equal fact. */
    public void require(boolean holds, Event<?> event, Supplier<String> message) {
        require(holds, event.at(), holds ? "" : event.fact().toString(), message);
    }

    /**
     * Records one check.
     *
     * @param at when the rule was kept or broken
     * @param subject the timeline of a violation shows the events around that time whose text contains this
     */
    public void require(boolean holds, double at, String subject, Supplier<String> message) {
        hasApplied |= !isExcused;
        isExcused = false;
        if (!holds && violations.size() < MAX_VIOLATIONS)
            violations.add(
                    new Violation(at, subject, FINE_TIME.matcher(message.get()).replaceAll("$1")));
    }

    /**
     * Counts a documented exception, and returns whether it applies. Call it only if the rule itself is broken, as in
     * {@code require(isSoldOnce || checks.excuse("partition", wasPartitioned), ...)}.
     */
    public boolean excuse(String name, boolean applies) {
        if (applies) excuses.add(name);
        isExcused |= applies;
        return applies;
    }

    /** Returns whether there was a check that needed no excuse. */
    public boolean hasApplied() {
        return hasApplied;
    }

    /** Returns the first twenty violations. */
    public List<Violation> violations() {
        return List.copyOf(violations);
    }

    /** Returns the names of the excuses that were used, sorted. */
    public List<String> excuses() {
        return List.copyOf(excuses);
    }
}
