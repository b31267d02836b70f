package dev.grapevine.testkit.check;

import dev.grapevine.core.CoverageProbe;
import dev.grapevine.core.Limit;
import dev.grapevine.testkit.check.Evaluation.Finding;
import dev.grapevine.testkit.faults.Plan;
import dev.grapevine.testkit.guarantees.Guarantees;
import dev.grapevine.testkit.guarantees.KnownFault;
import dev.grapevine.testkit.history.Invariant;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** Adds up the evaluations of one search. Thread-safe. */
final class Totals {
    /** An invariant must apply to one in so many histories. */
    private static final int RAREST = 1_000;

    /** One that does is then missed with a probability of e^-3. */
    private static final int HISTORIES_TO_JUDGE = 3 * RAREST;

    /** A violation that fails the search, and its history. */
    record Found(Evaluation evaluation, Finding finding) {}

    private final long startNanos = System.nanoTime();
    private final Map<String, Long> probesBefore = probes();
    private final Map<String, Long> applied = new LinkedHashMap<>();
    private final Map<String, Long> excuses = new LinkedHashMap<>();
    private final Map<String, Report.Known> known = new LinkedHashMap<>();
    private final Map<String, Found> found = new TreeMap<>();
    private final List<String> own;
    private final String wanted;
    private long histories;
    private double simulatedSeconds;

    /** @param wanted the name of a known fault that counts as a failure; empty for none */
    Totals(List<Invariant> invariants, String wanted) {
        this.wanted = wanted;
        own = invariants.stream()
                .filter(invariant -> !Guarantees.INVARIANTS.contains(invariant))
                .map(Invariant::name)
                .toList();
        applied.put(Guarantees.NO_EXCEPTION, 0L);
        invariants.forEach(invariant -> applied.put(invariant.name(), 0L));
        Guarantees.excuses().forEach(excuse -> excuses.put(excuse, 0L));
        KnownFault.ALL.forEach(fault -> known.put(fault.name(), new Report.Known(fault.name(), 0, 0)));
    }

    double seconds() {
        return (System.nanoTime() - startNanos) / 1e9;
    }

    synchronized long histories() {
        return histories;
    }

    /**
     * Of several failures of one invariant it keeps that of the lowest seed, so that the number of threads does not matter.
     *
     * @return the invariants for which this history fails the search
     */
    synchronized Set<String> add(Evaluation evaluation) {
        histories++;
        simulatedSeconds += evaluation.history().now();
        evaluation.applied().forEach(invariant -> applied.merge(invariant, 1L, Long::sum));
        evaluation.excuses().forEach(excuse -> excuses.merge(excuse, 1L, Long::sum));
        evaluation.findings().stream()
                .map(Finding::knownFault)
                .distinct()
                .forEach(name -> known.computeIfPresent(
                        name,
                        (key, before) -> new Report.Known(
                                name,
                                before.histories() + 1,
                                before.histories() == 0 ? seconds() : before.firstAfter())));
        Set<String> violated = new TreeSet<>();
        for (Finding finding : evaluation.findings())
            if (finding.knownFault().equals(wanted) && violated.add(finding.invariant()))
                found.merge(
                        finding.invariant(),
                        new Found(evaluation, finding),
                        (one, other) -> seed(one) <= seed(other) ? one : other);
        return violated;
    }

    private static long seed(Found found) {
        return found.evaluation.plan().setup().seed();
    }

    /** Returns the failures in the order of their seeds. */
    synchronized List<Found> found() {
        return found.values().stream()
                .sorted(Comparator.comparingLong(Totals::seed))
                .toList();
    }

    /**
     * Returns the invariants of the user that were never applied, and those of Grapevine that were too seldom.
     *
     * @param hasAllParts whether the search could use all parts, so that each of Grapevine's had its chance
     */
    synchronized List<String> hardlyApplied(boolean hasAllParts) {
        long needed = hasAllParts && histories >= HISTORIES_TO_JUDGE ? histories / RAREST - 2 : 0;
        return applied.keySet().stream()
                .filter(name -> applied.getOrDefault(name, 0L) < (own.contains(name) ? 1 : needed))
                .toList();
    }

    synchronized Report report(long firstSeed, double seconds, List<Failure> failures, List<String> hardlyApplied) {
        Map<String, Long> probes = probes();
        probes.entrySet().removeIf(probe -> probe.getValue() > probesBefore.getOrDefault(probe.getKey(), 0L));
        return new Report(
                firstSeed,
                histories,
                seconds,
                simulatedSeconds,
                failures,
                Collections.unmodifiableMap(applied),
                hardlyApplied,
                Collections.unmodifiableMap(excuses),
                List.copyOf(known.values()),
                List.copyOf(probes.keySet()));
    }

    private static Map<String, Long> probes() {
        Map<String, Long> hits = new LinkedHashMap<>();
        for (CoverageProbe probe : CoverageProbe.values()) hits.put(Plan.label(probe), probe.hits());
        for (Limit limit : Limit.values()) hits.put("limit " + Plan.label(limit), limit.crossings());
        return hits;
    }
}
