package dev.grapevine.testkit.check;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * What a search has found.
 *
 * @param seconds the real time that it took, without shrinking
 * @param simulatedSeconds the sum of the lengths of its histories
 * @param failures the first of each invariant, shrunk
 * @param applied for each invariant, the number of histories in which it had something to check and needed no excuse
 * @param hardlyApplied your own invariants for which that is zero; after 3,000 histories with all parts, also Grapevine's
 *     for which it is below one in a thousand
 * @param excuses for each excuse, the number of histories that used it
 * @param knownFaults those that are not fixed yet
 * @param unreached the coverage probes that nothing in this JVM hit during the search, and the limits that it never crossed
 */
public record Report(
        long firstSeed,
        long histories,
        double seconds,
        double simulatedSeconds,
        List<Failure> failures,
        Map<String, Long> applied,
        List<String> hardlyApplied,
        Map<String, Long> excuses,
        List<Known> knownFaults,
        List<String> unreached) {
    /**
     * How often a search has met a known fault.
     *
     * @param firstAfter the real seconds until the first history with it; 0 if there was none
     */
    public record Known(String name, long histories, double firstAfter) {}

    /** Returns whether a history was checked, no invariant was violated, except by known faults, and none was hardly applied. */
    public boolean passed() {
        return histories > 0 && failures.isEmpty() && hardlyApplied.isEmpty();
    }

    /** @throws AssertionError with the failures and their timelines, unless it {@link #passed} */
    public void assertPassed() {
        if (!passed()) throw new AssertionError(toString());
    }

    @Override
    public String toString() {
        List<String> parts =
                new ArrayList<>(List.of((passed() ? "PASSED " : "FAILED after ") + histories + " histories"));
        failures.forEach(failure -> parts.add(failure.toString()));
        if (!hardlyApplied.isEmpty()) parts.add("These invariants were hardly ever applied: " + hardlyApplied);
        return String.join("\n\n", parts);
    }
}
