package dev.grapevine.swim;

import dev.grapevine.core.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Observation;
import dev.grapevine.membership.Status;
import dev.grapevine.protocol.MemberHashes;
import dev.grapevine.swim.HyParView.Input;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Keeps only a few neighbors in the member table, which scales to clusters of any size. {@link HyParView} chooses them
 * and keeps replacements in its passive view. Neighbors are probed like members, but an unresponsive one is replaced
 * without a suspicion, because nodes need not agree on its status.
 */
final class PartialView implements ViewStrategy {
    // A choice: less keeps the passive view fresher, for more idle traffic.
    private static final int SHUFFLE_INTERVALS = 10;
    private static final int MAX_LOST_NEIGHBORS = 16;
    private static final int PASSIVE_PROBE_SEQUENCE = 0xFFFF; // above those of the prober

    private record LostNeighbor(Member member, long sinceNanos) {}

    private final MembershipContext context;
    private final MemberUpdates memberUpdates;
    private final SeedList seeds;
    private final Prober prober;
    private final AntiEntropy antiEntropy;
    private final HyParView overlay;
    private final Map<Address, LostNeighbor> lostNeighbors = new LinkedHashMap<>();
    private int joinReceiver; // of the join being sent
    private @Nullable Member sender; // of the current message
    private @Nullable Address probedPassive; // a passive peer that has not acked yet

    PartialView(
            MembershipContext context,
            MemberUpdates memberUpdates,
            SeedList seeds,
            Prober prober,
            AntiEntropy antiEntropy) {
        this.context = context;
        this.memberUpdates = memberUpdates;
        this.seeds = seeds;
        this.prober = prober;
        this.antiEntropy = antiEntropy;
        long period = context.settings.probeIntervalNanos();
        HyParView.Settings settings = HyParView.Settings.of(SHUFFLE_INTERVALS * period, period);
        overlay = new HyParView(context.self.member.address(), settings, context.random);
    }

    @Override
    public List<Address> passiveView() {
        return overlay.passive();
    }

    // ---- inputs ----

    @Override
    public void onMessage(ReturnAddress from, Message message, boolean leaving) {
        if (leaving) return;
        switch (message) {
            case Message.Ping ping -> {
                prober.onPing(ping, from, false, antiEntropy);
                // Only neighbors send a digest, so the sender has a one-sided link. Disconnect it.
                if (ping.digest() != 0 && !from.isStream() && neighborAt(from.sender()) == null)
                    send(from.address(), new HyParView.Message.Disconnect());
            }
            case Message.Ack ack -> prober.onAck(ack, from, antiEntropy);
            case Message.PingRequest request -> prober.onPingRequest(request, from);
            case Message.Nack nack -> prober.onNack(nack, from);
            case Message.MemberRecord record -> onMemberRecord(record.member(), from);
            case Message.Join(Member member, Address to, int receiver) ->
                onOverlayMessage(member, new HyParView.Message.Join(), from);
            case Message.Overlay(Member member, HyParView.Message overlayMessage) ->
                onOverlayMessage(member, overlayMessage, from);
            default -> {} // only for full views
        }
        if (!from.isStream()) noteSender(senderOf(message, from), from.address());
    }

    /** Returns the sender's advertised address, by which the views know it. A NAT may give its packets another source. */
    private Address senderOf(Message message, ReturnAddress from) {
        return switch (message) {
            case Message.Join join -> join.self().address();
            case Message.Overlay wrapped -> wrapped.self().address();
            case Message.Ack ack
            when ack.sequence() == PASSIVE_PROBE_SEQUENCE
                    && probedPassive instanceof Address probed
                    && probed.withPort(from.address().port()).equals(from.address()) -> probed;
            default -> from.sender();
        };
    }

    private void noteSender(Address peer, Address source) {
        seeds.onPacketFrom(source); // a seed need not be listed by its advertised address
        seeds.onPacketFrom(peer);
        lostNeighbors.remove(peer);
        if (peer.equals(probedPassive)) probedPassive = null;
        // A node without neighbors treats every sender as a candidate.
        if (context.table.live() == 1) handle(new Input.Candidates(List.of(peer)));
    }

    private void onOverlayMessage(Member member, HyParView.Message overlayMessage, ReturnAddress from) {
        if (member.name().equals(context.selfName())) return; // this node itself, or a name conflict
        onMemberRecord(member, from);
        sender = member;
        handle(new Input.Received(member.address(), overlayMessage));
    }

    /** Handles a neighbor's own record. It may have changed, or another process may now have its address. */
    private void onMemberRecord(Member member, ReturnAddress from) {
        Member neighbor = neighborAt(member.address());
        if (neighbor == null) return;
        if (neighbor.name().equals(member.name())) memberUpdates.applyAliveQuietly(member, 0, from);
        else handle(new Input.Unreachable(member.address()));
    }

    @Override
    public void join(Address contact, int receiver) {
        joinReceiver = receiver;
        handle(new Input.JoinBy(contact));
    }

    @Override
    public @Nullable MemberState nextToProbe() {
        return memberUpdates.nextOnRing(); // neighbors have no member list in common, so there is no shared order
    }

    /** Sends changes of this node's own record to its neighbors. No other update needs to spread. */
    @Override
    public void disseminate(Message.Update update) {
        if (update instanceof Message.Update.Alive(Member member, int hops) && member.equals(context.self.member))
            for (Member neighbor : context.liveMembersExcept(context.selfName()))
                context.send(neighbor.address(), new Message.MemberRecord(member));
    }

    @Override
    public void tick() {
        handle(new Input.Tick());
    }

    /**
     * Replaces a neighbor that failed a probe. It may be on the other side of a partition, so it is retried for days.
     */
    @Override
    public void onProbeFailed(MemberState neighbor, List<Observation> observations) {
        Address address = neighbor.member.address();
        if (lostNeighbors.size() >= MAX_LOST_NEIGHBORS)
            lostNeighbors.remove(lostNeighbors.keySet().iterator().next());
        lostNeighbors.put(address, new LostNeighbor(neighbor.member, context.nowNanos));
        handle(new Input.Unreachable(address));
    }

    /**
     * Occasionally probes one passive peer and tries to reconnect to one lost neighbor. This also reaches nodes that
     * have lost all their neighbors.
     */
    @Override
    public void onProbeInterval() {
        if (context.random.nextInt(SHUFFLE_INTERVALS) != 0) return;
        lostNeighbors
                .values()
                .removeIf(lost -> context.nowNanos - lost.sinceNanos > context.settings.reapFailedAfterNanos());
        if (!lostNeighbors.isEmpty()) {
            Member lost = List.copyOf(lostNeighbors.values()).get(context.random.nextInt(lostNeighbors.size())).member;
            join(lost.address(), MemberHashes.nameTag(lost));
        }
        if (probedPassive != null) handle(new Input.Unreachable(probedPassive));
        List<Address> passive = overlay.passive();
        probedPassive = passive.isEmpty() ? null : passive.get(context.random.nextInt(passive.size()));
        if (probedPassive != null) context.send(probedPassive, new Message.Ping(PASSIVE_PROBE_SEQUENCE, 0, 0));
    }

    @Override
    public int beginLeave() {
        for (Address neighbor : overlay.active()) send(neighbor, new HyParView.Message.Disconnect());
        return 0;
    }

    // ---- effects ----

    private void handle(Input input) {
        List<HyParView.Effect> effects = new ArrayList<>();
        overlay.setSelf(context.self.member.address()); // it may have changed
        overlay.handle(input, context.nowNanos, effects);
        for (HyParView.Effect effect : effects) {
            switch (effect) {
                case HyParView.Effect.Send(Address to, HyParView.Message message) -> send(to, message);
                case HyParView.Effect.NeighborUp(Address peer) -> onNeighborUp(peer);
                case HyParView.Effect.NeighborDown(Address peer) -> {
                    Member removed = neighborAt(peer);
                    if (removed != null) memberUpdates.drop(removed.name(), "no longer a neighbor");
                }
                case HyParView.Effect.Isolated() -> seeds.retryAll();
            }
        }
        context.timers.set(new Timer.OverlayDue(), overlay.nextDeadlineNanos());
    }

    private void send(Address to, HyParView.Message message) {
        Member self = context.self.member;
        context.send(
                to,
                message instanceof HyParView.Message.Join
                        ? new Message.Join(self, to, joinReceiver)
                        : new Message.Overlay(self, message));
    }

    private void onNeighborUp(Address peer) {
        Member member = sender;
        if (member == null || !member.address().equals(peer)) return; // only a message of the peer brings a link up
        Member before = context.table.member(member.name());
        if (before != null) handle(new Input.Unreachable(before.address())); // the peer has moved
        memberUpdates.applyAliveQuietly(
                member.withStatus(Status.ALIVE, member.incarnation()), 0, ReturnAddress.datagram(peer));
        context.effects.add(new Membership.Effect.DigestMismatch(peer)); // each may have state that the other lacks
    }

    private @Nullable Member neighborAt(Address address) {
        for (int i = 0; i < context.table.size(); i++)
            if (i != context.self.row && context.table.member(i).address().equals(address))
                return context.table.member(i);
        return null;
    }
}
