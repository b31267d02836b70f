package dev.grapevine.swim;

import dev.grapevine.membership.Observation;
import dev.grapevine.membership.ProbeResult;
import java.util.ArrayList;
import java.util.List;

/**
 * A running suspicion of one member. Its timeout starts long and shrinks with every independent accuser, so that a
 * single, possibly sick, accuser has to wait (Lifeguard, Dadgar et al. 2018, "LHA-Suspicion").
 */
final class Suspicion {
    final long startedNanos;
    /** This node's own latest probes. */
    final List<Observation> observations = new ArrayList<>();
    /** Whether this node has probed the member, and nothing suggests that its process still runs. */
    boolean gone;
    /** Whether a storm, a pause or a lack of confirmation postponed the verdict. It then needs a final probe. */
    boolean held;

    private final List<String> accusers = new ArrayList<>();

    Suspicion(String accuser, long startedNanos, List<Observation> observations) {
        this.startedNanos = startedNanos;
        accusers.add(accuser);
        observed(observations);
    }

    /**
     * Counts an accuser. Returns false if this accuser or enough others are known, so that the news need not spread
     * further.
     */
    boolean confirm(String accuser, int expected) {
        if (accusers.size() > expected || accusers.contains(accuser)) return false;
        accusers.add(accuser);
        return true;
    }

    boolean hasAccuser(String name) {
        return accusers.contains(name);
    }

    /** When the suspicion runs out, nanoseconds on this node's clock. */
    long deadlineNanos(int expected, long minNanos, long maxNanos) {
        return startedNanos + timeoutNanos(accusers.size() - 1, expected, minNanos, maxNanos);
    }

    /** Adds this node's own observations and keeps the latest. */
    final void observed(List<Observation> more) {
        if (!more.isEmpty()) gone = !found(more, ProbeResult.BUSY);
        observations.addAll(more);
        while (observations.size() > Message.FailureReport.MAX_PROBES) observations.removeFirst();
    }

    static boolean found(List<Observation> observations, ProbeResult outcome) {
        for (Observation one : observations) if (one.result() == outcome) return true;
        return false;
    }

    String accuser() {
        return accusers.get(0);
    }

    List<String> confirmers() {
        return accusers.subList(1, accusers.size());
    }

    /**
     * How long a suspect may stay silent before it is declared dead.
     *
     * @param confirmations distinct accusers beyond the first, {@code >= 0}
     * @param expected confirmations at which the minimum is reached, {@code >= 0}; 0 gives the minimum at once
     * @param minNanos lower bound, nanoseconds, {@code > 0}
     * @param maxNanos upper bound, nanoseconds, {@code >= minNanos}
     * @return nanoseconds counted from the first suspicion, within {@code [minNanos, maxNanos]}
     * @throws IllegalArgumentException if an argument is outside the range given above
     */
    static long timeoutNanos(int confirmations, int expected, long minNanos, long maxNanos) {
        if (confirmations < 0 || expected < 0 || minNanos <= 0 || maxNanos < minNanos)
            throw new IllegalArgumentException(confirmations + ", " + expected + ", " + minNanos + ", " + maxNanos);
        if (confirmations >= expected) return minNanos;
        double share = Math.log(confirmations + 1.0) / Math.log(expected + 1.0);
        return Math.max(minNanos, (long) (maxNanos - (maxNanos - minNanos) * share));
    }
}
