package dev.grapevine.transport.engine;

import dev.grapevine.core.Address;
import dev.grapevine.transport.PathStatus;
import org.jspecify.annotations.Nullable;

/** What this node knows about the way to one member. {@link Paths} has the rules. */
final class Path {
    static final long NEVER = Long.MIN_VALUE / 2;

    final Address peer;
    final int token;

    /** The best route that both ends have. */
    Route preferred;

    /** The route of small messages. */
    Route route;

    /** When a probe on that route was last acked, and the packet size that it confirmed. */
    long confirmedNanos = NEVER;

    int confirmedBytes;
    long usedNanos;

    /** When any packet was last sent, which re-tests the path if that is due. */
    long sentNanos;

    /** The check in progress. */
    @Nullable
    PathCheck check;

    /** Consecutive checks in which no route answered, and when the next may start. */
    int failedChecks;

    long nextCheckNanos = NEVER;

    /** The largest UDP payload to send. */
    int packetBytes;

    int largePackets;

    /** Consecutive searches in which some size did not pass, and when the next may start. */
    int failedSearches;

    long nextSearchNanos = NEVER;

    /** When to try the full size again, while a reduced one is reported. */
    long nextMtuRetestNanos = NEVER;

    /** When a TCP connection last failed; {@link #NEVER} if one has worked since. */
    long tcpFailedNanos = NEVER;

    boolean isProbingTcp;

    /** Re-tests since the path became worse, when the last began, and when the next is due. */
    int retests;

    long retestedNanos = NEVER;
    long nextRetestNanos = NEVER;

    /** Re-tests in which the peer answered, but not on the preferred route, and not over TCP. */
    int preferredFailures;

    int tcpFailures;

    /** The degraded status that was last published. */
    @Nullable
    PathStatus reported;

    Path(Address peer, int token, Route preferred, Route route, int packetBytes) {
        this.peer = peer;
        this.token = token;
        this.preferred = preferred;
        this.route = route;
        this.packetBytes = packetBytes;
    }

    boolean hasTcpFailed() {
        return tcpFailedNanos != NEVER;
    }

    /** Forgets the failures, because they may have been those of a process that has ended. */
    void resetFailures() {
        tcpFailedNanos = NEVER;
        nextCheckNanos = NEVER;
        nextRetestNanos = NEVER;
        failedChecks = 0;
        retests = 0;
        preferredFailures = 0;
        tcpFailures = 0;
    }
}
