package dev.grapevine.membership;

import java.time.Duration;

/**
 * Times and limits of membership. Start from a profile and change what must differ.
 *
 * @param probeIntervalNanos one member is probed in each such period (SWIM's T'). lan 1 s: Serf's value
 * @param minProbeTimeoutNanos shortest wait for a direct answer before other paths are tried too. lan 50 ms
 * @param maxProbeTimeoutNanos longest wait, also while no round trip is known. lan 500 ms: half the period
 * @param indirectProbes relays asked when a direct probe fails (k). 3: at 10 % loss one probe in 130 fails falsely
 * @param gossipIntervalNanos shortest time between two gossip rounds while there is news. lan 200 ms
 * @param gossipFanout peers that receive the news in a round (K). 3
 * @param suspicionTimeoutNanos shortest suspicion at N &le; 10, times log10(N) above. lan 400 ms: a refutation needs a few
 *     round trips
 * @param suspicionMaxMultiplier longest suspicion as a multiple of the shortest, while nobody confirms (Lifeguard's beta). 6
 * @param confirmations independent accusers beyond the first at which suspicion is shortest (Lifeguard's K). 3
 * @param maxLocalHealth top of the local health score; probing slows by up to one more than this. 8
 * @param selfPreservationThreshold share of the members that may turn suspect within {@code stormNanos} before removals stop, 0 to 1.
 *     0.3
 * @param selfPreservationWindowNanos window of the storm brake; it ends when no suspicion began for that long. lan 5 s
 * @param seedRetryNanos first wait before a silent seed is asked again; doubles up to 64 times that. lan 1 s
 * @param tombstoneTimeoutNanos how long a member that left stays known, so that stale news cannot bring it back. 10 min
 * @param reapFailedAfterNanos time after which a failed member is removed from the whole cluster. 3 days
 * @param phiThreshold phi at which a silent member becomes suspect (phi accrual); 0 if the time depends on the probe
 *     period alone
 * @param partialView whether this node knows a few neighbours instead of every member. All nodes of a cluster must agree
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
    private static final int RETRANSMIT_MULTIPLIER = 4; // theory §1.8
    private static final int BURST_THRESHOLD = 64;
    private static final double MAX_PHI = 100;
    private static final long MS = 1_000_000L;

    /** Profiles for kinds of networks. */
    public enum Profile {
        /** Nodes on one machine: frequent probes, for tests and demonstrations. A node may pause for a second. */
        LOCAL,
        /** One data centre: round trips of milliseconds. */
        LAN,
        /** Across the internet: round trips of up to half a second. */
        WAN;

        private int pick(int local, int lan, int wan) {
            return this == LOCAL ? local : this == LAN ? lan : wan;
        }
    }

    public MembershipSettings {
        checkPositive("probeIntervalNanos", probeIntervalNanos);
        checkPositive("minProbeTimeoutNanos", minProbeTimeoutNanos);
        if (maxProbeTimeoutNanos < minProbeTimeoutNanos)
            throw new IllegalArgumentException("maxProbeTimeoutNanos is below minProbeTimeoutNanos");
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
            throw new IllegalArgumentException("phiThreshold " + phiThreshold + " is not in 0.." + MAX_PHI);
    }

    /** The settings for a kind of network. */
    public static MembershipSettings of(Profile profile) {
        long probeIntervalNanos = profile.pick(300, 1_000, 3_000) * MS;
        return new MembershipSettings(
                probeIntervalNanos,
                /* minProbeTimeoutNanos= */ profile.pick(50, 50, 200) * MS,
                /* maxProbeTimeoutNanos= */ profile.pick(150, 500, 2_000) * MS,
                /* indirectProbes= */ 3,
                /* gossipIntervalNanos= */ profile.pick(50, 200, 500) * MS,
                /* gossipFanout= */ profile.pick(3, 3, 4),
                /* suspicionTimeoutNanos= */ profile.pick(800, 400, 2_000) * MS,
                /* suspicionMaxMultiplier= */ 6,
                /* confirmations= */ 3,
                /* maxLocalHealth= */ 8,
                /* selfPreservationThreshold= */ 0.3,
                /* selfPreservationWindowNanos= */ profile.pick(2_000, 5_000, 15_000) * MS,
                /* seedRetryNanos= */ profile.pick(200, 1_000, 3_000) * MS,
                /* tombstoneTimeoutNanos= */ 600 * probeIntervalNanos,
                /* reapFailedAfterNanos= */ Duration.ofDays(3).toNanos(),
                /* phiThreshold= */ 0,
                /* partialView= */ false);
    }

    /** The same settings with another time until failed members are forgotten. */
    public MembershipSettings reapFailedAfter(Duration time) {
        return with(probeIntervalNanos, suspicionTimeoutNanos, time.toNanos(), phiThreshold, partialView);
    }

    /** The same settings with another time between two probes. */
    public MembershipSettings probeInterval(Duration interval) {
        return with(interval.toNanos(), suspicionTimeoutNanos, reapFailedAfterNanos, phiThreshold, partialView);
    }

    /** The same settings with another {@link #suspicionTimeoutNanos}. */
    public MembershipSettings suspicionTimeout(Duration time) {
        return with(probeIntervalNanos, time.toNanos(), reapFailedAfterNanos, phiThreshold, partialView);
    }

    /** The same settings with phi accrual. */
    public MembershipSettings phiAccrual(double threshold) {
        return with(probeIntervalNanos, suspicionTimeoutNanos, reapFailedAfterNanos, threshold, partialView);
    }

    /** The same settings for a node that knows a few neighbours instead of every member. */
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

    /** Shortest suspicion in a cluster of {@code members}, nanoseconds. */
    public long minSuspicionNanos(int members) {
        return (long) (suspicionTimeoutNanos * Math.max(1, Math.log10(Math.max(1, members))));
    }

    /** How often each update is sent in a cluster of {@code members}: memberlist's rule, theory §1.8. */
    public int transmissions(int members) {
        return RETRANSMIT_MULTIPLIER * Math.max(1, (int) Math.ceil(Math.log10(members + 1.0)));
    }

    /**
     * The same while {@code queued} updates wait. In a burst (a healed partition, a mass restart) each update is sent
     * less often, down to four times, since table comparisons repair the rest.
     */
    public int transmissions(int members, int queued) {
        int full = transmissions(members);
        return queued <= BURST_THRESHOLD
                ? full
                : Math.max(RETRANSMIT_MULTIPLIER, (int) ((long) full * BURST_THRESHOLD / queued));
    }

    private static void checkPositive(String name, long value) {
        if (value <= 0) throw new IllegalArgumentException(name + " must be positive, not " + value);
    }

    private static void checkRange(String name, long value, long min, long max) {
        if (value < min || value > max)
            throw new IllegalArgumentException(name + " " + value + " is not in " + min + ".." + max);
    }
}
