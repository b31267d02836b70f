package dev.grapevine.node.backup;

import dev.grapevine.NodeHealth;
import dev.grapevine.StateBackup;
import dev.grapevine.core.Event;
import dev.grapevine.node.health.HealthReasons;
import dev.grapevine.node.health.RecentFaults;
import dev.grapevine.node.storage.NodeStore;
import dev.grapevine.state.CounterState;
import dev.grapevine.state.Entry;
import dev.grapevine.state.Namespaces;
import dev.grapevine.state.StateEvent;
import dev.grapevine.state.StateKey;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the values that the replica has {@linkplain StateEvent.SetAside set aside} until an operator imports or discards them:
 * in bounded memory, and in the log if there is one. Thread-safe.
 */
public final class SetAsideState implements NodeHealth.Check {
    private static final int PART_BYTES = 1 << 20;
    private static final int PART_OVERHEAD_BYTES = 256;

    private final String owner;
    private final @Nullable NodeStore store;
    private final long limitBytes;
    private final boolean discards;
    private final LongSupplier epochMillis;
    private final RecentFaults notKept = new RecentFaults();
    private final NavigableMap<Long, SetAsidePart> parts = new TreeMap<>(); // guarded by this, like the next two
    private long usedBytes;
    private long nextId;
    private final AtomicLong events = new AtomicLong();
    private volatile List<StateBackup.SetAside> summary = List.of();

    /** @param discards whether to keep nothing from now on */
    public SetAsideState(
            String owner, @Nullable NodeStore store, long limitBytes, boolean discards, LongSupplier epochMillis) {
        this.owner = owner;
        this.store = store;
        this.limitBytes = limitBytes;
        this.discards = discards;
        this.epochMillis = epochMillis;
        if (store != null) store.setAsideRecords().forEach((id, record) -> hold(SetAsidePart.decode(id, record)));
        summarize();
    }

    /** Must see an event before the store does, so that the log has the values no later than their deletion. */
    public void onEvent(Event event) {
        if (!(event instanceof StateEvent.SetAside dropped)) return;
        events.incrementAndGet();
        if (discards || !keep(dropped)) notKept.add(HealthReasons.setAside(dropped));
    }

    /** Returns whether the entries had any value. */
    private synchronized boolean keep(StateEvent.SetAside dropped) {
        Map<StateKey, Map<StateKey, Entry>> byCollection = new TreeMap<>();
        dropped.entries().forEach((key, entry) -> {
            if (Item.isExportable(key))
                byCollection
                        .computeIfAbsent(Item.collectionOf(key), absent -> new LinkedHashMap<>())
                        .put(key, entry);
        });
        Map<Long, byte @Nullable []> changes = new TreeMap<>();
        byCollection.forEach((collection, entries) -> {
            Stream<Item> items = Namespaces.isCounter(collection.namespace())
                    ? Stream.of(Item.ofCounter(collection, CounterState.valuesByDeadline(entries)))
                    : entries.entrySet().stream().map(entry -> Item.of(entry.getKey(), entry.getValue()));
            keep(collection, items.filter(item -> !item.contents().isEmpty()).toList(), dropped.reason(), changes);
        });
        commit(changes);
        return !changes.isEmpty();
    }

    private void keep(StateKey collection, List<Item> items, String reason, Map<Long, byte @Nullable []> changes) {
        long nowMillis = epochMillis.getAsLong();
        long lost = 0;
        for (Iterator<Item> remaining = items.iterator(); remaining.hasNext(); ) {
            List<Item> packed = new ArrayList<>();
            for (long bytes = 0; bytes < PART_BYTES && remaining.hasNext(); ) {
                Item item = remaining.next();
                int size = SetAsidePart.sizeBytes(item);
                if (usedBytes + bytes + size > limitBytes) lost++;
                else {
                    packed.add(item);
                    bytes += size;
                }
            }
            if (!packed.isEmpty()) add(SetAsidePart.of(nextId, collection, reason, nowMillis, packed, 0), changes);
        }
        if (lost > 0) countLost(SetAsidePart.of(nextId, collection, reason, nowMillis, List.of(), lost), changes);
    }

    /** A collection has one count, or the counts would grow without bound. */
    private void countLost(SetAsidePart count, Map<Long, byte @Nullable []> changes) {
        SetAsidePart earlier = parts.values().stream()
                .filter(part -> part.lostKeys() > 0 && part.collection().equals(count.collection()))
                .findFirst()
                .orElse(null);
        if (earlier == null) {
            add(count, changes);
            return;
        }
        remove(earlier, changes);
        long sum = earlier.lostKeys() + count.lostKeys();
        add(
                SetAsidePart.of(count.id(), count.collection(), count.reason(), earlier.atMillis(), List.of(), sum),
                changes);
    }

    private void hold(SetAsidePart part) {
        parts.put(part.id(), part);
        usedBytes += PART_OVERHEAD_BYTES + part.record().length;
        nextId = Math.max(nextId, part.id() + 1);
    }

    private void add(SetAsidePart part, Map<Long, byte @Nullable []> changes) {
        hold(part);
        changes.put(part.id(), part.record());
    }

    private void remove(SetAsidePart part, Map<Long, byte @Nullable []> changes) {
        if (parts.remove(part.id()) == null) return;
        usedBytes -= PART_OVERHEAD_BYTES + part.record().length;
        changes.put(part.id(), null);
    }

    private void commit(Map<Long, byte @Nullable []> changes) {
        if (store != null && !changes.isEmpty()) store.onEvent(new NodeStore.SetAsideChanged(changes));
        summarize();
    }

    /** Discards these parts, and none that came later. Called between two inputs of the machine. */
    synchronized void discard(List<SetAsidePart> discarded) {
        Map<Long, byte @Nullable []> changes = new TreeMap<>();
        for (SetAsidePart part : discarded) remove(part, changes);
        commit(changes);
    }

    private void summarize() {
        Map<List<String>, StateBackup.SetAside> rows = new LinkedHashMap<>();
        for (SetAsidePart part : parts.values())
            rows.merge(
                    List.of(part.collection().namespace(), part.reason()),
                    new StateBackup.SetAside(
                            Namespaces.collectionOf(part.collection()),
                            Item.typeOf(part.collection()).toString(),
                            part.keys(),
                            part.lostKeys(),
                            part.reason(),
                            Instant.ofEpochMilli(part.atMillis())),
                    (first, more) -> new StateBackup.SetAside(
                            first.collection(),
                            first.type(),
                            first.keys() + more.keys(),
                            first.lostKeys() + more.lostKeys(),
                            first.reason(),
                            first.since()));
        summary = List.copyOf(rows.values());
    }

    /** Returns how often this process has set state aside, whether or not it was kept. */
    long events() {
        return events.get();
    }

    List<StateBackup.SetAside> summary() {
        return summary;
    }

    /** Names each collection of which values are set aside, for people. */
    public Stream<String> describe() {
        return summary.stream().map(row -> row.keys() + " keys of " + row.collection() + " that are set aside");
    }

    synchronized SetAsideSource snapshot() {
        return new SetAsideSource(owner, List.copyOf(parts.values()));
    }

    @Override
    public void onSecond() {
        notKept.onSecond();
    }

    @Override
    public List<NodeHealth.Reason> reasons() {
        List<StateBackup.SetAside> rows = summary;
        if (rows.isEmpty()) return notKept.reasons();
        long lost = rows.stream().mapToLong(StateBackup.SetAside::lostKeys).sum();
        return List.of(new NodeHealth.Reason(
                NodeHealth.Kind.STATE_SET_ASIDE,
                rows.stream().map(StateBackup.SetAside::collection).toList(),
                rows.stream().mapToLong(StateBackup.SetAside::keys).sum() + " keys are set aside"
                        + (store == null ? " until this process ends" : "")
                        + (lost == 0 ? "" : ", and " + lost + " more were lost for lack of memory")
                        + ", because " + rows.getLast().reason()
                        + ": look at them, and run 'grapevine state set-aside import' or 'discard'"));
    }
}
