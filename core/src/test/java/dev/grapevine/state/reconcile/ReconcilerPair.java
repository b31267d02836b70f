package dev.grapevine.state.reconcile;

import dev.grapevine.core.Address;
import dev.grapevine.state.reconcile.Reconciler.Effect;
import dev.grapevine.wire.Fields;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;

/** Two reconcilers, connected by an ordered link that may lose messages. */
final class ReconcilerPair {
    record Packet(int to, byte[] bytes) {}

    static final long TIMEOUT_NANOS = 2_000_000_000L;

    final List<IdMap> sets;
    final List<Reconciler> nodes = new ArrayList<>();
    final ArrayDeque<Packet> link = new ArrayDeque<>();
    final List<Effect.Ended> results = new ArrayList<>();
    final RandomGenerator random;
    final double loss;
    long nowNanos;
    long bytes;
    long transferred;
    final List<Long> lackedByResponder = new ArrayList<>(); // as reported to the initiator

    ReconcilerPair(IdMap initiator, IdMap responder, double loss, RandomGenerator random) {
        this.sets = List.of(initiator, responder);
        this.random = random;
        this.loss = loss;
        for (IdMap set : sets) nodes.add(new Reconciler(set, TIMEOUT_NANOS, random));
    }

    /** Reads one message, which must fill the array. */
    static ReconcileMessage decode(byte[] bytes) {
        Fields from = Fields.reader(ByteBuffer.wrap(bytes));
        ReconcileMessage message = new ReconcileMessage.Want(0, 0, 0).visitFields(from);
        from.check(!from.hasMore(false));
        return message;
    }

    static Address address(int node) {
        return Address.loopback(1 + node);
    }

    /** Runs one exchange to its end and transfers all entries. */
    Effect.Ended exchange() {
        int before = results.size();
        start();
        while (true) {
            while (!link.isEmpty()) deliver(link.poll());
            if (results.size() > before) return results.get(before);
            nowNanos = Math.max(nowNanos, nodes.get(0).nextDeadlineNanos());

            perform(nodes.get(0).tick(nowNanos));
        }
    }

    void start() {

        perform(nodes.get(0).start(address(1), nowNanos));
    }

    void deliver(Packet packet) {

        ReconcileMessage message = decode(packet.bytes());
        perform(nodes.get(packet.to()).onMessage(address(1 - packet.to()), message, nowNanos));
    }

    private void perform(List<Effect> effects) {
        for (Effect effect : effects) {
            switch (effect) {
                case Effect.Send(Address to, ReconcileMessage message) -> {
                    int size = message.sizeBytes();
                    ByteBuffer buffer = ByteBuffer.allocate(size);
                    message.encode(buffer);
                    if (buffer.hasRemaining())
                        throw new AssertionError(
                                size + " bytes announced, " + buffer.remaining() + " left: " + message);
                    bytes += size;
                    if (random.nextDouble() >= loss) link.add(new Packet(to.port() - 1, buffer.array()));
                }
                case Effect.Started started -> {}
                case Effect.Ended ended -> {
                    results.add(ended);
                    long[] localIds = sets.get(0).toArray();
                    boolean sendsIdList = ended.method() == Reconciler.Method.FEW;
                    long[] remoteOnly = sendsIdList ? sets.get(1).localOnly(localIds) : ended.remoteOnly();
                    long[] localOnly = sendsIdList ? sets.get(1).remoteOnly(localIds) : ended.localOnly();
                    // Counts the bytes of the follow-up: with FEW, this node's id list and the ids that the peer lacks;
                    // otherwise the ids to request.
                    int idsSent = sendsIdList ? localIds.length + localOnly.length : remoteOnly.length;
                    bytes += 2 + (long) CodedSymbols.ID_BYTES * idsSent;
                    transfer(address(0), remoteOnly);
                    transfer(ended.peer(), localOnly);
                    for (long id : localOnly) lackedByResponder.add(id);
                }
            }
        }
    }

    private void transfer(Address to, long[] ids) {
        transferred += ids.length;
        IdMap from = sets.get(2 - to.port());
        for (long id : ids)
            if (from.get(id) != IdMap.NONE) sets.get(to.port() - 1).put(id, 0);
    }
}
