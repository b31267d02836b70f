package dev.grapevine.swim;

import dev.grapevine.core.CoverageProbe;
import dev.grapevine.internal.Backoff;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.membership.Status;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;

/**
 * Flap damping: keeps this node out of the cluster for a hold-down time instead of letting it fail and rejoin over and
 * over.
 *
 * <p>The node quarantines itself if others repeatedly declared it failed, or often suspected it before they did, and
 * its own probes confirm that it is degraded. It decides from its own evidence: no other node keeps a blocklist, so
 * degraded reporters cannot keep a healthy node out.
 */
final class FlapDamper {
    private static final int MAX_FAILURES = 3; // within FAILURE_WINDOW_INTERVALS
    // A choice: longer catches slower flapping, but also unrelated faults.
    private static final int FAILURE_WINDOW_INTERVALS = 300;
    // Time for gossip to spread: both sides of a healed partition may report one failure.
    private static final int SAME_FAILURE_INTERVALS = 5;
    private static final int MAX_REFUTATIONS = 3; // within SuspicionTracker.FLAKY_WINDOW_INTERVALS
    private static final int MAX_HISTORY = 16;
    private static final int HOLD_DOWN_INTERVALS = 20; // so that a member is back within 30 s of its fault's end

    private static final int HOLD_DOWN_ACKS =
            20; // elapsed time alone is weak evidence, because a degraded node probes rarely
    private static final int MAX_HOLD_DOWN_INTERVALS = 16 * HOLD_DOWN_INTERVALS; // about the failure window
    private static final int MAX_HOLD_DOWNS = 10; // after this many hold-down times the node rejoins regardless
    private static final int PARTITION_MEMBERS =
            3; // with fewer, a few degraded nodes could look like a partition to each other
    // A choice: longer excuses more of a flapping network, but also of a degraded node.
    private static final int PARTITION_WINDOW_INTERVALS = 120;

    private final MembershipContext context;
    private final LocalHealth health;
    private final ArrayDeque<Long> failures = new ArrayDeque<>();
    private final ArrayDeque<Long> refutations = new ArrayDeque<>();
    private final LinkedHashMap<String, Long> unreachable = new LinkedHashMap<>(); // name to time, latest last
    private boolean quarantined;
    private boolean isListedAsLive; // this node's latest record is newer than the claims that it has failed
    private long quarantinedNanos;
    private int relapses;
    private long claimedIncarnation;

    FlapDamper(MembershipContext context, LocalHealth health) {
        this.context = context;
        this.health = health;
    }

    /**
     * Records a claim that this node is suspect, failed or left. Returns whether the node is quarantined and must not
     * refute it.
     */
    boolean suppressesRefutation(long incarnation, Status status) {
        if (status != Status.SUSPECT) isListedAsLive = false;
        if (quarantined) {
            claimedIncarnation = Math.max(claimedIncarnation, incarnation);
            return true;
        }
        if (context.nowNanos - quarantinedNanos > 2 * MAX_HOLD_DOWNS * holdDownNanos()) relapses = 0;
        if (status == Status.SUSPECT) addNow(refutations, SuspicionTracker.FLAKY_WINDOW_INTERVALS);
        if (status != Status.FAILED) return false;
        if (!failedWithin(SAME_FAILURE_INTERVALS)) addNow(failures, FAILURE_WINDOW_INTERVALS);
        // Our probes may succeed although our advertised address is unreachable. This many failures are proof enough.
        if (failures.size() >= 2 * MAX_FAILURES) health.markDegraded();
        prune(refutations, SuspicionTracker.FLAKY_WINDOW_INTERVALS);
        boolean flapping = failures.size() >= MAX_FAILURES || refutations.size() >= MAX_REFUTATIONS;
        if (!flapping || context.nowNanos - health.degradedNanos() >= holdDownNanos()) return false;
        CoverageProbe.QUARANTINE_BEGUN.hit();
        quarantined = true;
        quarantinedNanos = context.nowNanos;
        claimedIncarnation = incarnation;
        context.publish(new MembershipEvent.Quarantined(failures.size(), refutations.size(), holdDownNanos()));
        return true;
    }

    /** Records a failure declaration that an overloaded node hears of when it has already refuted the suspicion. */
    void onRefutedTooLate(long currentIncarnation) {
        if (!quarantined) isListedAsLive = suppressesRefutation(currentIncarnation, Status.FAILED);
    }

    /** Records that this node has gossiped a newer record, as it must for new tags. The others take that for its return. */
    void onAnnounced() {
        isListedAsLive = true;
    }

    /**
     * Ends the quarantine, and returns true, once the node has been healthy for the hold-down time, which doubles with
     * each quarantine. It ends immediately if the cause turns out to be a partition, or if the node is listed as live and
     * not overloaded, since it would otherwise cause one more failure itself.
     */
    boolean tryRelease() {
        if (!quarantined) return false;
        // Only live members get routine probes, so nodes that are all quarantined would wait for each other's acks.
        boolean awaitsAcks = health.directAcks() < HOLD_DOWN_ACKS && context.table.live() > 1;
        boolean recovered = context.nowNanos >= health.degradedNanos() + holdDownNanos() && !awaitsAcks;
        boolean timedOut = context.nowNanos >= quarantinedNanos + MAX_HOLD_DOWNS * holdDownNanos();
        boolean wasNeedless = sawPartition() || isListedAsLive && !health.isOverloaded();
        if (!recovered && !wasNeedless && !timedOut) return false;
        CoverageProbe.QUARANTINE_ENDED.hit();
        quarantined = false;
        if (!wasNeedless) relapses++;
        return true;
    }

    boolean isQuarantined() {
        return quarantined;
    }

    /** Returns the highest incarnation in the claims that were not refuted during the quarantine. */
    long claimedIncarnation() {
        return claimedIncarnation;
    }

    /** Records a member that neither this node nor another, reachable node could reach. */
    void onConfirmedUnreachable(String member) {
        unreachable.putLast(member, context.nowNanos);
        if (unreachable.size() > PARTITION_MEMBERS) unreachable.pollFirstEntry();
    }

    /**
     * Returns whether this node and others recently failed to reach the same members. A degraded node instead fails to
     * reach members that others can reach.
     */
    boolean sawPartition() {
        return unreachable.size() == PARTITION_MEMBERS
                && context.nowNanos - unreachable.firstEntry().getValue() < nanos(PARTITION_WINDOW_INTERVALS);
    }

    /**
     * Returns the time between routine probes. A degraded node probes less often, because its suspicions may be false.
     * After it was declared failed it probes at the full rate, to find out whether the cause is local and when it ends.
     */
    long probeIntervalNanos() {
        return quarantined || failedWithin(HOLD_DOWN_INTERVALS) ? nanos(1) : health.scale(nanos(1));
    }

    private boolean failedWithin(int intervals) {
        return !failures.isEmpty() && context.nowNanos - failures.getLast() < nanos(intervals);
    }

    private long holdDownNanos() {
        return Backoff.delay(nanos(HOLD_DOWN_INTERVALS), relapses, nanos(MAX_HOLD_DOWN_INTERVALS));
    }

    private long nanos(int probeIntervals) {
        return probeIntervals * context.settings.probeIntervalNanos();
    }

    private void addNow(ArrayDeque<Long> times, int windowIntervals) {
        prune(times, windowIntervals);
        times.addLast(context.nowNanos);
        if (times.size() > MAX_HISTORY) times.removeFirst();
    }

    private void prune(ArrayDeque<Long> times, int windowIntervals) {
        long from = context.nowNanos - nanos(windowIntervals);
        while (!times.isEmpty() && times.getFirst() < from) times.removeFirst();
    }
}
