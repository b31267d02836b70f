package dev.grapevine.core;

import java.util.concurrent.atomic.LongAdder;

/**
 * A rare branch of a protocol, with a count of how often this JVM has taken it. A search reports the probes that it
 * never reached, since it has shown nothing about their code. The machines only write the counts, so that no decision
 * depends on them. The constants follow the implementation, and may change in any release.
 *
 * @see Limit#crossings
 */
@SuppressWarnings("ImmutableEnumChecker") // the count is the purpose
public enum CoverageProbe {
    /** A member learns that it is suspected, and refutes it. */
    SUSPICION_REFUTED;

    private final LongAdder hits = new LongAdder();

    /** Counts that the branch was taken. */
    public void hit() {
        hits.increment();
    }

    /** Returns how often all nodes of this JVM together have taken the branch. */
    public long hits() {
        return hits.sum();
    }
}
