package dev.grapevine.swim;

import dev.grapevine.core.Address;
import dev.grapevine.core.CoverageProbe;
import dev.grapevine.core.Limit;
import dev.grapevine.membership.MembershipEvent;
import org.jspecify.annotations.Nullable;

/**
 * Tracks this node's own health, from the results of its probes and from what others claim about it: Lifeguard's local
 * health score, isolation and self-preservation. The result decides whether the node may suspect others
 * ({@link #maySuspect}) and declare them failed ({@link #failureDelayNanos}).
 */
final class LocalHealth {
    /**
     * Up to this size, suspicions cause too little traffic to sustain an overload, so nothing backs off and failures are
     * detected at full speed. The value is a guess.
     */
    static final int MAX_MEMBERS_WITHOUT_OVERLOAD = 8;

    private static final int TOLERATED_REFUTATIONS = 2;
    private static final int MAX_REFUTATIONS = 8;
    private static final int MAX_HEALTHY_SCORE = 2;
    // How long a symptom counts against a member: just over the longest time between two of its probes.
    static final int DEGRADED_INTERVALS = 10;
    // A connected node gets a ping and an ack per interval, so loss does not explain this silence.
    private static final int ISOLATION_INTERVALS = 3;
    private static final int ISOLATION_PROBES = 2;

    private final MembershipContext context;
    private final int maxScore;
    private int score;
    private long lastReceivedNanos; // when the last packet from another node arrived; 0 for none
    private @Nullable Address lastSender;
    private int failedProbes; // since the last ack
    private boolean isolated;
    private long aloneSinceNanos = Long.MAX_VALUE; // while the seed provider lists no other node
    private long aloneNanos; // how much of the present isolation that has taken
    private long connectedSinceNanos;
    private long degradedNanos = Long.MIN_VALUE / 2;
    private long lastDelayNanos = Long.MIN_VALUE / 2;
    private long lastPauseNanos = Long.MIN_VALUE / 2;
    private long lastFailureNanos = Long.MIN_VALUE / 2;
    private long lastRefutationNanos = Long.MIN_VALUE / 2;
    private long refutationsExpireNanos; // when the leaky bucket of refutations is empty
    private int directAcks;
    private boolean selfPreserving;
    private long selfPreservingSinceNanos;

    LocalHealth(MembershipContext context) {
        this.context = context;
        maxScore = context.settings.maxLocalHealth();
    }

    // ---- inputs ----

    /** Records a packet from another node. Returns whether it ended an isolation. */
    boolean onPacket(Address from) {
        long silentNanos = context.nowNanos - lastReceivedNanos;
        if (isolated) onListing(false);
        lastReceivedNanos = context.nowNanos;
        lastSender = from;
        if (!isolated) return false;
        isolated = false;
        connectedSinceNanos = context.nowNanos;
        context.publish(new MembershipEvent.Rejoined(from, silentNanos - aloneNanos));
        aloneNanos = 0;
        return true;
    }

    /** Notes whether a listing of all running nodes has only this one. It misses nothing while that lasts. */
    void onListing(boolean isAlone) {
        if (isolated) aloneNanos += Math.max(0, context.nowNanos - Math.max(aloneSinceNanos, lastReceivedNanos));
        aloneSinceNanos = isAlone ? context.nowNanos : Long.MAX_VALUE;
    }

    /** Returns where the last packet came from; null before the first. */
    @Nullable
    Address lastSender() {
        return lastSender;
    }

    void onProbeAcked(boolean routine, boolean direct) {
        failedProbes = 0;
        if (routine) decrement();
        if (routine && direct) directAcks++;
    }

    /**
     * Records a probe that got no ack on any path.
     *
     * @param missingNacks relays that did not even send a nack; 1 if no relay was asked
     * @param refused whether the host refused the connection, which shows that our own network works
     */
    void onProbeFailed(boolean routine, int missingNacks, boolean refused) {
        failedProbes++;
        if (!routine || refused) return;
        lastFailureNanos = context.nowNanos;
        increment(missingNacks);
        if (missingNacks > 0) markDegraded();
    }

    void onPause(long pauseNanos) {
        long interval = context.settings.probeIntervalNanos();
        onDelay();
        lastPauseNanos = context.nowNanos;
        increment(1 + (int) Math.min(8, pauseNanos / interval));
        context.publish(new MembershipEvent.Paused(pauseNanos, score));
        if (pauseNanos >= interval) markDegraded();
        if (pauseNanos >= ISOLATION_INTERVALS * interval) connectedSinceNanos = context.nowNanos;
    }

    /** Records a sign of queueing: a pause, or an ack after its timeout. */
    void onDelay() {
        lastDelayNanos = context.nowNanos;
    }

    /**
     * Records that another member has refuted a suspicion or a failure declaration. Only one per interval counts, so that
     * the burst after a partition does not look like an overload.
     */
    void onRefuted() {
        if (context.nowNanos - lastRefutationNanos < context.settings.probeIntervalNanos()) return;
        lastRefutationNanos = context.nowNanos;
        refutationsExpireNanos = Math.min(
                Math.max(refutationsExpireNanos, context.nowNanos) + refutationLeakNanos(),
                context.nowNanos + MAX_REFUTATIONS * refutationLeakNanos());
    }

    private long refutationLeakNanos() {
        return DEGRADED_INTERVALS * context.settings.probeIntervalNanos();
    }

    /** Records a failure that was probably caused by this node's own host or network. */
    void markDegraded() {
        degradedNanos = context.nowNanos;
        directAcks = 0;
    }

    /** Publishes {@link MembershipEvent.Isolated} if no other node has sent anything for too long. */
    void checkIsolation(boolean hasSeeds) {
        long silentNanos = context.nowNanos - lastReceivedNanos;
        boolean hasPeers = context.table.size() > 1;
        if (isolated || !hasSeeds && !hasPeers) return;
        if (silentNanos < ISOLATION_INTERVALS * context.settings.probeIntervalNanos()) return;
        if (hasPeers && failedProbes < ISOLATION_PROBES) return;
        isolated = true;
        context.publish(new MembershipEvent.Isolated(silentNanos, context.table.size() - 1, failedProbes));
    }

    boolean isIsolated() {
        return isolated;
    }

    // ---- Lifeguard's local health score: 0 is healthy ----

    int score() {
        return score;
    }

    void decrement() {
        if (score > 0) score--;
    }

    /** Raises the score by {@code steps >= 0}. A negative score would shrink timeouts to nothing. */
    void increment(int steps) {
        if (steps < 0) throw new IllegalArgumentException("steps must not be negative: " + steps);
        score = Math.min(maxScore, score + steps);
    }

    /** Scales a timeout or interval by the score. */
    long scale(long nanos) {
        return nanos * (score + 1);
    }

    boolean hasHighScore() {
        return score > MAX_HEALTHY_SCORE;
    }

    /** Returns whether the score is low and the node has not been degraded recently. */
    boolean isHealthy() {
        return score <= MAX_HEALTHY_SCORE
                && context.nowNanos - degradedNanos > DEGRADED_INTERVALS * context.settings.probeIntervalNanos();
    }

    /**
     * Returns whether this node or its network has more work than it can do: the score is high, and things arrive late
     * instead of not at all, as they would in a partition. The node then slows down the work that can wait.
     */
    boolean isOverloaded() {
        return hasHighScore() && isRecent(lastDelayNanos);
    }

    /**
     * Returns how frequent refutations are in the cluster, from 0 (rare) to 6. Each false suspicion is gossiped twice,
     * which keeps further members too busy to ack in time. All nodes see the refutations, so they back off together.
     */
    private int refutationLevel() {
        if (context.nowNanos >= refutationsExpireNanos || context.table.live() <= MAX_MEMBERS_WITHOUT_OVERLOAD)
            return 0;
        long recent = Math.ceilDiv(refutationsExpireNanos - context.nowNanos, refutationLeakNanos());
        return (int) Math.max(0, recent - TOLERATED_REFUTATIONS);
    }

    /** Returns whether probes keep failing while the score is high, so that each takes long. */
    boolean areProbesFailing() {
        return hasHighScore() && isRecent(lastFailureNanos);
    }

    /** Returns whether a time lies within the last two probes. */
    private boolean isRecent(long nanos) {
        return context.nowNanos - nanos < 2 * scale(context.settings.probeIntervalNanos());
    }

    /** Returns whether this process has recently been paused or starved. */
    boolean wasPausedRecently() {
        return isRecent(lastPauseNanos);
    }

    /** Returns whether this node is overloaded, or frequent refutations suggest that others are. */
    boolean isCongested() {
        return isOverloaded() || refutationLevel() > 0;
    }

    /** Stretches the delay of gossip or of a retry while the cluster {@linkplain #isCongested is congested}. */
    long backOff(long nanos) {
        return Math.max(isOverloaded() ? scale(nanos) : nanos, nanos + nanos * refutationLevel() / 2);
    }

    /** Returns how much longer a probe waits for a member whose host has accepted a connection; usually 0. */
    long busyGraceNanos() {
        return 2 * refutationLevel() * context.settings.probeIntervalNanos();
    }

    /** Returns when the node was last marked as degraded; far in the past if never. */
    long degradedNanos() {
        return degradedNanos;
    }

    /** Returns the number of routine probes that were acked directly since the node was last degraded. */
    int directAcks() {
        return directAcks;
    }

    /** Returns how long this node has been continuously connected to others. */
    long connectedNanos() {
        return context.nowNanos - connectedSinceNanos;
    }

    // ---- suspecting others and declaring them failed ----

    /**
     * Returns whether a probe that failed since {@code sinceNanos} says anything about its target. It does not if this
     * node has received nothing at all since then although other members are alive, because the problem is then most
     * likely local. After a silence that grows with the cluster size, the node trusts its probes again.
     */
    boolean maySuspect(long sinceNanos) {
        if (!context.needsAgreement()) return true;
        int otherPeers = context.table.live() - 2;
        // A choice: the more peers, the less likely that all have failed.
        long maxSilenceNanos = context.settings.probeIntervalNanos() * Math.min(60, 5L * otherPeers);
        return otherPeers <= 0
                || lastReceivedNanos >= sinceNanos
                || context.nowNanos - lastReceivedNanos >= maxSilenceNanos;
    }

    /**
     * Returns 0 if a suspect may be declared failed now. During self-preservation, or while this node receives nothing,
     * returns the delay until the next check.
     */
    long failureDelayNanos() {
        if (selfPreserving) return context.settings.selfPreservationWindowNanos();
        long interval = context.settings.probeIntervalNanos();
        // Two probes and their timeout.
        return maySuspect(context.nowNanos - 5 * interval / 2) ? 0 : context.jittered(interval);
    }

    /**
     * Returns whether so many members became suspect at once that the cause is more likely this node or the network.
     * No member is declared failed meanwhile.
     */
    boolean isSelfPreserving() {
        return selfPreserving;
    }

    /** Starts self-preservation if the {@code recentSuspicions} within its window exceed the threshold. */
    void onSuspicionStarted(int recentSuspicions) {
        int live = context.table.live();
        double fraction = recentSuspicions / (double) Math.max(1, live);
        // A small cluster may lose a third in one crash.
        if (selfPreserving || !context.limits.isReached(Limit.SELF_PRESERVATION_SUSPECTS, recentSuspicions)) return;
        if (fraction <= context.settings.selfPreservationThreshold()) return;
        CoverageProbe.SELF_PRESERVATION_BEGUN.hit();
        selfPreserving = true;
        selfPreservingSinceNanos = context.nowNanos;
        context.publish(new MembershipEvent.SelfPreservationStarted(recentSuspicions, live, fraction));
    }

    void endSelfPreservation(int deferredSuspects) {
        selfPreserving = false;
        context.publish(new MembershipEvent.SelfPreservationEnded(
                deferredSuspects, context.nowNanos - selfPreservingSinceNanos));
    }
}
