package dev.grapevine.swim;

import dev.grapevine.membership.Profile;
import java.time.Duration;

/**
 * Intervals, timeouts and limits of the membership protocol. Start from a profile; the defaults below are those of
 * {@link Profile#LAN}.
 *
 * @param probeIntervalNanos one member is probed per interval (SWIM's T'). 1 s, as in Serf
 * @param minProbeTimeoutNanos lower bound of the wait for a direct ack before indirect and TCP probes start. 50 ms
 * @param maxProbeTimeoutNanos upper bound, also used until an RTT is known. 500 ms, half the interval
 * @param indirectProbes relays asked when a direct probe fails (k). 3: at 10 % loss one probe in 130 fails falsely
 * @param gossipIntervalNanos minimum time between gossip rounds while updates are queued. 200 ms
 * @param gossipFanout peers per gossip round (K). 3
 * @param suspicionTimeoutNanos minimum suspicion timeout at N &le; 10, scaled by log10(N) above. 400 ms: a refutation
 *     needs a few round trips
 * @param suspicionMaxMultiplier timeout of an unconfirmed suspicion as a multiple of the minimum (Lifeguard's beta). 6
 * @param confirmations independent confirmations that reduce the timeout to its minimum (Lifeguard's K). 3
 * @param maxLocalHealth maximum local health score; probing slows by a factor of up to this plus one. 8
 * @param selfPreservationThreshold fraction of the members that may become suspect within the window before failure
 *     declarations are deferred, in (0, 1]. 0.3
 * @param selfPreservationWindowNanos that window; self-preservation ends after a window without a new suspicion. 5 s
 * @param seedRetryNanos initial backoff for an unresponsive seed; doubles up to 64 times this. 1 s
 * @param tombstoneTimeoutNanos how long a member that left stays in the table, so that stale updates cannot resurrect
 *     it. 10 min
 * @param reapFailedAfterNanos time after which a failed member is removed cluster-wide. 3 days
 * @param phiThreshold phi at which a silent member becomes suspect (phi accrual); 0 for timeouts derived from the probe
 *     interval
 * @param partialView whether this node tracks a few neighbors instead of every member. Must be the same on all nodes
 */
public record MembershipSettings(
        long probeIntervalNanos,
        long minProbeTimeoutNanos,
        long maxProbeTimeoutNanos,
        int indirectProbes,
        long gossipIntervalNanos,
        int gossipFanout,
        long suspicionTimeoutNanos,
        int suspicionMaxMultiplier,
        int confirmations,
        int maxLocalHealth,
        double selfPreservationThreshold,
        long selfPreservationWindowNanos,
        long seedRetryNanos,
        long tombstoneTimeoutNanos,
        long reapFailedAfterNanos,
        double phiThreshold,
        boolean partialView) {
    private static final int RETRANSMIT_MULTIPLIER = 4; // memberlist's RetransmitMult
    private static final int BURST_THRESHOLD = 64;
    private static final double MAX_PHI = 100;
    private static final long MS = 1_000_000L;

    public MembershipSettings {
        checkPositive("probeIntervalNanos", probeIntervalNanos);
        checkPositive("minProbeTimeoutNanos", minProbeTimeoutNanos);
        if (maxProbeTimeoutNanos < minProbeTimeoutNanos)
            throw new IllegalArgumentException(
                    "maxProbeTimeoutNanos must be at least minProbeTimeoutNanos: " + maxProbeTimeoutNanos);
        checkRange("indirectProbes", indirectProbes, 0, 16);
        checkPositive("gossipIntervalNanos", gossipIntervalNanos);
        checkRange("gossipFanout", gossipFanout, 1, 32);
        checkPositive("suspicionTimeoutNanos", suspicionTimeoutNanos);
        checkRange("suspicionMaxMultiplier", suspicionMaxMultiplier, 1, 64);
        checkRange("confirmations", confirmations, 0, 16);
        checkRange("maxLocalHealth", maxLocalHealth, 0, 64);
        if (!(selfPreservationThreshold > 0 && selfPreservationThreshold <= 1))
            throw new IllegalArgumentException(
                    "selfPreservationThreshold must be in (0, 1]: " + selfPreservationThreshold);
        checkPositive("selfPreservationWindowNanos", selfPreservationWindowNanos);
        checkPositive("seedRetryNanos", seedRetryNanos);
        checkPositive("tombstoneTimeoutNanos", tombstoneTimeoutNanos);
        checkPositive("reapFailedAfterNanos", reapFailedAfterNanos);
        if (!(phiThreshold >= 0 && phiThreshold <= MAX_PHI))
            throw new IllegalArgumentException("phiThreshold must be in 0.." + MAX_PHI + ": " + phiThreshold);
    }

    /** Returns the settings for a kind of network. */
    public static MembershipSettings of(Profile profile) {
        long probeIntervalNanos = pick(profile, 300, 1_000, 3_000) * MS;
        return new MembershipSettings(
                probeIntervalNanos,
                /* minProbeTimeoutNanos= */ pick(profile, 50, 50, 200) * MS,
                /* maxProbeTimeoutNanos= */ pick(profile, 150, 500, 2_000) * MS,
                /* indirectProbes= */ 3,
                /* gossipIntervalNanos= */ pick(profile, 50, 200, 500) * MS,
                /* gossipFanout= */ pick(profile, 3, 3, 4),
                /* suspicionTimeoutNanos= */ pick(profile, 800, 400, 2_000) * MS,
                /* suspicionMaxMultiplier= */ 6,
                /* confirmations= */ 3,
                /* maxLocalHealth= */ 8,
                /* selfPreservationThreshold= */ 0.3,
                /* selfPreservationWindowNanos= */ pick(profile, 2_000, 5_000, 15_000) * MS,
                /* seedRetryNanos= */ pick(profile, 200, 1_000, 3_000) * MS,
                /* tombstoneTimeoutNanos= */ 600 * probeIntervalNanos,
                /* reapFailedAfterNanos= */ Duration.ofDays(3).toNanos(),
                /* phiThreshold= */ 0,
                /* partialView= */ false);
    }

    private static int pick(Profile profile, int local, int lan, int wan) {
        return switch (profile) {
            case LOCAL -> local;
            case LAN -> lan;
            case WAN -> wan;
        };
    }

    /** Returns a copy with a different {@link #reapFailedAfterNanos}. */
    public MembershipSettings reapFailedAfter(Duration time) {
        return with(probeIntervalNanos, suspicionTimeoutNanos, time.toNanos(), phiThreshold, partialView);
    }

    /** Returns a copy with a different {@link #probeIntervalNanos}. */
    public MembershipSettings probeInterval(Duration interval) {
        return with(interval.toNanos(), suspicionTimeoutNanos, reapFailedAfterNanos, phiThreshold, partialView);
    }

    /** Returns a copy with a different {@link #suspicionTimeoutNanos}. */
    public MembershipSettings suspicionTimeout(Duration time) {
        return with(probeIntervalNanos, time.toNanos(), reapFailedAfterNanos, phiThreshold, partialView);
    }

    /** Returns a copy that uses phi accrual with this threshold. */
    public MembershipSettings phiAccrual(double threshold) {
        return with(probeIntervalNanos, suspicionTimeoutNanos, reapFailedAfterNanos, threshold, partialView);
    }

    /** Returns a copy for a node that tracks a few neighbors instead of every member. */
    public MembershipSettings withPartialView() {
        return with(probeIntervalNanos, suspicionTimeoutNanos, reapFailedAfterNanos, phiThreshold, true);
    }

    private MembershipSettings with(
            long probeIntervalNanos,
            long suspicionTimeoutNanos,
            long reapFailedAfterNanos,
            double phiThreshold,
            boolean partialView) {
        return new MembershipSettings(
                probeIntervalNanos,
                minProbeTimeoutNanos,
                maxProbeTimeoutNanos,
                indirectProbes,
                gossipIntervalNanos,
                gossipFanout,
                suspicionTimeoutNanos,
                suspicionMaxMultiplier,
                confirmations,
                maxLocalHealth,
                selfPreservationThreshold,
                selfPreservationWindowNanos,
                seedRetryNanos,
                tombstoneTimeoutNanos,
                reapFailedAfterNanos,
                phiThreshold,
                partialView);
    }

    /** Returns the minimum suspicion timeout in a cluster of {@code members}. */
    public long minSuspicionNanos(int members) {
        return (long) (suspicionTimeoutNanos * Math.max(1, Math.log10(Math.max(1, members))));
    }

    /**
     * Returns the retransmit limit of an update in a cluster of {@code members}. From ten members on, it is memberlist's
     * formula. Below that, the formula gives four, which misses about {@code e^-4} of the members even without loss (Demers
     * et al. 1987, §1.4), so it applies only if one round reaches all.
     */
    public int retransmitLimit(int members) {
        int digits = (int) Math.ceil(Math.log10(members + 1.0));
        return RETRANSMIT_MULTIPLIER * Math.max(members - 1 <= gossipFanout() ? 1 : 2, digits);
    }

    /**
     * Returns the retransmit limit while {@code queued} updates are pending. In a burst (a healed partition, a mass
     * restart) the limit drops, down to four, and anti-entropy repairs the rest.
     */
    public int retransmitLimit(int members, int queued) {
        int full = retransmitLimit(members);
        return queued <= BURST_THRESHOLD
                ? full
                : Math.max(RETRANSMIT_MULTIPLIER, (int) ((long) full * BURST_THRESHOLD / queued));
    }

    private static void checkPositive(String name, long value) {
        if (value <= 0) throw new IllegalArgumentException(name + " must be positive: " + value);
    }

    private static void checkRange(String name, long value, long min, long max) {
        if (value < min || value > max)
            throw new IllegalArgumentException(name + " must be in " + min + ".." + max + ": " + value);
    }
}
