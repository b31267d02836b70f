package dev.grapevine.state;

import dev.grapevine.core.Address;
import dev.grapevine.protocol.Protocol.Effect;
import dev.grapevine.state.StateMessage.Digests;
import dev.grapevine.state.StateMessage.Encoded;
import dev.grapevine.state.StateMessage.Offer;
import dev.grapevine.state.StateMessage.OriginVersion;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.function.Consumer;

/** Sends the messages of replicated state, and charges them to the bandwidth limits. */
final class Outbox {
    final ByteBudget budget; // everything is charged to it, but only bulk transfers wait for it
    final ByteBudget gossipBudget;
    private final ReplicaContext context;
    private final Consumer<Effect<StateMessage>> effects;
    int datagramBytes;
    Stamp stamp = Stamp.NONE;
    boolean pullsAwaitBudget;
    boolean pullsHadTurn;
    private long sentBytes;

    Outbox(ReplicaContext context, Consumer<Effect<StateMessage>> effects) {
        this.context = context;
        this.effects = effects;
        StateSettings settings = context.settings;
        budget = new ByteBudget(settings.bytesPerSecond(), settings.intervalNanos());
        gossipBudget = new ByteBudget(settings.gossipBytesPerSecond(), settings.intervalNanos());
    }

    /** Sends a message with best effort. */
    void send(Address to, StateMessage message) {
        send(to, message, false);
    }

    /** Sends a message as gossip; {@code isReliable} if it must not be lost or reordered. */
    void send(Address to, StateMessage message, boolean isReliable) {
        Encoded encoded = Encoded.of(message);
        chargeGossip(encoded.bytes().length);
        effects.accept(new Effect.Send<>(to, wrap(encoded), isReliable));
    }

    /** Sends a part of a transfer whose pace the receiver sets. It does not count as gossip. */
    void sendBulk(Address to, StateMessage message, boolean isReliable) {
        Encoded encoded = Encoded.of(message);
        charge(encoded.bytes().length);
        effects.accept(new Effect.Send<>(to, wrap(encoded), isReliable));
    }

    /** Sends a small message to all members. */
    void broadcast(Encoded message) {
        chargeGossip(message.bytes().length);
        effects.accept(new Effect.Broadcast<>(wrap(message)));
    }

    private StateMessage wrap(Encoded message) {
        return stamp.equals(Stamp.NONE) ? message : new StateMessage.Stamped(stamp, message);
    }

    /** Sends the versions of some origins, so that the peer can request what it lacks. */
    void sendDigest(Address to, Collection<Long> origins) {
        send(to, new Digests(0, List.of(), versionsOf(origins)));
    }

    /** Invites a peer to pull these origins. */
    void offer(Address to, Collection<Long> origins, boolean isStream) {
        send(to, new Offer(versionsOf(origins), isStream));
    }

    private List<OriginVersion> versionsOf(Collection<Long> origins) {
        List<OriginVersion> found = new ArrayList<>();
        for (long origin : origins) {
            OriginLog log = context.store.logs.get(origin);
            if (log != null) found.add(OriginVersion.of(log));
        }
        return found;
    }

    void chargeGossip(int bytes) {
        gossipBudget.available(context.nowNanos); // refills it first
        gossipBudget.spend(bytes);
        charge(bytes);
    }

    private void charge(int bytes) {
        budget.available(context.nowNanos);
        budget.spend(bytes);
        sentBytes += bytes;
    }

    long sentBytes() {
        return sentBytes;
    }

    /** Returns whether more than half of the gossip budget is left. */
    boolean hasSpareGossipBytes() {
        return 2 * gossipBudget.available(context.nowNanos) > gossipBudget.capacity();
    }

    /** Returns whether the bandwidth limit leaves room for more than pulls. */
    boolean hasBulkBytes() {
        return !pullsAwaitBudget && budget.available(context.nowNanos) > 0;
    }

    /**
     * Returns whether a reconciliation's entries may be sent now; under a bandwidth limit they take turns with pulls. If
     * not, makes sure that they are looked at again.
     */
    boolean takeBulkTurn() {
        if (budget.available(context.nowNanos) <= 0) {
            scheduleServe(budget.availableAtNanos(1));
            return false;
        }
        boolean hasTurn = !pullsAwaitBudget || pullsHadTurn;
        pullsHadTurn = false;
        return hasTurn;
    }

    /** Makes sure that bulk transfers are looked at again by this time. */
    void scheduleServe(long atNanos) {
        context.schedule(ReplicaContext.Timer.SERVE, atNanos);
    }
}
