package dev.grapevine.topic;

import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent.Kind;
import dev.grapevine.membership.MembershipEvent.MemberChanged;
import dev.grapevine.topic.TopicTurn.Timer;
import java.util.HashMap;
import java.util.Map;

/**
 * Follows the times in which this node and other members were apart. If nobody knows any more what was published
 * meanwhile, it reports {@link TopicEvent.Missed}.
 */
final class Absences {
    private static final long MINUTE_NANOS = 60_000_000_000L; // within this time all signs of one absence show
    private static final long LONG_AGO = Long.MIN_VALUE / 2;
    private static final int CATCHES_UP = 2; // each second among the others makes up for so many of absence

    /** A process that this node has missed since then. */
    private record Absent(long generation, long sinceNanos) {}

    private final TopicTurn turn;
    private final Map<String, Absent> absent =
            new HashMap<>(); // by name, until it is back or forgotten; only looked up
    long answeredNanos = LONG_AGO; // when a member last answered a probe
    private long answeredBeforeSleepNanos = LONG_AGO;
    private String other = ""; // the member that last returned after a long time
    private long otherNanos = LONG_AGO; // when it did
    private long awaySinceNanos; // when this node's last absence began
    long returnedNanos = LONG_AGO; // when it ended
    private long missedNanos = LONG_AGO; // when this node last reported that it was away

    Absences(TopicTurn turn) {
        this.turn = turn;
    }

    /** The node's own clock stopped while its machine was suspended. Messages from that time concern the node. */
    void slept(long nanos) {
        answeredBeforeSleepNanos = answeredNanos;
        missedNanos -= nanos;
        returnedNanos -= nanos;
        awaySinceNanos -= nanos;
        paused(nanos);
        if (turn.linkedNanos != Long.MAX_VALUE) turn.linkedNanos -= nanos;
    }

    /** This node did nothing for {@code nanos}. */
    void paused(long nanos) {
        turn.woke(nanos);
        away(nanos);
    }

    /** This node received nothing for {@code nanos}. Absences add up if it had no time to catch up between them. */
    void away(long nanos) {
        long behindNanos = 0;
        long gapNanos = turn.nowNanos - nanos - returnedNanos; // negative if two signs show the same absence
        if (gapNanos < MINUTE_NANOS && missedNanos < returnedNanos)
            behindNanos = returnedNanos - awaySinceNanos + Math.min(gapNanos, -CATCHES_UP * gapNanos);
        awaySinceNanos = turn.nowNanos - nanos - Math.max(0, behindNanos);
        returnedNanos = turn.nowNanos;
        if (returnedNanos - awaySinceNanos >= turn.settings.compareNanos() && turn.linkedNanos != Long.MAX_VALUE)
            missed();
    }

    /** A peer has forgotten sources whose newest message is older than {@code nanos}. */
    void forgottenBefore(long nanos) {
        if (turn.nowNanos - returnedNanos < MINUTE_NANOS && awaySinceNanos < nanos && turn.linkedNanos < nanos)
            missed();
    }

    /** Reports an absence once, although several signs of it may follow one another. */
    private void missed() {
        if (awaySinceNanos < missedNanos && turn.nowNanos - missedNanos < MINUTE_NANOS) return;
        missedNanos = turn.nowNanos;
        turn.publish(new TopicEvent.Missed(turn.nowNanos - awaySinceNanos));
    }

    /**
     * If several members return after a long time, a partition has healed, and nobody may know what they published. A
     * member that failed long ago was forgotten. It joins again, but its generation shows that it has run all the time.
     */
    void changed(MemberChanged change) {
        if (turn.settings.partial()) return; // neighbours come and go all the time
        Member member = change.member();
        Kind kind = change.kind();
        if (kind == Kind.SUSPECTED || kind == Kind.FAILED) {
            absent.putIfAbsent(member.name(), new Absent(member.generation(), turn.nowNanos));
            return;
        }
        if (kind == Kind.REAPED) absent.remove(member.name());
        if (!member.isLive() || member.name().equals(turn.self)) return;
        Absent was = absent.remove(member.name());
        if (was != null && was.generation == member.generation()) remind(member, was.sinceNanos);
        long away = 0;
        if (was != null) away = turn.nowNanos - was.sinceNanos;
        else if (kind == Kind.JOINED && turn.linkedNanos != Long.MAX_VALUE)
            away = Math.min(
                    turn.nowNanos - turn.linkedNanos, (turn.moment().epochMillis() - member.generation()) * 1_000_000);
        if (away < turn.settings.compareNanos()) return;
        if (!member.name().equals(other) && turn.nowNanos - otherNanos < MINUTE_NANOS) away(away);
        other = member.name();
        otherNanos = turn.nowNanos;
    }

    /**
     * Plans {@link Repairs#remind}. The member was gone some time before anybody missed it. But if nobody answered after
     * that, this node was cut off itself, and the member has all that it has from that time.
     */
    private void remind(Member member, long sinceNanos) {
        if (sinceNanos < answeredBeforeSleepNanos) sinceNanos -= MINUTE_NANOS;
        turn.timers.set(new Timer.Remind(member.name(), sinceNanos, turn.settings.settleNanos()), turn.nowNanos);
    }
}
