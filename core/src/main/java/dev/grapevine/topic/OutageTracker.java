package dev.grapevine.topic;

import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent.Kind;
import dev.grapevine.membership.MembershipEvent.MemberChanged;
import dev.grapevine.topic.TopicContext.Task;
import dev.grapevine.topic.TopicContext.Timer;
import java.util.HashMap;
import java.util.Map;

/**
 * Tracks outages: times when this node was suspended or partitioned from other members. Publishes {@link
 * TopicEvent.Missed} if an outage outlasted the history that peers keep, which is shorter when they evict logs.
 */
final class OutageTracker {
    // All indications of one outage appear within this time: twice membership's longest reconnect interval.
    private static final long SAME_OUTAGE_WINDOW_NANOS = 60_000_000_000L;
    private static final long NEVER = Long.MIN_VALUE / 2;
    // A choice: each second of uptime makes up for this many seconds of outage.
    private static final int CATCH_UP_FACTOR = 2;

    /** A member's process that has been unreachable since {@code sinceNanos}. */
    private record Outage(long generation, long sinceNanos) {}

    private final TopicContext context;
    private final Map<String, Outage> outages =
            new HashMap<>(); // by name, until it returns or is reaped; never iterated
    private long ackedNanos = NEVER; // when a member last acked a probe
    private long ackedBeforeSuspendNanos = NEVER;
    private long unconfirmedSuspendNanos; // the length of the suspends that may yet turn out to be clock steps
    private long ackedAfterSuspendNanos = NEVER; // the first ack since
    private String lastReturned = ""; // the member that last returned after a long outage
    private long lastReturnedNanos = NEVER; // when it returned
    private long outageStartNanos; // start of this node's last outage
    long outageEndNanos = NEVER; // end of this node's last outage
    private long lastMissedEventNanos = NEVER; // when Missed was last published
    private long separatedNanos; // since when the members that have lately returned were unreachable
    private long reunitedNanos = NEVER; // when the last of them returned
    private long unreportedSinceNanos =
            Long.MAX_VALUE; // from when evicted logs may have had messages that this node lacks

    OutageTracker(TopicContext context) {
        this.context = context;
    }

    /** Handles a host suspend. The monotonic clock stopped, so timestamps are shifted back by its length. */
    void onSuspend(long nanos) {
        ackedBeforeSuspendNanos = ackedNanos;
        ackedAfterSuspendNanos = NEVER;
        unconfirmedSuspendNanos += nanos;
        lastMissedEventNanos -= nanos;
        outageEndNanos -= nanos;
        outageStartNanos -= nanos;
        onPause(nanos);
        if (context.joinedNanos != Long.MAX_VALUE) context.joinedNanos -= nanos;
    }

    /**
     * Handles the ack of a probe. The others declare a suspended node failed, and tell it so once it reaches them.
     * If they do not, its clock has only stepped.
     *
     * @return by how much the clock has turned out to have stepped, or 0
     */
    long onAck() {
        ackedNanos = context.nowNanos;
        if (ackedAfterSuspendNanos == NEVER) ackedAfterSuspendNanos = ackedNanos;
        if (ackedNanos - ackedAfterSuspendNanos < context.settings.catchUpNanos()) return 0;
        long stepNanos = unconfirmedSuspendNanos;
        unconfirmedSuspendNanos = 0;
        return stepNanos;
    }

    /** The others have missed this node, so it may really have been suspended. */
    void onSelfDeclaredFailed() {
        unconfirmedSuspendNanos = 0;
    }

    /** Handles a local pause of {@code nanos}. */
    void onPause(long nanos) {
        context.onResume(nanos);
        onOutage(nanos);
    }

    /**
     * Records that this node received nothing for {@code nanos}. Outages add up if there was no time to catch up
     * between them.
     */
    void onOutage(long nanos) {
        long behindNanos = 0;
        long gapNanos =
                context.nowNanos - nanos - outageEndNanos; // negative if both indications belong to the same outage
        if (gapNanos < SAME_OUTAGE_WINDOW_NANOS && lastMissedEventNanos < outageEndNanos)
            behindNanos = outageEndNanos - outageStartNanos + Math.min(gapNanos, -CATCH_UP_FACTOR * gapNanos);
        outageStartNanos = context.nowNanos - nanos - Math.max(0, behindNanos);
        outageEndNanos = context.nowNanos;
        if (outageEndNanos - outageStartNanos >= context.settings.antiEntropyWindowNanos()
                && context.joinedNanos != Long.MAX_VALUE) reportMissed();
    }

    /**
     * Handles the eviction, by a peer or by this node, of the publishers whose newest message is older than {@code nanos}.
     * Anti-entropy ends for them, so this node cannot find out any more what it has missed and not yet repaired.
     */
    void onEvicted(long nanos) {
        if (nanos <= context.joinedNanos || nanos <= lastMissedEventNanos) return;
        long nowNanos = context.nowNanos;
        long sinceNanos = nowNanos - SAME_OUTAGE_WINDOW_NANOS; // no one notices a short outage
        if (nowNanos - reunitedNanos < SAME_OUTAGE_WINDOW_NANOS)
            sinceNanos = Math.min(sinceNanos, separatedNanos - SAME_OUTAGE_WINDOW_NANOS);
        if (nowNanos - outageEndNanos < SAME_OUTAGE_WINDOW_NANOS && outageStartNanos < nanos)
            sinceNanos = outageStartNanos;
        if (nanos <= sinceNanos) return;
        unreportedSinceNanos = Math.min(unreportedSinceNanos, Math.max(sinceNanos, context.joinedNanos));
        context.setIfUnset(Task.REPORT_EVICTIONS, Math.max(nowNanos, lastMissedEventNanos + SAME_OUTAGE_WINDOW_NANOS));
    }

    /** Reports the evictions since the last report. Those in a series share one, since subscribers may reload all they have. */
    void reportEvictions() {
        lastMissedEventNanos = context.nowNanos;
        context.publish(new TopicEvent.Missed(context.nowNanos - unreportedSinceNanos));
        unreportedSinceNanos = Long.MAX_VALUE;
    }

    private void onReunited(long outageNanos) {
        long sinceNanos = context.nowNanos - outageNanos;
        boolean isSameOutage = context.nowNanos - reunitedNanos < SAME_OUTAGE_WINDOW_NANOS;
        separatedNanos = isSameOutage ? Math.min(separatedNanos, sinceNanos) : sinceNanos;
        reunitedNanos = context.nowNanos;
    }

    /** Reports an outage once, even if it is detected several times. */
    private void reportMissed() {
        if (outageStartNanos < lastMissedEventNanos
                && context.nowNanos - lastMissedEventNanos < SAME_OUTAGE_WINDOW_NANOS) return;
        lastMissedEventNanos = context.nowNanos;
        context.publish(new TopicEvent.Missed(context.nowNanos - outageStartNanos));
    }

    /**
     * Detects a healed partition: several members return after so long that what they published may be unknown. A
     * member that failed long ago was reaped and joins again, but its generation shows that it ran all along.
     */
    void onMemberChanged(MemberChanged change) {
        if (!context.topology.isStable()) return; // with a partial view, neighbor changes are routine
        Member member = change.member();
        Kind kind = change.kind();
        if (kind == Kind.SUSPECTED || kind == Kind.FAILED) {
            outages.putIfAbsent(member.name(), new Outage(member.generation(), context.nowNanos));
            return;
        }
        if (kind == Kind.REAPED) outages.remove(member.name());
        if (!member.isLive() || member.name().equals(context.self)) return;
        Outage outage = outages.remove(member.name());
        if (outage != null && outage.generation == member.generation()) scheduleReminder(member, outage.sinceNanos);
        long outageNanos = 0;
        long uptimeNanos = (context.node().epochMillis() - member.generation()) * 1_000_000;
        if (outage != null) outageNanos = context.nowNanos - outage.sinceNanos;
        else if (kind == Kind.JOINED && context.joinedNanos != Long.MAX_VALUE)
            outageNanos = Math.min(context.nowNanos - context.joinedNanos, uptimeNanos);
        // A process that has just started has no messages from before.
        boolean ranAllAlong =
                outage == null ? outageNanos >= SAME_OUTAGE_WINDOW_NANOS : outage.generation == member.generation();
        if (ranAllAlong) onReunited(outageNanos);
        // A member that is back as soon as it has started was down, and not behind a partition.
        if (!ranAllAlong && uptimeNanos < SAME_OUTAGE_WINDOW_NANOS) return;
        if (outageNanos < context.settings.antiEntropyWindowNanos()) return;
        if (!member.name().equals(lastReturned) && context.nowNanos - lastReturnedNanos < SAME_OUTAGE_WINDOW_NANOS)
            onOutage(outageNanos);
        lastReturned = member.name();
        lastReturnedNanos = context.nowNanos;
    }

    /**
     * Schedules {@link GapRepair#remind}. A member is unreachable for some time before it is suspected, so the reminder
     * starts a minute earlier. That is skipped if no probe was acked after the suspicion: this node was then the
     * isolated one, and has nothing from that time that the member lacks.
     */
    private void scheduleReminder(Member member, long sinceNanos) {
        if (sinceNanos < ackedBeforeSuspendNanos) sinceNanos -= SAME_OUTAGE_WINDOW_NANOS;
        context.timers.set(
                new Timer.Remind(member.name(), sinceNanos, context.settings.settleNanos()), context.nowNanos);
    }
}
