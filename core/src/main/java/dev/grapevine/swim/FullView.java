package dev.grapevine.swim;

import dev.grapevine.core.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Observation;
import dev.grapevine.membership.Status;
import dev.grapevine.swim.Message.Update;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Keeps every member in the table. Updates are gossiped, and failures go through SWIM's suspicion mechanism. */
record FullView(
        MembershipContext context,
        MemberUpdates memberUpdates,
        SuspicionTracker suspicions,
        Prober prober,
        AntiEntropy antiEntropy,
        MemberAnnouncer announcer,
        JoinHandler joinHandler)
        implements ViewStrategy {
    // At a fanout of 3, about the retransmit limit of a small cluster. The receivers gossip it on.
    private static final int LEAVE_ROUNDS = 3;

    @Override
    public void onMessage(ReturnAddress from, Message message, boolean leaving) {
        switch (message) {
            case Message.Ping ping -> prober.onPing(ping, from, leaving, antiEntropy);
            case Message.Ack ack -> {
                announcer.onAck(ack.sequence());
                prober.onAck(ack, from, antiEntropy);
            }
            case Message.PingRequest request -> prober.onPingRequest(request, from);
            case Message.Nack nack -> prober.onNack(nack, from);
            case Message.ConfirmRequest request -> prober.onConfirmRequest(request, from);
            case Message.Join join -> {
                if (!leaving) joinHandler.onJoin(join, from);
            }
            case Message.Announce announce -> {
                if (!leaving) announcer.onAnnounce(announce, from);
                else for (Member member : announce.members()) memberUpdates.self.declineAdmission(member, from);
            }
            case Message.SyncRequest request -> antiEntropy.onRequest(request, from);
            case Message.SyncSummary summary -> antiEntropy.onSummary(summary, from);
            case Message.SyncPull pull -> antiEntropy.onPull(pull, from);
            case Message.MemberRecord record -> antiEntropy.onMemberRecord(record, from);
            case Message.NameConflict conflict ->
                memberUpdates.self.onNameConflict(conflict.other(), conflict.ageMillis(), from);
            case Message.ObservedAddress(Address address) -> memberUpdates.self.onObservedAddress(address, from);
            case Message.Overlay overlay -> {} // only for partial views
            case Update.Alive alive -> onAlive(alive, from);
            case Update.Suspect suspect -> suspicions.onSuspect(suspect, from);
            case Update.Failed failed -> suspicions.onFailed(failed, from);
            case Update.Left left -> memberUpdates.onLeft(left, null, from);
        }
    }

    private void onAlive(Update.Alive alive, ReturnAddress from) {
        Member existing = context.table.member(alive.name());
        boolean failed = existing != null && existing.status() == Status.FAILED;
        boolean isNew = existing == null && antiEntropy.isBehind()
                ? memberUpdates.applyAliveQuietly(alive.member(), alive.hops(), from)
                : memberUpdates.applyAlive(alive.member(), alive.hops(), from);
        if (alive.hops() == 0) joinHandler.sendObservedAddress(alive.member(), from);
        boolean fromMemberItself =
                alive.hops() == 0 && from.address().equals(alive.member().address());
        if (!isNew || !failed || !fromMemberItself) return;
        // A failed member is back. If a partition healed, its whole side returns with it. In a large cluster many nodes
        // learn this at once, so only nodes whose own probe the member acked follow up.
        MemberState state = context.table.state(alive.name());
        if (state != null && state.ackedNanos == context.nowNanos) joinHandler.onReturned(alive.member());
    }

    @Override
    public void tick() {}

    @Override
    public @Nullable MemberState nextToProbe() {
        return memberUpdates.nextToProbe(antiEntropy.isCatchingUp());
    }

    @Override
    public void onProbeInterval() {
        memberUpdates.departures.onProbeInterval();
        context.tombstones.expire();
    }

    @Override
    public void onProbeFailed(MemberState member, List<Observation> observations) {
        suspicions.onProbeFailed(member, observations);
    }

    @Override
    public void disseminate(Update update) {
        context.enqueue(update);
    }

    @Override
    public void join(Address contact, int receiver) {
        context.send(contact, new Message.Join(context.self.member, contact, receiver));
    }

    @Override
    public int beginLeave() {
        return LEAVE_ROUNDS;
    }

    @Override
    public List<Address> passiveView() {
        return List.of();
    }
}
