package dev.grapevine.topic;

import dev.grapevine.core.Address;
import dev.grapevine.topic.TopicTurn.Every;
import dev.grapevine.wire.Hash;
import java.util.Comparator;
import java.util.List;

/**
 * Decides to how many neighbours outside the tree a node announces each best-effort message: just enough to reach the
 * coverage in {@link TopicAim}.
 *
 * <p>A member misses a message if the tree and all announcements fail. The failure rate {@code m} of one path is
 * measured as the share of messages that did not come from the parent. With {@code a} announcements, the missed share
 * is about {@code m^(a + 1)}, so the set point is {@code a = ln(1 - coverage) / ln m - 1}. If too many messages are
 * still missing, it rises step by step. Members that all do the same receive as many announcements as they send. Once a
 * second, each node corrects its number for the measurements and the byte limit.
 */
final class Redundancy {
    private static final long WINDOW_NANOS = 1_000_000_000L;
    private static final double LEAST_FAILURES = 0.01; // too few messages were measured to trust a lower rate
    private static final double MOST_FAILURES = 0.95;
    private static final double NEWEST = 1 / 256.0; // weight of one message
    private static final int TREE_LINKS = 2; // per member, on average
    private static final int SURE = 3; // equal windows before an event
    private static final double SLACK = 0.5; // missing announcements to tolerate

    private static final double MOST = 16; // neighbours
    private static final int HELD_BYTES = 12; // approximate size of one announcement

    private final TopicTurn turn;
    private final TopicAim aim;
    private double failures = 0.05; // m; an initial guess
    double fanout = MOST; // a, on average; MOST until measured
    private double coverage = 1; // measured share of published messages that arrived
    private double correction; // correction above the set point
    private long spread; // messages announced in this window
    private long bytesBefore;
    private boolean contradicted; // as last reported
    private int otherwise; // windows in a row that say the opposite

    Redundancy(TopicTurn turn) {
        this.turn = turn;
        this.aim = turn.settings.aim();
    }

    private void arm() {
        if (turn.timers.isSet(Every.HOLD)) return;
        bytesBefore = turn.bytesSent;
        turn.timers.set(Every.HOLD, turn.nowNanos + WINDOW_NANOS);
    }

    /** A new message arrived, from the parent in the tree or from another peer. */
    void arrived(boolean byTree) {
        if (!aim.isSet()) return;
        failures += NEWEST * ((byTree ? 0 : 1) - failures);
        arm();
    }

    /** The {@code candidates} that receive an announcement, a different choice for each message. Reorders them. */
    List<Address> choose(List<Address> candidates, long key, long sequence) {
        if (!aim.isSet()) return candidates;
        arm();
        spread++;
        long draw = Hash.mix(key ^ Hash.mix(sequence));
        double share = (draw >>> 11) * 0x1p-53;
        int wanted = (int) fanout + (share < fanout - (int) fanout ? 1 : 0);
        if (wanted >= candidates.size()) return candidates;
        candidates.sort(Comparator.comparingLong(peer -> Hash.mix(draw ^ peer.hashCode())));
        return candidates.subList(0, wanted);
    }

    /** Whether publishers must wait for the byte limit. */
    boolean isSpent() {
        if (aim.bytesPerSecond() == Long.MAX_VALUE) return false;
        arm();
        return turn.bytesSent - bytesBefore >= aim.bytesPerSecond();
    }

    private double setPoint() {
        if (aim.coverage() == 0) return MOST; // as many as the limit allows
        // At least one: with the tree alone, one failed member cuts off its whole branch.
        return Math.clamp(Math.log(1 - aim.coverage()) / Math.log(failing()) - 1 + correction, 1, MOST);
    }

    private double failing() {
        return Math.clamp(failures, LEAST_FAILURES, MOST_FAILURES);
    }

    /** A window has ended. */
    void hold() {
        long spent = turn.bytesSent - bytesBefore;
        bytesBefore = turn.bytesSent;
        count();
        if (spread > 0) adjust(spent);
        spread = 0;
        if (spent > 0) turn.timers.set(Every.HOLD, turn.nowNanos + WINDOW_NANOS);
    }

    // Counts the messages of each publisher that are at least one window old.
    private void count() {
        long arrived = 0;
        long missed = 0;
        for (Feed feed : turn.feeds.values()) {
            if (feed.own || feed.isReliable()) continue;
            for (long sequence = Math.max(feed.countedTo, feed.highestBefore - Feed.APART) + 1;
                    sequence <= feed.highestBefore;
                    sequence++) {
                if (feed.hasSeen(sequence)) arrived++;
                else missed++;
            }
            feed.countedTo = feed.highestBefore;
            feed.highestBefore = feed.highest;
        }
        if (arrived + missed == 0) return;
        for (long i = 0; i < missed; i++) failures += NEWEST * (1 - failures);
        double weight = Math.min(1, (arrived + missed) * NEWEST);
        coverage += weight * (arrived / (double) (arrived + missed) - coverage);
    }

    // Tolerate a single missed message.
    private boolean isTooLow() {
        return aim.coverage() > 0 && coverage < 1 - 2 * (1 - aim.coverage()) - NEWEST;
    }

    private void adjust(long spent) {
        correction = Math.clamp(correction + (isTooLow() ? 1 : -0.5), 0, MOST);
        double setPoint = setPoint();
        double most = Math.max(1, turn.neighbors.size() - TREE_LINKS);
        boolean isTight = spent > 0.9 * aim.bytesPerSecond();
        if (spent > aim.bytesPerSecond()) fanout = Math.max(0, fanout - 1);
        else if (setPoint < fanout || !isTight) fanout += 0.5 * (setPoint - fanout);
        double lacking = setPoint - Math.min(fanout, most);
        boolean cannot = aim.coverage() > 0 && lacking > SLACK && (isTight || isTooLow() || setPoint > most)
                || fanout == 0 && spent > aim.bytesPerSecond();
        otherwise = cannot == contradicted ? 0 : otherwise + 1;
        if (otherwise < SURE) return;
        otherwise = 0;
        contradicted = !contradicted;
        long needed = spent + (long) (Math.max(0, setPoint - fanout) * HELD_BYTES * spread);
        double expected = Math.min(coverage, 1 - Math.pow(failing(), Math.min(fanout, most) + 1));
        turn.publish(new TopicEvent.Aimed(aim, !contradicted, needed, expected));
    }
}
