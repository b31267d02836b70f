package dev.grapevine.node.state;

import dev.grapevine.DecodingException;
import dev.grapevine.node.codec.CheckedCodec;
import dev.grapevine.state.StateCommand.Write;
import dev.grapevine.state.StateKey;
import dev.grapevine.state.StoredCollection;
import dev.grapevine.state.StoredRow;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Reads one collection, or one node's state, with one codec: the store, and over it this node's {@link AcceptedWrites}.
 * Thread-safe.
 *
 * @param <T> what the entry of a key decodes to
 */
final class CollectionReader<T> {
    /** Decodes an entry that has a value, or throws a {@link DecodingException} that has been reported. */
    @FunctionalInterface
    interface Decoder<T> {
        /**
         * @param latestValue a copy
         * @param row null for an accepted write
         */
        T decode(String name, byte[] latestValue, @Nullable StoredRow row);
    }

    private final Replica replica;
    private final StateKey collection;
    private final StoredCollection stored;
    private final Decoder<T> decoder;
    private final DecodedValues.@Nullable Access<T> decoded; // null if values are not kept
    private final boolean isWritable;

    /** @param collection its key with an empty name */
    CollectionReader(Replica replica, StateKey collection, CheckedCodec<?> codec, Decoder<T> decoder) {
        this.replica = replica;
        this.collection = collection;
        this.stored = replica.machine().store().collectionOf(collection);
        this.decoder = decoder;
        this.decoded = codec.keepsValues() ? replica.decoded().access(collection, codec.codec()) : null;
        this.isWritable = collection.isShared() || collection.owner().equals(replica.owner());
    }

    /** Begins a read, and returns the batches that the store may lack. */
    private List<AcceptedWrites> unapplied() {
        replica.beforeRead();
        return isWritable ? replica.writes().unapplied() : List.of();
    }

    /** Begins the read of one key, and returns its write that the store may lack. */
    private @Nullable Write accepted(String name) {
        List<AcceptedWrites> batches = unapplied();
        if (batches.isEmpty()) return null;
        StateKey key = new StateKey(collection.owner(), collection.namespace(), name);
        return AcceptedWrites.latest(batches, key) instanceof Write write ? write : null;
    }

    /** Returns the number of keys with a value, as {@link StoredCollection#size} counts them. */
    int size() {
        List<AcceptedWrites> batches = unapplied();
        int size = stored.size();
        return batches.isEmpty()
                ? size
                : SizeChange.apply(size, batches, batch -> batch.sizeChange(collection.namespace()));
    }

    boolean contains(String name) {
        Write write = accepted(name);
        return write == null ? stored.contains(name) : write.value() != null;
    }

    /** Returns the value of a key; null if it has none. */
    @Nullable
    T get(String name) {
        Write write = accepted(name);
        if (write != null) return valueOf(name, write);
        StoredRow row = stored.find(name);
        return row == null ? null : valueOf(name, row);
    }

    /** Returns a key's row. An accepted write has no versions yet, so this waits for the event loop if there is one. */
    @Nullable
    StoredRow appliedRow(String name) {
        if (accepted(name) == null) return stored.find(name);
        replica.driver().deliverCommands();
        return replica.driver().read(() -> stored.find(name));
    }

    private @Nullable T valueOf(String name, Write write) {
        byte[] bytes = write.value();
        return bytes == null ? null : decoder.decode(name, bytes.clone(), null);
    }

    /** Returns the value of a row; null if it has none. */
    @Nullable
    T valueOf(String name, StoredRow row) {
        T kept = decoded == null ? null : decoded.get(row);
        if (kept != null) return kept;
        byte[] bytes = row.latestValue();
        if (bytes == null) return null;
        T value = decoder.decode(name, bytes, row);
        if (decoded != null) decoded.keep(row, value);
        return value;
    }

    /** Returns a sorted copy of the names that have this prefix and a value. */
    Set<String> sortedNames(String prefix) {
        StateKey.checkName(Objects.requireNonNull(prefix, "prefix must not be null"));
        Set<String> names = new TreeSet<>();
        names(name -> name.startsWith(prefix), name -> name).forEachRemaining(names::add);
        return names;
    }

    /** Iterates over a function of the selected names that have a value. */
    Iterator<String> names(Predicate<String> isSelected, UnaryOperator<String> function) {
        return new Pass<>(isSelected) {
            @Override
            String element(String name, StoredRow row) {
                return function.apply(name);
            }

            @Override
            String element(String name, Write write) {
                return function.apply(name);
            }
        };
    }

    /** Iterates over a function of the selected names and their values, and skips those that cannot be decoded. */
    <E> Iterator<E> values(Predicate<String> isSelected, BiFunction<String, T, E> function) {
        return new Pass<>(isSelected) {
            @Override
            E element(String name, StoredRow row) {
                return function.apply(name, Objects.requireNonNull(valueOf(name, row)));
            }

            @Override
            E element(String name, Write write) {
                return function.apply(name, Objects.requireNonNull(valueOf(name, write)));
            }
        };
    }

    /** Visits the keys with a value: those in the store, and then those whose writes were not applied when it began. */
    private abstract class Pass<E> implements Iterator<E> {
        private final Predicate<String> isSelected;
        // A copy, since a key that is written after its row was visited must not come again.
        private final Map<String, Write> accepted = new LinkedHashMap<>();
        private final Iterator<Write> writes;
        private final Supplier<@Nullable StoredRow> rows;
        private @Nullable E next;

        Pass(Predicate<String> isSelected) {
            this.isSelected = isSelected;
            for (AcceptedWrites batch : unapplied()) batch.addWritesTo(accepted, collection.namespace());
            this.writes = accepted.values().iterator();
            this.rows = stored.rows();
        }

        abstract E element(String name, StoredRow row);

        abstract E element(String name, Write write);

        @Override
        public boolean hasNext() {
            while (next == null)
                try {
                    StoredRow row = rows.get();
                    if (row != null) visit(row);
                    else if (writes.hasNext()) visit(writes.next());
                    else return false;
                } catch (DecodingException reported) {
                    // The other keys are not affected.
                }
            return true;
        }

        private void visit(StoredRow row) {
            if (!row.hasValue()) return;
            String name = row.name();
            if (isSelected.test(name) && (accepted.isEmpty() || !accepted.containsKey(name))) next = element(name, row);
        }

        private void visit(Write write) {
            String name = write.key().name();
            if (write.value() != null && isSelected.test(name)) next = element(name, write);
        }

        @Override
        public E next() {
            if (!hasNext()) throw new NoSuchElementException();
            E element = Objects.requireNonNull(next);
            next = null;
            return element;
        }
    }
}
