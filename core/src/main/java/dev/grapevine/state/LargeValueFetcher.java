package dev.grapevine.state;

import dev.grapevine.core.Address;
import dev.grapevine.state.StateMessage.Locate;
import dev.grapevine.state.StateMessage.Located;
import dev.grapevine.state.StateMessage.Transfer;
import dev.grapevine.transfer.Content;
import dev.grapevine.transfer.ContentId;
import dev.grapevine.transfer.ContentTransfer;
import dev.grapevine.transfer.TransferMessage;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Fetches and serves the bytes of large values.
 *
 * <p>When a download stalls, this node asks all live members for the value. If none has it, the value is lost (see
 * {@link LostValues}). The replies carry what those members show instead, so that a newcomer shows the same.
 */
final class LargeValueFetcher implements ContentTransfer.Owner {
    private static final int STALLED_INTERVALS = 10; // gossip intervals without a chunk before all members are asked
    private static final int SILENT_INTERVALS = 15; // until a member that does not reply counts as unreachable
    private static final int RETRY_INTERVALS = 25; // between questions about a lost value to a random member
    private static final int MAX_QUESTIONS = 128; // per interval
    private static final int MAX_PREVIOUS_ENTRIES = 1024; // per reply

    private final StateReplica replica;
    private final StateStore store;
    private final ContentTransfer transfers;
    private final ChunkRequests requests;
    private final Map<ContentId, Address> unstarted = new LinkedHashMap<>(); // too many at once; with a likely holder
    private final Map<ContentId, Missing> missing = new LinkedHashMap<>();
    private final Map<StateKey, Entry> previous = new TreeMap<>(); // what peers show for pending keys
    private final Map<Address, Long> silentSinceNanos = new HashMap<>(); // of peers that were asked; never iterated
    private long nextSearchNanos = Long.MAX_VALUE;
    private long nextRetryNanos;
    private int questionsLeft;

    /** The search for one value since its last sign of progress. */
    private static final class Missing {
        final long sinceNanos;
        final Set<Address> peersWithout = new HashSet<>(); // never iterated
        boolean isStalled; // some holder has failed
        boolean isUnavailable; // every reachable member lacks it

        Missing(long nowNanos) {
            sinceNanos = nowNanos;
        }
    }

    LargeValueFetcher(StateReplica replica) {
        this.replica = replica;
        store = replica.store;
        StateSettings settings = replica.settings;
        long chunkNanos = settings.transferNanos(ContentId.CHUNK_BYTES);
        long timeoutNanos = 5 * settings.intervalNanos() + 4 * chunkNanos;
        transfers = new ContentTransfer(this, ContentId.MAX_BYTES, timeoutNanos);
        requests = new ChunkRequests(replica, timeoutNanos);
    }

    @Override
    public @Nullable Content content(ContentId id) {
        Value value = value(id);
        return value == null ? null : value.content();
    }

    /** Returns a current value, or a previous one that is still visible; null if this node lacks the bytes. */
    private @Nullable Value value(ContentId id) {
        if (store.largeValues.ids().contains(id)) return store.largeValues.get(id);
        for (StateKey key : store.pending.keySet()) {
            Value value = store.visible.get(key).value(id);
            if (value != null) return value;
        }
        return null;
    }

    @Override
    public long rttNanos(Address peer) {
        return 0; // all peers are equally good
    }

    @Override
    public boolean isDelivering(Address holder) {
        return requests.isDelivering(holder);
    }

    long nextDeadlineNanos() {
        return Math.min(transfers.nextDeadlineNanos(), requests.nextDeadlineNanos());
    }

    // ---- fetching ----

    /** Fetches the values that became missing with the last message. */
    void fetch(Address from) {
        if (!silentSinceNanos.isEmpty()) silentSinceNanos.remove(from);
        for (ContentId id : store.largeValues.pollNewlyMissing()) {
            missing.computeIfAbsent(id, key -> new Missing(replica.nowNanos));
            unstarted.put(id, from);
            scheduleSearch(1);
        }
    }

    private void startDownloads() {
        for (Iterator<Map.Entry<ContentId, Address>> iterator =
                        unstarted.entrySet().iterator();
                iterator.hasNext();
                iterator.remove()) {
            Map.Entry<ContentId, Address> next = iterator.next();
            if (missing.containsKey(next.getKey())
                    && !transfers.fetch(next.getKey(), next.getValue(), replica.nowNanos)) return;
        }
    }

    /** Looks for missing values on members that have joined, restarted or returned. */
    void onArrivals(List<Address> arrivals) {
        arrivals.forEach(requests::reset);
        if (store.pending.isEmpty()) return;
        Set<Address> unchanged = new HashSet<>(replica.members.livePeers());
        arrivals.forEach(unchanged::remove);
        for (Missing value : missing.values()) value.peersWithout.retainAll(unchanged);
        silentSinceNanos.keySet().retainAll(unchanged);
        scheduleSearch(1);
    }

    void onSendFailed(Address peer) {
        requests.reset(peer);
    }

    void scheduleSearch(int intervals) {
        nextSearchNanos = Math.min(nextSearchNanos, replica.nowNanos + intervals * replica.settings.intervalNanos());
        replica.timers.set(StateReplica.Timer.SEARCH, nextSearchNanos);
    }

    private boolean hasPassed(int intervals, long sinceNanos) {
        return replica.nowNanos - sinceNanos >= intervals * replica.settings.intervalNanos();
    }

    /** Adds another holder for each missing value, cancels unneeded transfers, and detects lost values. */
    void search() {
        nextSearchNanos = Long.MAX_VALUE;
        questionsLeft = MAX_QUESTIONS;
        previous.keySet().removeIf(key -> !store.lostValues.needsPrevious(key));
        Set<ContentId> needed = new LinkedHashSet<>(store.largeValues.missing());
        previous.forEach((key, entry) -> {
            if (isUnavailable(store.getMerged(key))) needed.addAll(entry.missingValues());
        });
        for (ContentId id : List.copyOf(missing.keySet())) {
            if (needed.contains(id)) continue;
            missing.remove(id);
            transfers.cancel(id, replica.nowNanos);
            requests.cancel(id);
        }
        Address retry = replica.nowNanos >= nextRetryNanos && store.largeValues.hasLost() ? replica.randomPeer() : null;
        if (retry != null) {
            nextRetryNanos = replica.nowNanos + RETRY_INTERVALS * replica.settings.intervalNanos();
            silentSinceNanos.remove(retry);
        }
        boolean isBusy = false;
        for (ContentId id : needed) {
            Missing value = missing.computeIfAbsent(id, key -> new Missing(replica.nowNanos));
            if (value.isUnavailable && retry != null) value.peersWithout.remove(retry);
            isBusy |= search(id, value);
        }
        for (ContentId id : needed) isBusy |= declareIfLost(id);
        adoptPrevious();
        if (missing.isEmpty()) silentSinceNanos.clear();
        else scheduleSearch(isBusy ? 1 : RETRY_INTERVALS);
    }

    /** Returns whether the search goes on. */
    private boolean search(ContentId id, Missing value) {
        if (unstarted.containsKey(id)) return true;
        if (!value.isUnavailable) {
            Address peer = replica.randomPeer();
            if (peer == null) value.isStalled = true;
            else transfers.fetch(id, peer, replica.nowNanos);
            if (!value.isStalled || !hasPassed(STALLED_INTERVALS, value.sinceNanos)) return true;
        }
        boolean hasOpenQuestions = false;
        for (Address peer : replica.members.livePeers()) {
            Long sinceNanos = silentSinceNanos.get(peer);
            // On a slow link, the reply waits behind chunks.
            boolean isSilent = sinceNanos != null && hasPassed(SILENT_INTERVALS, sinceNanos) && !isDelivering(peer);
            if (value.peersWithout.contains(peer) || isSilent) continue;
            hasOpenQuestions = true;
            if (questionsLeft-- <= 0) break;
            silentSinceNanos.putIfAbsent(peer, replica.nowNanos);
            replica.send(peer, new Locate(id));
        }
        if (hasOpenQuestions || value.isUnavailable) return hasOpenQuestions;
        value.isUnavailable = true;
        transfers.suspend(id, replica.nowNanos); // a holder on a very slow link may seem to fail again and again
        requests.cancel(id);
        return true;
    }

    private boolean isUnavailable(ContentId id) {
        Missing value = missing.get(id);
        return value != null && value.isUnavailable;
    }

    private boolean isUnavailable(Entry entry) {
        return entry.missingValues().stream().allMatch(this::isUnavailable);
    }

    /**
     * Declares an unavailable value lost, once the previous values are here: a newcomer may then become ready.
     *
     * @return whether it still waits for those
     */
    private boolean declareIfLost(ContentId id) {
        if (!isUnavailable(id) || store.largeValues.isLost(id)) return false;
        List<StateKey> keys = store.largeValues.keysWaitingFor(id);
        for (StateKey key : keys) if (!isUnavailable(previous.getOrDefault(key, Entry.ABSENT))) return true;
        if (keys.isEmpty()) return false;
        store.lostValues.onLost(id);
        adoptPrevious();
        for (StateKey key : keys) replica.publish(new StateEvent.ValueLost(key, id.sizeBytes()));
        replica.onRemoteUpdate();
        return false;
    }

    private void adoptPrevious() {
        previous.entrySet().removeIf(item -> {
            if (!item.getValue().isComplete() || !store.lostValues.hasGivenWay(item.getKey())) return false;
            store.lostValues.adoptPrevious(item.getKey(), item.getValue());
            return true;
        });
    }

    // ---- messages ----

    void onMessage(Address from, Locate locate) {
        List<KeyedEntry> shown = new ArrayList<>();
        for (StateKey key : store.largeValues.keysWaitingFor(locate.id())) {
            Entry entry = store.visible.get(key);
            if (key.isShared() && !entry.equals(Entry.ABSENT) && shown.size() < MAX_PREVIOUS_ENTRIES)
                shown.add(new KeyedEntry(key, entry));
        }
        replica.send(from, new Located(locate.id(), value(locate.id()) != null, shown));
    }

    void onMessage(Address from, Located located) {
        Missing value = missing.get(located.id());
        if (value == null) return;
        if (located.isPresent()) {
            missing.put(located.id(), new Missing(replica.nowNanos));
            transfers.fetch(located.id(), from, replica.nowNanos);
            scheduleSearch(1);
            return;
        }
        if (value.peersWithout.size() < 2 * replica.members.all().size()) value.peersWithout.add(from);
        for (KeyedEntry item : located.previous()) {
            if (!store.lostValues.needsPrevious(item.key())) continue;
            Entry known = previous.getOrDefault(item.key(), store.visible.get(item.key()));
            previous.put(item.key(), store.largeValues.withLoadedValues(LostValues.merge(known, item.entry())));
        }
    }

    void onMessage(Address from, TransferMessage message) {
        Missing value = missing.get(message.id());
        if (value != null && message instanceof TransferMessage.Request) {
            send(from, new TransferMessage.Absent(message.id())); // prevents circular waits among nodes that lack it
            return;
        }
        if (value != null && message instanceof TransferMessage.Absent) value.isStalled = true;
        if (value != null && message instanceof TransferMessage.Chunk)
            missing.put(message.id(), new Missing(replica.nowNanos));
        if (message instanceof TransferMessage.Hashes) requests.onHashes(from, message.id());
        if (message instanceof TransferMessage.Chunk chunk) requests.onChunk(from, chunk);
        if (message instanceof TransferMessage.Absent) requests.onAbsent(from, message.id());
        transfers.onMessage(from, message, replica.nowNanos);
    }

    /** Handles transfer timeouts. */
    void tick() {
        if (transfers.nextDeadlineNanos() <= replica.nowNanos) transfers.tick(replica.nowNanos);
        requests.tick();
        if (!unstarted.isEmpty()) startDownloads();
        perform();
    }

    /** Uploads chunks within the budget. */
    void upload() {
        if (!transfers.hasUploads() || !replica.takeBulkTurn()) return;
        transfers.serve(replica.budget.available(replica.nowNanos), replica.nowNanos);
        perform();
        if (transfers.hasUploads() && replica.budget.available(replica.nowNanos) <= 0)
            replica.scheduleServe(replica.budget.availableAtNanos(1));
    }

    private void perform() {
        for (ContentTransfer.Effect effect; (effect = transfers.poll()) != null; ) {
            switch (effect) {
                case ContentTransfer.Effect.Send(Address to, TransferMessage message) -> send(to, message);
                case ContentTransfer.Effect.Arrived(Content content, Address from) -> {
                    missing.remove(content.id());
                    Value value = Value.of(content);
                    store.onValueArrived(content.id(), value);
                    previous.replaceAll(
                            (key, entry) -> entry.withLoadedValues(id -> id.equals(content.id()) ? value : null));
                    replica.onRemoteUpdate();
                }
                case ContentTransfer.Effect.Stalled stalled -> { // the next search adds another holder
                    Missing value = missing.get(stalled.id());
                    if (value != null) value.isStalled = true;
                }
            }
        }
    }

    private void send(Address to, TransferMessage message) {
        if (message instanceof TransferMessage.Request request) requests.add(to, request);
        else if (message instanceof TransferMessage.Chunk) replica.sendBulk(to, new Transfer(message), true);
        else replica.send(to, new Transfer(message), true); // a chunk that overtakes its hashes is dropped
    }
}
