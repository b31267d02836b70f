package dev.grapevine.state;

import dev.grapevine.core.Address;
import dev.grapevine.state.StateMessage.Transfer;
import dev.grapevine.transfer.Content;
import dev.grapevine.transfer.ContentId;
import dev.grapevine.transfer.ContentTransfer;
import dev.grapevine.transfer.TransferMessage;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Fetches and serves the bytes of large values. Deltas have priority in the byte budget; large values get the rest. */
final class LargeValueFetcher implements ContentTransfer.Owner {
    private static final int LOST_AFTER_INTERVALS =
            100; // gossip intervals without a chunk from any peer before a value may be declared lost

    private final StateReplica replica;
    private final ContentTransfer transfers;
    private final Map<ContentId, Missing> missing = new LinkedHashMap<>();

    /** A missing value. {@code peersWithout} have reported since {@code sinceNanos} that they do not have it. */
    private record Missing(long sinceNanos, Set<Address> peersWithout) {
        Missing(long nowNanos) {
            this(nowNanos, new HashSet<>());
        }
    }

    LargeValueFetcher(StateReplica replica) {
        this.replica = replica;
        StateSettings settings = replica.settings;
        long chunkNanos = (long) (ContentId.CHUNK_BYTES * 1e9 / settings.bytesPerSecond());
        transfers = new ContentTransfer(this, ContentId.MAX_BYTES, 5 * settings.intervalNanos() + 4 * chunkNanos);
    }

    @Override
    public @Nullable Content content(ContentId id) {
        Value value = replica.store.largeValues.get(id);
        return value == null ? null : value.content();
    }

    @Override
    public long rttNanos(Address peer) {
        return 0; // all peers are equally good
    }

    long nextDeadlineNanos() {
        return transfers.nextDeadlineNanos();
    }

    // ---- fetching ----

    /** Fetches the values that became missing with the last message. */
    void fetch(Address from) {
        for (ContentId id : replica.store.largeValues.pollNewlyMissing()) fetch(id, from);
    }

    private void fetch(ContentId id, @Nullable Address from) {
        missing.computeIfAbsent(id, key -> new Missing(replica.nowNanos));
        if (from != null) transfers.fetch(id, from, replica.nowNanos);
        scheduleSearch();
    }

    private void scheduleSearch() {
        replica.setIfUnset(StateReplica.Timer.SEARCH, replica.nowNanos + replica.settings.intervalNanos());
    }

    /** Adds another holder for each missing value, cancels unneeded transfers, and deletes lost values. */
    void search() {
        Set<ContentId> needed = new HashSet<>(replica.store.largeValues.missing());
        for (ContentId id : List.copyOf(missing.keySet())) {
            Missing value = missing.get(id);
            if (value != null && needed.contains(id) && isLost(id, value)) deleteLost(id);
            else if (needed.contains(id)) continue;
            missing.remove(id);
            transfers.cancel(id, replica.nowNanos);
        }
        for (ContentId id : replica.store.largeValues.missing()) fetch(id, replica.randomPeer());
        if (!missing.isEmpty()) scheduleSearch();
    }

    // Returns whether a value is lost. Never true while a member is unreachable, because it may have the bytes.
    private boolean isLost(ContentId id, Missing value) {
        if (replica.nowNanos - value.sinceNanos < LOST_AFTER_INTERVALS * replica.settings.intervalNanos()) return false;
        if (!replica.members.allLive()) return false;
        if (!value.peersWithout.containsAll(replica.members.livePeers())) return false;
        for (StateKey key : keysWaitingFor(id))
            for (Sibling sibling : replica.store.getMerged(key).siblings())
                if (id.equals(sibling.value().id()) && !replica.members.hasEnded(sibling.origin())) return false;
        return true;
    }

    private List<StateKey> keysWaitingFor(ContentId id) {
        List<StateKey> keys = new ArrayList<>();
        replica.store.pending.forEach((key, entry) -> {
            if (entry.siblings().stream()
                    .anyMatch(sibling -> id.equals(sibling.value().id()))) keys.add(key);
        });
        return keys;
    }

    /** Deletes a lost value from the shared entries. Node state expires with its owner instead. */
    private void deleteLost(ContentId id) {
        for (StateKey key : keysWaitingFor(id)) {
            if (!key.isShared()) continue;
            long version = replica.store.deleteLost(replica.sharedOrigin, key);
            replica.publish(new StateEvent.ValueLost(new LocalWrite(key, replica.sharedOrigin, version)));
            replica.onLocalWrite(replica.sharedOrigin);
        }
    }

    // ---- messages ----

    void onMessage(Address from, TransferMessage message) {
        Missing value = missing.get(message.id());
        if (value != null && message instanceof TransferMessage.Request) {
            send(from, new TransferMessage.Absent(message.id())); // prevents circular waits among nodes that lack it
            return;
        }
        if (value != null && message instanceof TransferMessage.Absent) value.peersWithout.add(from);
        if (value != null && message instanceof TransferMessage.Chunk)
            missing.put(message.id(), new Missing(replica.nowNanos));
        transfers.onMessage(from, message, replica.nowNanos);
    }

    boolean hasUploads() {
        return transfers.hasUploads();
    }

    /** Handles transfer timeouts and uploads chunks within the budget. */
    void serve() {
        if (transfers.nextDeadlineNanos() <= replica.nowNanos) transfers.tick(replica.nowNanos);
        perform();
        long available = replica.budget.available(replica.nowNanos);
        if (transfers.hasUploads() && available > 0 && !replica.deltas.hasPending())
            transfers.serve(available, replica.nowNanos);
        perform();
        if (transfers.hasUploads() && replica.budget.available(replica.nowNanos) <= 0) replica.scheduleServe();
    }

    private void perform() {
        for (ContentTransfer.Effect effect; (effect = transfers.poll()) != null; ) {
            switch (effect) {
                case ContentTransfer.Effect.Send(Address to, TransferMessage message) -> send(to, message);
                case ContentTransfer.Effect.Arrived(Content content, Address from) -> {
                    missing.remove(content.id());
                    replica.store.onValueArrived(content.id(), Value.of(content));
                    replica.onRemoteUpdate();
                }
                case ContentTransfer.Effect.Stalled stalled -> {} // the next search adds another holder
            }
        }
    }

    private void send(Address to, TransferMessage message) {
        replica.send(to, new Transfer(message), message instanceof TransferMessage.Chunk);
    }
}
