package dev.grapevine.topic;

import dev.grapevine.core.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.membership.MembershipEvent.MemberChanged;
import dev.grapevine.membership.MembershipEvent.SelfChanged;
import dev.grapevine.protocol.Protocol;
import dev.grapevine.protocol.ProtocolContext;
import dev.grapevine.protocol.SequenceRange;
import dev.grapevine.topic.TopicMessage.Acked;
import dev.grapevine.topic.TopicMessage.Held;
import dev.grapevine.topic.TopicMessage.Top;
import dev.grapevine.topic.TopicMessage.Urgency;
import dev.grapevine.topic.TopicTurn.Every;
import dev.grapevine.topic.TopicTurn.Id;
import dev.grapevine.topic.TopicTurn.Timer;
import dev.grapevine.transfer.TransferMessage;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * Broadcasts messages on topics; each publisher chooses a guarantee. The protocol is epidemic broadcast trees (Leitão,
 * Pereira, Rodrigues, SRDS 2007), one tree per source, with these additions:
 *
 * <ul>
 *   <li>A link without a role in a tree carries offers, not payloads. Each node requests a source's first message from
 *       the first peer that offers it, and the answers form the tree.
 *   <li>Pushes are confirmed in batches. An unconfirmed message is announced again to that child, which confirms or
 *       requests it. So a lost payload is sent once more, and a lost confirmation costs no payload.
 *   <li>A node that finds a gap in a source's sequence requests the messages from its parent at once.
 *   <li>A node that receives a message by another path informs its parent at once. Nodes do not push to peers that are
 *       known to have a message.
 *   <li>Nodes compare their messages. This finds everything that the other means missed, and serves members that join
 *       late.
 *   <li>A large message spreads with only the id of its content, see {@link Contents}.
 * </ul>
 *
 * <p>Memory is bounded whatever peers send. A child that confirms too little receives announcements instead of payloads
 * until it has caught up, so that it delays nobody.
 */
public final class TopicProtocol implements Protocol<TopicMessage, TopicCommand> {
    /** Counts since the start. {@code payloadsReceived} includes messages that were here already. */
    public record Metrics(
            long published, long delivered, long payloadsSent, long payloadsReceived, long controlSent, long lost) {}

    final TopicTurn turn;
    private final Contents contents;
    final Store store;
    private final Repairs repairs;
    private final Pushes pushes;
    private final Tree tree;
    private final Publishing publishing;
    private final RingNeighbors rings;
    private final Absences absences;

    /**
     * @param self this node's name
     * @param generation larger than in any earlier process of that name
     */
    public TopicProtocol(String self, long generation, TopicSettings settings) {
        turn = new TopicTurn(self, generation, settings);
        contents = new Contents(turn);
        store = new Store(turn, contents);
        absences = new Absences(turn);
        repairs = new Repairs(turn, store, absences);
        pushes = new Pushes(turn, repairs);
        tree = new Tree(turn, contents, store, repairs, pushes);
        publishing = new Publishing(turn, contents, store, tree);
        rings = new RingNeighbors(self);
    }

    @Override
    public void handle(
            Input<TopicMessage, TopicCommand> input, ProtocolContext moment, List<Effect<TopicMessage>> effects) {
        turn.begin(moment, effects);
        if (input instanceof Input.Tick && nextTimerNanos() > turn.nowNanos) {
            turn.flush(); // often the only reason for a tick
            return;
        }
        switch (input) {
            case Input.Received(Address from, TopicMessage message) -> received(from, message);
            case Input.CommandReceived(long id, TopicCommand.Publish publish) -> publishing.publish(id, publish);
            case Input.CommandReceived(long id, TopicCommand.CountDeliveries ask) -> publishing.ask(id, ask);
            case Input.MembershipChanged(MemberChanged change) -> changed(change);
            case Input.MembershipChanged(SelfChanged(Member self, Member before)) -> {
                if (self.generation() != before.generation()) publishing.live(self.generation());
            }
            case Input.MembershipChanged(MembershipEvent.Rejoined rejoined) -> absences.away(rejoined.silentNanos());
            case Input.MembershipChanged(MembershipEvent.Paused paused) -> absences.paused(paused.pauseNanos());
            case Input.ClockJumped(long nanos) -> {
                if (nanos > 0) absences.slept(nanos);
                if (nanos < 0 || turn.linkedNanos != Long.MAX_VALUE) store.slept(nanos);
            }
            case Input.DigestMismatch(Address peer) -> repairs.compare(peer);
            case Input.StreamFailed(Address peer) -> pushes.doubt(peer);
            case Input.RttMeasured(Member member, long nanos) -> {
                if (turn.neighbors.contains(member.address())) turn.peer(member.address()).distanceNanos = nanos;
                absences.answeredNanos = turn.nowNanos;
                repairs.refreshDigest();
                return; // this happens every second and causes nothing else
            }
            default -> {}
        }
        tick();
        publishing.pump();
        for (List<Contents.Ended> ended; !(ended = contents.ended()).isEmpty(); ) {
            for (Contents.Ended one : ended) {
                if (one.here()) store.deliver(one.feed(), one.sequence());
                else store.loseContent(one.feed(), one.sequence());
                publishing.report(one.feed());
            }
        }
        if (input instanceof Input.Tick) turn.flush();
        repairs.digestUntilNanos = Long.MIN_VALUE;
        repairs.refreshDigest();
    }

    @Override
    public List<SequenceRange> syncRanges() {
        List<SequenceRange> marks = new ArrayList<>();
        for (Feed feed : turn.feeds.values())
            if (feed.isReliable() && !feed.kept.isEmpty() && feed.low > 0)
                marks.add(new SequenceRange(feed.key, 1, feed.low));
        return marks;
    }

    @Override
    public boolean contains(SequenceRange mark) {
        Feed feed = turn.feeds.get(mark.source());
        return feed != null && (feed.own || feed.low >= mark.last());
    }

    @Override
    public long nextDeadlineNanos() {
        return Math.min(turn.outboxNanos, nextTimerNanos());
    }

    private long nextTimerNanos() {
        return Math.min(turn.timers.nextDeadlineNanos(), contents.transfers.nextDeadlineNanos());
    }

    @Override
    public int digest(long nowNanos) {
        return repairs.digest;
    }

    // ---- members

    private void changed(MemberChanged change) {
        Member member = change.member();
        Address address = member.address();
        Member before = change.before();
        absences.changed(change);
        boolean anotherLife = before != null && before.generation() != member.generation();
        // The peer's earlier process is gone, with its messages and its place in the trees. The new one is as near.
        if (anotherLife && turn.neighbors.contains(address)) {
            tree.neighborDown(address);
            turn.neighbors.add(address);
        }
        if (!turn.settings.partial()) followRings(member);
        else if (member.isLive() && !member.name().equals(turn.self)) turn.neighbors.add(address);
        else if (turn.neighbors.contains(address)) tree.neighborDown(address);
        if (turn.linkedNanos == Long.MAX_VALUE && !turn.neighbors.isEmpty()) turn.linkedNanos = turn.nowNanos;
        if (!member.isLive() || anotherLife) {
            publishing.onLeft(address);
            contents.transfers.gone(address, turn.nowNanos);
        }
        turn.view = Math.max(1, turn.moment().liveMembers());
    }

    private void followRings(Member changed) {
        if (changed.isLive()) {
            if (!rings.add(changed)) return;
        } else {
            if (!rings.remove(changed.name())) return;
            for (Member other : turn.moment().freshSnapshot().members()) if (other.isLive()) rings.add(other);
        }
        Set<Address> links = rings.addresses();
        for (Address gone : List.copyOf(turn.neighbors)) if (!links.contains(gone)) tree.neighborDown(gone);
        turn.neighbors.addAll(links);
    }

    // ---- time

    private void tick() {
        while (true) {
            long deadline = turn.timers.nextDeadlineNanos();
            Timer due = turn.timers.pollDue(turn.nowNanos);
            if (due == null) return;
            // A node that is late itself must not conclude that others are.
            boolean waits = due instanceof Timer.Retry || due instanceof Id;
            if (waits && turn.nowNanos - deadline > turn.settings.ackNanos()) {
                turn.measured(turn.nowNanos - deadline);
                turn.timers.set(due, turn.nowNanos + turn.settings.ackNanos());
                continue;
            }
            switch (due) {
                case Every.FLUSH_ACKS -> pushes.flushAcks();
                case Every.FLUSH_LAZY -> pushes.flushLazy();
                case Timer.Retry(Address peer) -> pushes.retry(peer);
                case Timer.Remind remind -> repairs.remind(remind);
                case Id missing -> repairs.missingDue(missing);
                case Every.SWEEP -> {
                    store.sweep();
                    publishing.sweep();
                }
                case Every.PUMP -> {}
                case Every.COMPARE -> {
                    if (!repairs.isActive()) continue;
                    for (Address somebody : turn.moment().samplePeers(1)) repairs.compare(somebody);
                    turn.timers.set(Every.COMPARE, turn.nowNanos + turn.settings.settleNanos());
                }
            }
        }
    }

    // ---- messages

    private void received(Address from, TopicMessage message) {
        switch (message) {
            case TopicMessage.Payload payload -> {
                Feed feed = tree.onPayload(from, payload);
                if (feed != null) publishing.report(feed);
            }
            case TopicMessage.Announce(Urgency urgency, List<Held> held) -> {
                for (Held one : held) tree.onAnnounced(from, urgency, one);
            }
            case TopicMessage.Want(long source, long first, long last, boolean graft) -> {
                Feed feed = turn.feeds.get(source);
                if (feed == null) return;
                if (graft) tree.graft(feed, from);
                pushes.give(feed, from, first, last);
            }
            case TopicMessage.Prune(long source) -> {
                Feed feed = turn.feeds.get(source);
                if (feed != null) tree.leave(feed, from);
            }
            case TopicMessage.Ack(List<Acked> acked) -> {
                for (Acked one : acked) pushes.onAck(from, one);
            }
            case TopicMessage.Compare compare -> repairs.onCompare(from, compare.ageMillis(), compare.hashes());
            case TopicMessage.Tops(List<Top> tops) -> {
                for (Top top : tops) repairs.onTop(from, top);
            }
            case TopicMessage.Gone gone -> repairs.onGone(from, gone);
            case TopicMessage.Inquire inquiry -> publishing.onInquiry(inquiry);
            case TopicMessage.Report report -> publishing.onReport(from, report);
            case TopicMessage.Transfer(TransferMessage about) ->
                contents.transfers.received(from, about, turn.nowNanos);
        }
    }

    // ---- reading

    /** Counts since the start. */
    public Metrics metrics() {
        return new Metrics(
                turn.published, turn.delivered, turn.payloadsSent, turn.payloadsReceived, turn.controlSent, turn.lost);
    }
}
