package dev.grapevine.swim;

import dev.grapevine.core.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Status;
import dev.grapevine.swim.HyParView.Input;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a few neighbours in the table instead of every member, for clusters of any size. {@link HyParView} chooses them
 * and keeps more addresses in reserve. Neighbours are probed like members. A neighbour that does not answer is replaced
 * at once, since nodes need not agree on its state.
 */
final class Neighbors {
    private static final int SHUFFLE_PERIODS = 10;
    private static final int MAX_LOST = 16;
    private static final int RESERVE_SEQUENCE = 0xFFFF; // above those of the prober

    private final Turn turn;
    private final View view;
    private final Seeds seeds;
    private final HyParView views;
    private final List<HyParView.Effect> output = new ArrayList<>();
    private final Map<Address, Long> lost = new LinkedHashMap<>(); // silent neighbours, and since when
    private @Nullable Member sender; // of the present message
    private @Nullable Address probedReserve; // a reserve address that has not answered yet

    Neighbors(Turn turn, View view, Seeds seeds) {
        this.turn = turn;
        this.view = view;
        this.seeds = seeds;
        long period = turn.settings.probeIntervalNanos();
        HyParView.Settings settings = HyParView.Settings.of(SHUFFLE_PERIODS * period, period);
        views = new HyParView(turn.self.member.address(), settings, turn.random);
        seeds.joinBy(this::join);
    }

    /** Addresses to try when a neighbour is lost. */
    List<Address> reserve() {
        return views.passive();
    }

    // ---- inputs ----

    void received(Route from, Message message, Prober prober, Sync sync) {
        switch (message) {
            case Message.Ping ping -> {
                prober.onPing(ping, from, false, sync);
                // Only neighbours send a digest. The sender keeps a link that this node does not have: end it.
                if (ping.digest() != 0 && !from.isStream() && at(from.address()) == null)
                    send(from.address(), new HyParView.Message.Disconnect());
            }
            case Message.Ack ack -> prober.onAck(ack, from, sync);
            case Message.PingRequest request -> prober.onPingRequest(request, from);
            case Message.Nack nack -> prober.onNack(nack, from);
            case Message.MemberRecord(Member member) -> introduced(member, from);
            case Message.Join(Member member, Address to) -> onMessage(member, new HyParView.Message.Join(), from);
            case Message.Overlay(Member member, HyParView.Message word) -> onMessage(member, word, from);
            default -> {} // only for nodes that know every member
        }
        noteSender(from);
    }

    private void noteSender(Route from) {
        if (from.isStream()) return;
        seeds.answered(from.address());
        lost.remove(from.address());
        if (from.address().equals(probedReserve)) probedReserve = null;
        // A node without neighbours tries every sender.
        if (turn.table.live() == 1) handle(new Input.Candidates(List.of(from.address())));
    }

    private void onMessage(Member member, HyParView.Message word, Route from) {
        if (member.name().equals(turn.selfName())) return; // this node itself, or one that needs another name
        introduced(member, from);
        sender = member;
        handle(new Input.Received(member.address(), word));
    }

    /** A neighbour has sent its row. It may have changed, or another process may have its address now. */
    private void introduced(Member member, Route from) {
        Member known = at(member.address());
        if (known == null) return;
        if (known.name().equals(member.name())) view.learnQuietly(member, 0, from);
        else handle(new Input.Unreachable(member.address()));
    }

    private void join(Address by) {
        handle(new Input.JoinBy(by));
    }

    void tick() {
        handle(new Input.Tick());
    }

    /**
     * A neighbour did not answer on any path. It may be on the other side of a partition, so this node keeps trying it
     * for days.
     */
    void lost(Entry neighbor) {
        Address address = neighbor.member.address();
        if (lost.size() >= MAX_LOST) lost.remove(lost.keySet().iterator().next());
        lost.put(address, turn.nowNanos);
        handle(new Input.Unreachable(address));
    }

    /**
     * Now and then probes one reserve address and tries to link to one silent neighbour again. This also reaches nodes
     * that have lost all their neighbours.
     */
    void lookAround() {
        if (turn.random.nextInt(SHUFFLE_PERIODS) != 0) return;
        lost.values().removeIf(since -> turn.nowNanos - since > turn.settings.reapFailedAfterNanos());
        if (!lost.isEmpty()) join(List.copyOf(lost.keySet()).get(turn.random.nextInt(lost.size())));
        if (probedReserve != null) handle(new Input.Unreachable(probedReserve));
        List<Address> reserve = views.passive();
        probedReserve = reserve.isEmpty() ? null : reserve.get(turn.random.nextInt(reserve.size()));
        if (probedReserve != null) turn.send(probedReserve, new Message.Ping(RESERVE_SEQUENCE, 0, 0));
    }

    void leave() {
        for (Address neighbor : views.active()) send(neighbor, new HyParView.Message.Disconnect());
    }

    // ---- effects ----

    private void handle(Input input) {
        views.handle(input, turn.nowNanos, output);
        List<HyParView.Effect> all = List.copyOf(output);
        output.clear();
        for (HyParView.Effect effect : all) {
            switch (effect) {
                case HyParView.Effect.Send(Address to, HyParView.Message message) -> send(to, message);
                case HyParView.Effect.NeighborUp(Address peer) -> up(peer);
                case HyParView.Effect.NeighborDown(Address peer) -> {
                    Member gone = at(peer);
                    if (gone != null) view.drop(gone.name(), "it is no neighbour any more");
                }
                case HyParView.Effect.Isolated() -> seeds.contactAgain();
            }
        }
        turn.timers.set(new Timer.ViewsDue(), views.nextDeadlineNanos());
    }

    private void send(Address to, HyParView.Message message) {
        Member self = turn.self.member;
        turn.send(
                to,
                message instanceof HyParView.Message.Join
                        ? new Message.Join(self, to)
                        : new Message.Overlay(self, message));
    }

    private void up(Address peer) {
        Member member = sender;
        if (member == null || !member.address().equals(peer)) return; // only a message of the peer brings a link up
        Member before = turn.table.member(member.name());
        if (before != null) handle(new Input.Unreachable(before.address())); // the peer has moved
        view.learnQuietly(member.withStatus(Status.ALIVE, member.incarnation()), 0, Route.datagram(peer));
        turn.effects.add(new Membership.Effect.DigestMismatch(peer)); // each may have state that the other lacks
    }

    private @Nullable Member at(Address address) {
        for (int i = 0; i < turn.table.size(); i++)
            if (i != turn.self.row && turn.table.member(i).address().equals(address)) return turn.table.member(i);
        return null;
    }
}
