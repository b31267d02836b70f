package dev.grapevine.topic;

import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent.Kind;
import dev.grapevine.membership.MembershipEvent.MemberChanged;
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

    private final TopicTurn turn;
    private final Map<String, Long> failedNanos = new HashMap<>(); // when each failed member failed; only looked up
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
        Long failed = failedNanos.remove(member.name());
        if (change.kind() == Kind.FAILED) failedNanos.put(member.name(), turn.nowNanos);
        if (!member.isLive() || member.name().equals(turn.self)) return;
        long away = 0;
        if (failed != null) away = turn.nowNanos - failed;
        else if (change.kind() == Kind.JOINED && turn.linkedNanos != Long.MAX_VALUE)
            away = Math.min(
                    turn.nowNanos - turn.linkedNanos, (turn.moment().epochMillis() - member.generation()) * 1_000_000);
        if (away < turn.settings.compareNanos()) return;
        if (!member.name().equals(other) && turn.nowNanos - otherNanos < MINUTE_NANOS) away(away);
        other = member.name();
        otherNanos = turn.nowNanos;
    }
}
