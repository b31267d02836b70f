package dev.grapevine.state;

import dev.grapevine.core.Address;
import dev.grapevine.state.StateMessage.Transfer;
import dev.grapevine.transfer.Content;
import dev.grapevine.transfer.ContentId;
import dev.grapevine.transfer.TransferMessage;
import dev.grapevine.transfer.Transfers;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Fetches the missing bytes of large values, and sends those that peers request. Updates come first in the byte budget;
 * large values get the rest.
 */
final class LargeValues implements Transfers.Owner {
    private static final int LOST_PERIODS = 100; // without a byte from any peer, before a value may be given up

    private final StateReplica replica;
    private final Transfers transfers;
    private final Map<ContentId, Missing> missing = new LinkedHashMap<>();

    /** @param without the peers that reported since then that they lack the value */
    private record Missing(long sinceNanos, Set<Address> without) {
        Missing(long nowNanos) {
            this(nowNanos, new HashSet<>());
        }
    }

    LargeValues(StateReplica replica) {
        this.replica = replica;
        StateSettings settings = replica.settings;
        long chunkNanos = (long) (ContentId.CHUNK_BYTES * 1e9 / settings.bytesPerSecond());
        transfers = new Transfers(this, ContentId.MAX_BYTES, 5 * settings.intervalNanos() + 4 * chunkNanos);
    }

    @Override
    public @Nullable Content held(ContentId id) {
        Value value = replica.store.contents.get(id);
        return value == null ? null : value.content();
    }

    @Override
    public long distanceNanos(Address peer) {
        return 0; // all peers are equally good
    }

    long nextDeadlineNanos() {
        return transfers.nextDeadlineNanos();
    }

    // ---- fetching ----

    /** Fetches the values that became missing with the last message. */
    void fetch(Address from) {
        for (ContentId id : replica.store.contents.newlyMissing()) fetch(id, from);
    }

    private void fetch(ContentId id, @Nullable Address from) {
        missing.computeIfAbsent(id, none -> new Missing(replica.nowNanos));
        if (from != null) transfers.fetch(id, from, replica.nowNanos);
        searchSoon();
    }

    private void searchSoon() {
        replica.setIfUnset(StateReplica.Timer.SEARCH, replica.nowNanos + replica.settings.intervalNanos());
    }

    /** Names a further peer for each missing value, ends transfers that no entry needs, and gives up lost values. */
    void search() {
        Set<ContentId> needed = new HashSet<>(replica.store.contents.missing());
        for (ContentId id : List.copyOf(missing.keySet())) {
            Missing since = missing.get(id);
            if (since != null && needed.contains(id) && isLost(id, since)) giveUp(id);
            else if (needed.contains(id)) continue;
            missing.remove(id);
            transfers.cancel(id, replica.nowNanos);
        }
        for (ContentId id : replica.store.contents.missing()) fetch(id, replica.randomPeer());
        if (!missing.isEmpty()) searchSoon();
    }

    // Never while a member is unreachable: it may have the bytes on the other side of a partition.
    private boolean isLost(ContentId id, Missing value) {
        if (replica.nowNanos - value.sinceNanos < LOST_PERIODS * replica.settings.intervalNanos()) return false;
        if (!replica.members.isComplete()) return false;
        if (!value.without.containsAll(replica.members.others())) return false;
        for (StateKey key : waitingFor(id))
            for (Sibling each : replica.store.known(key).siblings())
                if (id.equals(each.value().id()) && !replica.members.isOver(each.origin())) return false;
        return true;
    }

    private List<StateKey> waitingFor(ContentId id) {
        List<StateKey> keys = new ArrayList<>();
        replica.store.pending.forEach((key, entry) -> {
            if (entry.siblings().stream()
                    .anyMatch(each -> id.equals(each.value().id()))) keys.add(key);
        });
        return keys;
    }

    /** Removes the values of shared entries whose bytes no node has. Facts disappear with their owner. */
    private void giveUp(ContentId id) {
        for (StateKey key : waitingFor(id)) {
            if (!key.isShared()) continue;
            long version = replica.store.giveUp(replica.shared, key);
            replica.publish(new StateEvent.ValueLost(new LocalWrite(key, replica.shared, version)));
            replica.wrote(replica.shared);
        }
    }

    // ---- messages ----

    void received(Address from, TransferMessage message) {
        Missing value = missing.get(message.id());
        if (value != null && message instanceof TransferMessage.Ask) {
            send(from, new TransferMessage.Absent(message.id())); // nodes that lack it must not wait for each other
            return;
        }
        if (value != null && message instanceof TransferMessage.Absent) value.without.add(from);
        if (value != null && message instanceof TransferMessage.Chunk)
            missing.put(message.id(), new Missing(replica.nowNanos));
        transfers.received(from, message, replica.nowNanos);
    }

    boolean isOwing() {
        return transfers.isOwing();
    }

    /** Does what is due and what the budget allows. */
    void serve() {
        if (transfers.nextDeadlineNanos() <= replica.nowNanos) transfers.tick(replica.nowNanos);
        perform();
        long left = replica.budget.left(replica.nowNanos);
        if (transfers.isOwing() && left > 0 && !replica.deltas.isOwing()) transfers.serve(left, replica.nowNanos);
        perform();
        if (transfers.isOwing() && replica.budget.left(replica.nowNanos) <= 0) replica.serveSoon();
    }

    private void perform() {
        for (Transfers.Effect effect; (effect = transfers.poll()) != null; ) {
            switch (effect) {
                case Transfers.Effect.Send(Address to, TransferMessage message) -> send(to, message);
                case Transfers.Effect.Arrived(Content content, Address from) -> {
                    missing.remove(content.id());
                    replica.store.arrived(content.id(), Value.of(content));
                    replica.advanced();
                }
                case Transfers.Effect.Stuck stuck -> {} // the next search names another peer
            }
        }
    }

    private void send(Address to, TransferMessage message) {
        replica.send(to, new Transfer(message), message instanceof TransferMessage.Chunk);
    }
}
