package dev.grapevine.state;

import dev.grapevine.wire.Fields;
import dev.grapevine.wire.Hash;
import dev.grapevine.wire.MalformedPacketException;
import dev.grapevine.wire.Wire;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One entry of a counter: a series of changes by one process, as running totals.
 *
 * <p>The run's <em>first</em> write stays beside the later ones, as a sibling. So a write that was concurrent with a delete of the
 * entry is recognized, however late it arrives, by the absence of the first, and its totals do not bring back what was deleted.
 *
 * <p>The key is a zero, and the timestamp and the id in base 36. A value is a byte for its kind, and {@link CounterTotals} or a
 * {@link CounterLedger}.
 *
 * @param timestamp of the start, in milliseconds of a hybrid logical clock
 * @param isExpired whether this node has seen the deadline pass
 * @param first null if the entry was deleted
 * @param ledger the runs that were folded into this entry; null for none
 */
record CounterRun(
        StateKey key,
        long timestamp,
        long id,
        long deadlineMillis,
        boolean isExpired,
        @Nullable Sibling first,
        CounterTotals totals,
        @Nullable CounterLedger ledger) {
    static final long MAX_TIMESTAMP = 1L << 50;

    private static final byte FIRST = 0;
    private static final byte LATER = 1;
    private static final byte LEDGER = 2;
    private static final int RADIX = 36;

    /** Returns the key of the run that the next write of this origin begins. */
    static StateKey newKey(String namespace, long timestamp, Origin origin, StateStore store) {
        long id = Hash.join(origin.hash(), store.visibleVersion(origin) + 1) >>> 8;
        return StateKey.shared(namespace, "\0" + Long.toString(timestamp, RADIX) + "." + Long.toString(id, RADIX));
    }

    /** Decodes an entry; null if it has no value, or an invalid one from a peer. */
    static @Nullable CounterRun of(StateKey key, Entry entry) {
        long id = idOf(key);
        if (id < 0 || entry.isTombstone()) return null;
        try {
            long timestamp = Long.parseLong(key.name(), 1, key.name().indexOf('.'), RADIX);
            if (timestamp <= 0 || timestamp > MAX_TIMESTAMP) return null;
            CounterTotals totals = CounterTotals.NONE;
            CounterLedger ledger = null;
            for (Sibling sibling : entry.siblings()) {
                ByteBuffer from = ByteBuffer.wrap(sibling.value().bytes());
                if (Wire.varint(from, LEDGER) != LEDGER) totals = totals.max(CounterTotals.read(from));
                else if (ledger == null) ledger = CounterLedger.read(from);
                else ledger.join(CounterLedger.read(from));
            }
            return new CounterRun(
                    key,
                    timestamp,
                    id,
                    entry.latest().deadlineMillis(),
                    !entry.hasValue(),
                    find(entry, FIRST),
                    totals,
                    ledger);
        } catch (MalformedPacketException | NumberFormatException e) {
            return null;
        }
    }

    /** Returns the id in a key; a negative number if it has none. */
    static long idOf(StateKey key) {
        int dot = key.name().indexOf('.');
        if (!key.name().startsWith("\0") || dot < 0) return -1;
        try {
            return Long.parseLong(key.name(), dot + 1, key.name().length(), RADIX);
        } catch (NumberFormatException e) {
            return -1;
        }
    }

    /** Returns the ledger of each value of an entry that {@link #of} has accepted. */
    static List<CounterLedger> ledgersIn(Entry entry) {
        return entry.siblings().stream()
                .filter(CounterRun::isLedger)
                .map(sibling -> CounterLedger.read(
                        ByteBuffer.wrap(sibling.value().bytes()).position(1)))
                .toList();
    }

    /** Returns whether an entry has its first write and no ledger. */
    static boolean isPlain(Entry entry) {
        return find(entry, FIRST) != null && find(entry, LEDGER) == null;
    }

    static boolean isLedger(Sibling sibling) {
        return sibling.value().size() > 0 && sibling.value().bytes()[0] == LEDGER;
    }

    private static @Nullable Sibling find(Entry entry, byte kind) {
        for (Sibling sibling : entry.siblings())
            if (sibling.value().size() > 0 && sibling.value().bytes()[0] == kind) return sibling;
        return null;
    }

    static Value firstValue(long delta) {
        return value(FIRST, CounterTotals.of(delta)::write);
    }

    Value valueAfter(long delta) {
        return value(LATER, totals.plus(CounterTotals.of(delta))::write);
    }

    static Value valueOf(CounterLedger ledger) {
        return value(LEDGER, ledger::write);
    }

    private static Value value(byte kind, Consumer<Fields> body) {
        Fields out = Fields.growingWriter();
        out.u8(kind);
        body.accept(out);
        return Value.of(out.toByteArray());
    }

    /** Begins an empty run in the place of this deleted one. */
    void replace(StateStore store, Origin localOrigin, long nowMillis) {
        StateKey next = newKey(key.namespace(), Math.clamp(nowMillis, 1, MAX_TIMESTAMP), localOrigin, store);
        store.put(localOrigin, next, null, firstValue(0), 0, deadlineMillis);
    }

    /** Replaces all values but the first, and returns the version. */
    long write(StateStore store, Origin localOrigin, Value value) {
        return store.putBeside(localOrigin, key, Objects.requireNonNull(first), value);
    }
}
