package dev.grapevine.state;

import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.LongStream;

/**
 * Writes {@link Purge}s, at most once an interval, and applies those of all members. Applying one is no update: each replica does it
 * for itself, so replicas that have completed the same updates have the same values.
 */
final class Purges {
    private static final int MAX_SLOTS = 65_536; // of one purge, whose size is then far below that of a value

    /** The slots of one origin that are not in a purge yet. */
    private static final class Batch {
        final LongStream.Builder versions = LongStream.builder();
        int size;
        long deadlineMillis;
    }

    /** A purge that is being applied. */
    private static final class Progress {
        final StateKey key;
        final Purge purge;
        final boolean hasAllSlots;
        int range;
        long version; // of the last slot that is done

        Progress(StateKey key, Purge purge, boolean hasAllSlots) {
            this.key = key;
            this.purge = purge;
            this.hasAllSlots = hasAllSlots;
        }
    }

    private final ReplicaContext context;
    private final StateStore store;
    private final Map<Origin, Batch> batches = new TreeMap<>();
    private final ArrayDeque<Progress> applying = new ArrayDeque<>(0);
    // Those that have overtaken some of their values, and are applied again when these are complete.
    private final Map<StateKey, Purge> early = new LinkedHashMap<>();
    private long nextWriteNanos;

    Purges(ReplicaContext context) {
        this.context = context;
        store = context.store;
        Namespaces.forEachEntry(store, Checkpoint.NAMESPACE, this::onReplaced);
    }

    /** Adds a value to the next purge, by the slot of its key in its writer's log. */
    void add(Sibling expired, long slot) {
        Batch batch = batches.computeIfAbsent(expired.origin(), absent -> new Batch());
        batch.versions.add(slot);
        batch.deadlineMillis = Math.max(batch.deadlineMillis, expired.deadlineMillis());
        if (++batch.size == MAX_SLOTS) write();
    }

    /** Writes what was added, or makes sure that this is called again when it may. */
    void flush() {
        if (batches.isEmpty()) return;
        if (context.nowNanos >= nextWriteNanos) write();
        else context.schedule(ReplicaContext.Timer.PURGE, nextWriteNanos);
    }

    private void write() {
        Origin self = context.sharedOrigin;
        batches.forEach((origin, batch) -> {
            Purge purge = Purge.of(
                    origin,
                    batch.deadlineMillis,
                    batch.versions.build().sorted().toArray());
            store.put(self, Purge.key(self, context.versionOf(self.hash()) + 1), null, purge.toValue(), 0);
        });
        batches.clear();
        context.onLocalWrite(self);
        nextWriteNanos = context.nowNanos + context.settings.intervalNanos();
    }

    void onReplaced(StateKey key, Entry after) {
        if (!Purge.isKey(key)) return;
        early.remove(key);
        if (!after.hasValue()) return;
        Purge purge = Purge.of(after.latest().value());
        if (purge == null) store.collector.discard(key);
        else applying.add(new Progress(key, purge, hasAllSlots(purge)));
    }

    private boolean hasAllSlots(Purge purge) {
        OriginLog log = store.logs.get(purge.origin());
        return log == null || log.complete >= purge.lastVersion();
    }

    /** Returns whether this replica may still have values that its updates have purged. */
    boolean isApplying() {
        return !applying.isEmpty();
    }

    /** Purges up to so many keys, and makes sure that it is called again if there are more. */
    void apply(int maxKeys) {
        if (!early.isEmpty())
            early.entrySet()
                    .removeIf(purge -> hasAllSlots(purge.getValue())
                            && applying.add(new Progress(purge.getKey(), purge.getValue(), true)));
        for (int remaining = maxKeys; remaining > 0 && isApplying(); ) {
            Progress next = applying.element();
            if (next.range < next.purge.ranges().size()) remaining -= applyRange(next, remaining);
            else if (store.entryOf(applying.remove().key).hasValue()) {
                if (next.hasAllSlots) store.collector.discard(next.key);
                else early.put(next.key, next.purge);
            }
        }
        if (isApplying()) context.schedule(ReplicaContext.Timer.PURGE, context.nowNanos);
    }

    /** Returns the work done, {@code > 0}. */
    private int applyRange(Progress progress, int maxKeys) {
        Purge.Range range = progress.purge.ranges().get(progress.range);
        OriginLog log = store.logs.get(progress.purge.origin());
        int keys = 0;
        if (log != null) // a purge moves no slot, so the cursor stays valid
        for (VersionIndex.Cursor slot = log.slotsAfter(Math.max(progress.version, range.from()));
                    keys < maxKeys && slot.next() && slot.version() <= range.to();
                    keys++) {
                store.purgeLocally(slot.rowId(), progress.purge);
                progress.version = slot.version();
            }
        if (keys < maxKeys) progress.range++;
        return Math.max(1, keys);
    }
}
