package dev.grapevine.state;

import dev.grapevine.wire.Hash;
import java.util.ArrayList;
import java.util.List;

/** Hashes the values in the ranges of one slice, within limits that keep a pass of the event loop short. */
final class SliceReader {
    private static final int MAX_SLOTS = 256; // of a range; a mismatch costs four bytes for each
    private static final int MIN_SLOTS = 16;
    private static final int BYTES_PER_SECOND_AND_SLOT = 64; // so a mismatch takes a second of a bandwidth limit
    private static final int MAX_BYTES = 1 << 20;

    /** A key with values that the range's origin wrote. */
    record Item(StateKey key, Entry entry, int hash) {}

    /** The items of a range. */
    record Part(VersionRange range, List<Item> items) {
        int hash() {
            return items.stream().mapToInt(Item::hash).sum();
        }

        int[] itemHashes() {
            return items.stream().mapToInt(Item::hash).toArray();
        }
    }

    private final StateStore store;
    private final int maxSlots;
    private long remainingBytes;

    /** @param slices how many slices it may read; one that is read again may have grown */
    SliceReader(ReplicaContext context, int slices) {
        store = context.store;
        maxSlots = slices
                * Math.clamp(context.settings.bytesPerSecond() / BYTES_PER_SECOND_AND_SLOT, MIN_SLOTS, MAX_SLOTS);
        remainingBytes = (long) slices * MAX_BYTES;
    }

    boolean isExhausted() {
        return remainingBytes <= 0;
    }

    /** Reads a range as far as the store has completed it and the limits allow. */
    Part read(VersionRange range) {
        OriginLog log = store.logs.get(range.origin());
        long to = Math.clamp(log == null ? 0 : log.complete, range.from(), range.to());
        List<Item> items = new ArrayList<>();
        int slots = 0;
        if (log != null)
            for (Segment.Item slot : store.itemsAfter(log, range.from())) {
                if (slot.version() > to) break;
                if (slots++ == maxSlots || isExhausted()) {
                    to = slot.version() - 1;
                    break;
                }
                Entry entry = slot.requireEntry();
                remainingBytes -= entry.valueBytes();
                // Other slots come and go as each replica prunes its version vectors.
                if (entry.hasValueOf(log.origin) && isAudited(slot.key(), entry))
                    items.add(new Item(slot.key(), entry, hash(slot.key(), entry, log.origin)));
            }
        return new Part(new VersionRange(range.origin(), range.from(), to), items);
    }

    /** Deletes and purges are collected by each replica in its own time. */
    static boolean isAudited(StateKey key, Entry entry) {
        return !(key.isShared() && entry.isDelete()) && !Purge.isKey(key);
    }

    private static int hash(StateKey key, Entry entry, Origin origin) {
        long hash = key.hash();
        for (Sibling sibling : entry.siblings()) {
            if (!sibling.origin().equals(origin)) continue;
            hash = Hash.join(Hash.join(hash, sibling.hash()), Hash.join(sibling.timestamp(), sibling.deadlineMillis()));
            hash = Hash.join(
                    hash,
                    SipHash.of(
                            sibling.value().isDelete() ? 1 : 0, sibling.value().bytes()));
        }
        return OriginLogRegistry.fold(hash);
    }
}
