package dev.grapevine.system.soak;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** A process owned a key under a fencing token at some instant between two times, in seconds of {@link History#now}. */
record LeaseSample(String process, String key, long token, double from, double to) {
    /**
     * Checks the lease invariant on the samples of one key: a token belongs to one process, and is not seen after a
     * higher one was. Two owners at one time break that as soon as each is sampled after the other.
     */
    static List<String> violations(List<LeaseSample> samples) {
        List<String> violations = new ArrayList<>();
        Map<Long, LeaseSample> first = new HashMap<>();
        for (LeaseSample sample : samples) {
            LeaseSample other = first.putIfAbsent(sample.token, sample);
            if (other != null && !other.process.equals(sample.process))
                violations.add(sample + " shares its token with " + other);
        }
        // By token, the earliest time by which it had been seen; then the same for all higher tokens together.
        TreeMap<Long, Double> seenBy = new TreeMap<>();
        for (LeaseSample sample : samples) seenBy.merge(sample.token, sample.to, Math::min);
        Map<Long, Double> supersededBy = new HashMap<>();
        double earliest = Double.POSITIVE_INFINITY;
        for (long token : seenBy.descendingKeySet()) {
            supersededBy.put(token, earliest);
            earliest = Math.min(earliest, seenBy.get(token));
        }
        for (LeaseSample sample : samples)
            if (supersededBy.get(sample.token) < sample.from) violations.add(sample + " came after a higher token");
        return violations;
    }
}
