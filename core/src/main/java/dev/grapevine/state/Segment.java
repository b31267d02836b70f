package dev.grapevine.state;

import dev.grapevine.wire.Fields;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A range of one origin's updates in version order, for a peer that has read at least up to {@code from}.
 *
 * @param from version up to which the peer had read
 * @param to version up to which it has read afterwards, {@code >= from}
 * @param requiredVersion version that the peer must then reach to have no gaps; 0 if {@code to} is enough
 * @param collected version up to which the sender has collected tombstones. A peer that has completed less needs a full
 *     reconciliation
 * @param items ascending by version, each above {@code from}
 */
public record Segment(Origin origin, long from, long to, long requiredVersion, long collected, List<Item> items) {
    static final Segment PROTOTYPE = collectedNotice(Origin.writer(0), 0, 0);

    /**
     * A key's current entry, at the slot of its newest version from the segment's origin.
     *
     * @param entry null if the same message already carries it under another origin
     */
    public record Item(long version, StateKey key, @Nullable Entry entry) {
        private static final int PLAIN_WRITE = 0;
        private static final int OMITTED = 1;
        private static final int TIMESTAMPED_WRITE = 2;
        private static final Item END = new Item(0, StateKey.PROTOTYPE, Entry.ABSENT);

        /** Returns the entry of an item that has one, such as those of {@link StateStore#itemsAfter}. */
        Entry requireEntry() {
            return Objects.requireNonNull(entry);
        }

        /**
         * Visits an update of {@code writer} that follows {@code previousVersion}; returns null at the end of the
         * items.
         */
        @Nullable
        Item visitFields(Fields f, Origin writer, long previousVersion) {
            long versionDelta =
                    f.varint(Math.max(0, version - previousVersion), 0, Origin.MAX_VERSION - previousVersion);
            if (versionDelta == 0) return null;
            StateKey visited = key.visitFields(f, writer.node());
            Entry state = visitEntry(f, visited, writer, previousVersion + versionDelta);
            return f.isReading() ? new Item(previousVersion + versionDelta, visited, state) : this;
        }

        /**
         * Visits the entry. It starts with 1 if it is omitted. If it is only the item's own write of a value, it is 0
         * and the value, or 2, the timestamp and the value. Any other starts with the size of its version vector plus 2.
         */
        private @Nullable Entry visitEntry(Fields f, StateKey visited, Origin writer, long itemVersion) {
            Entry state = entry == null ? Entry.ABSENT : entry;
            Sibling single = Objects.requireNonNullElse(state.singleWrite(), Sibling.PROTOTYPE);
            int kind = f.varint(entry == null ? OMITTED : kindOf(state, single, itemVersion), 0, Integer.MAX_VALUE);
            if (kind == OMITTED) return null;
            if (kind <= TIMESTAMPED_WRITE) {
                long timestamp = kind == PLAIN_WRITE ? 0 : f.i64(single.timestamp());
                f.check(timestamp >= 0);
                Value value = single.value().visitFields(f);
                return f.isReading() ? Entry.ofSingleWrite(new Sibling(writer, itemVersion, timestamp, value)) : state;
            }
            Entry read = state.visitFields(f, visited, state.context().visitFields(f, kind - TIMESTAMPED_WRITE), false);
            f.check(!f.isReading() || read.context().covers(writer, itemVersion));
            return read;
        }

        private static int kindOf(Entry entry, Sibling single, long itemVersion) {
            if (single.value().isDelete() || single.version() != itemVersion)
                return TIMESTAMPED_WRITE + entry.context().size();
            return single.timestamp() == 0 ? PLAIN_WRITE : TIMESTAMPED_WRITE;
        }
    }

    /** Returns the highest version in this segment. */
    long lastVersion() {
        return items.isEmpty() ? to : Math.max(to, items.getLast().version());
    }

    Segment visitFields(Fields f) {
        Origin writer = origin.visitFields(f);
        long start = f.varint(from, 0, Origin.MAX_VERSION);
        List<Item> visitedItems = new ArrayList<>();
        Iterator<Item> iterator = items.iterator();
        long previousVersion = start;
        for (Item next;
                (next = (iterator.hasNext() ? iterator.next() : Item.END).visitFields(f, writer, previousVersion))
                        != null; ) {
            visitedItems.add(next);
            previousVersion = next.version();
        }
        long end = start + f.varint(to - from, 0, Origin.MAX_VERSION - start);
        long required = f.varint(requiredVersion, 0, Origin.MAX_VERSION);
        return new Segment(writer, start, end, required, f.varint(collected, 0, Origin.MAX_VERSION), visitedItems);
    }

    /** Writes a segment's trailer, for {@link DeltaPacker}, which writes the items incrementally. */
    static void end(Fields out, long length, long requiredVersion, long collected) {
        for (long number : new long[] {0, length, requiredVersion, collected})
            out.varint(number, 0, Origin.MAX_VERSION);
    }

    /** Returns an empty segment that tells a peer below {@code collected} to run a full reconciliation. */
    static Segment collectedNotice(Origin origin, long from, long collected) {
        return new Segment(origin, from, from, 0, collected, List.of());
    }
}
