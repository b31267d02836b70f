package dev.grapevine.state;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.Arrays;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * A hash table that one thread writes and any thread reads without a lock. Each row contains its own key, and keeps its
 * number until it is removed.
 *
 * <p>The layout is that of Python's dict: a dense array of rows, and an index with linear probing whose slots hold a
 * hash and a row number. So the order of iteration does not depend on hashes, other indexes can refer to a row by
 * number, and growing touches no row. A table of a few rows, such as the state of a typical node, has no index.
 *
 * <p><b>Safe publication.</b> Rows and slots are stored and loaded as volatile variables, and a row is stored before its
 * slot. A new array is filled before it is assigned to its volatile field, and the old one is never written again. So
 * whatever the writer did before it stored a row happens-before a read of that row, and a reader sees every change that
 * precedes its call in the synchronization order (JLS 17.4.4). A slot never moves or becomes free within one array, so
 * a search cannot miss a key that is present throughout. A number may be reused during a search, which is harmless
 * because the row's own key is compared.
 *
 * <p><b>Iteration.</b> Within one array, a number is given out at most once, and in ascending order. Those of removed
 * rows are reused only in the next copy of the array. So a {@link Cursor} can tell which rows were added after it began,
 * and skips them: a key that is removed and added again is not visited twice.
 *
 * @param <K> type of the keys
 * @param <R> type of the rows, which must be immutable or safe for concurrent readers
 */
abstract class RowTable<K, R> {
    static final int NONE = -1;

    private static final VarHandle ROWS = MethodHandles.arrayElementVarHandle(Object[].class);
    private static final VarHandle SLOTS = MethodHandles.arrayElementVarHandle(long[].class);
    private static final long FREE = 0;
    private static final long REMOVED = 1L << 32; // like FREE, it has the number NONE
    private static final long[] NO_BITS = {};

    private static final long[] NO_INDEX = {};
    private static final int MAX_ROWS_WITHOUT_INDEX = 7;

    /** An array of rows, and which of its numbers have been given out. */
    private static final class Rows {
        final @Nullable Object[] all;
        final long[] copied; // a bit for each row that came from the previous array, and follows a free number
        volatile int next; // the numbers below it are given out

        Rows(@Nullable Object[] all, long[] copied, int next) {
            this.all = all;
            this.copied = copied;
            this.next = next;
        }

        Rows copy(int length) {
            int next = 0;
            while (next < all.length && all[next] != null) next++;
            long[] bits = next == all.length ? NO_BITS : new long[Math.ceilDiv(all.length, Long.SIZE)];
            for (int number = next; number < all.length; number++)
                if (all[number] != null) bits[number / Long.SIZE] |= 1L << number;
            return new Rows(Arrays.copyOf(all, length), bits, next);
        }

        boolean isCopied(int number) {
            return number / Long.SIZE < copied.length && (copied[number / Long.SIZE] & 1L << number) != 0;
        }

        /** Gives out the next number; {@link #NONE} if there is none left. */
        int take() {
            int number = next;
            while (isCopied(number)) number++;
            if (number == all.length) return NONE;
            next = number + 1;
            return number;
        }
    }

    /** Visits the rows that were present when it was created, by number. It may miss those that are removed meanwhile. */
    final class Cursor {
        private final Rows visited = rows;
        private final int firstNew = visited.next;
        private int number = -1;

        /** Returns the next row; null after the last. */
        @Nullable
        R next() {
            while (number + 1 < visited.all.length) {
                number++;
                R row = number < firstNew || visited.isCopied(number) ? row(visited.all, number) : null;
                if (row != null) return row;
            }
            return null;
        }

        /** Returns the number of the row that {@link #next} has returned. */
        int number() {
            return number;
        }
    }

    private volatile Rows rows = new Rows(new Object[1], NO_BITS, 0);
    private volatile long[] slots = NO_INDEX; // the hash in the upper half, the number plus one in the lower

    // Only the writer uses these.
    private int size;
    private int usedSlots; // including removed ones

    /** Returns whether a row has this key. Any thread may call it. */
    abstract boolean hasKey(R row, K key);

    /** Returns the hash of a row's key. */
    abstract int hashOfKeyIn(R row);

    // ---- any thread ----

    /** Returns the row with this key; null if there is none. */
    @Nullable
    R get(int hash, K key) {
        long[] index = slots;
        if (index.length == 0) return scan(key);
        for (int at = home(hash, index); ; at = next(at, index)) {
            long slot = (long) SLOTS.getVolatile(index, at);
            if (slot == FREE) return null;
            R row = match(slot, hash, key);
            if (row != null) return row;
        }
    }

    /** Like {@link #get(int, Object)}, but a table without an index spares the hash. */
    @Nullable
    R get(K key, ToIntFunction<K> hash) {
        return slots.length == 0 ? scan(key) : get(hash.applyAsInt(key), key);
    }

    /** Returns the number of the row with this key, or {@link #NONE}. Only for the writer is it sure to stay that row's. */
    int find(int hash, K key) {
        long[] index = slots;
        if (index.length == 0) return scanNumbers(key);
        for (int at = home(hash, index); ; at = next(at, index)) {
            long slot = (long) SLOTS.getVolatile(index, at);
            if (slot == FREE) return NONE;
            if (match(slot, hash, key) != null) return numberOf(slot);
        }
    }

    /** Like {@link #find(int, Object)}, but a table without an index spares the hash. */
    int find(K key, ToIntFunction<K> hash) {
        return slots.length == 0 ? scanNumbers(key) : find(hash.applyAsInt(key), key);
    }

    private int scanNumbers(K key) {
        @Nullable Object[] all = rows.all;
        for (int number = 0; number < all.length; number++) {
            R row = row(all, number);
            if (row != null && hasKey(row, key)) return number;
        }
        return NONE;
    }

    private @Nullable R scan(K key) {
        @Nullable Object[] all = rows.all;
        for (int number = 0; number < all.length; number++) {
            R row = row(all, number);
            if (row != null && hasKey(row, key)) return row;
        }
        return null;
    }

    private @Nullable R match(long slot, int hash, K key) {
        R row = hashOf(slot) != hash || slot == REMOVED ? null : row(numberOf(slot));
        return row != null && hasKey(row, key) ? row : null;
    }

    /** Returns whether this very row has this number. */
    @SuppressWarnings("ReferenceEquality")
    boolean holds(int number, R row) {
        @Nullable Object[] all = rows.all;
        return number < all.length && row(all, number) == row;
    }

    /** Returns the row with a number that {@link #add} returned; null if it was removed. */
    @Nullable
    R row(int number) {
        return row(rows.all, number);
    }

    /** Visits the rows by number. A row that is present throughout is visited exactly once. */
    void forEach(Consumer<R> action) {
        @Nullable Object[] all = rows.all;
        for (int number = 0; number < all.length; number++) {
            R row = row(all, number);
            if (row != null) action.accept(row);
        }
    }

    @SuppressWarnings("unchecked") // only rows are stored
    private @Nullable R row(@Nullable Object[] all, int number) {
        return (R) ROWS.getVolatile(all, number);
    }

    // ---- the writer ----

    boolean isEmpty() {
        return size == 0;
    }

    /** Like {@link #row(int)}, and cheaper, since the writer needs no ordering to see its own changes. */
    @SuppressWarnings("unchecked") // only rows are stored
    R ownRow(int number) {
        return (R) Objects.requireNonNull(rows.all[number]);
    }

    /** Adds a row whose key is not in the table, and returns its number. */
    int add(int hash, R row) {
        if (slots.length == 0 ? size == MAX_ROWS_WITHOUT_INDEX : usedSlots >= slots.length * 3L / 4) rebuildIndex();
        int number = rows.take();
        if (number == NONE) {
            rows = rows.copy(Math.max(rows.all.length, size + size / 2 + 1));
            number = rows.take();
        }
        set(number, row);
        if (slots.length > 0) SLOTS.setVolatile(slots, freeSlot(hash, slots), slot(hash, number));
        usedSlots++;
        size++;
        return number;
    }

    /** Replaces a row by one with the same key. */
    void set(int number, R row) {
        ROWS.setVolatile(rows.all, number, row);
    }

    /** Removes a row, which must have been added with this hash. */
    void remove(int hash, int number) {
        long[] index = slots;
        if (index.length > 0) {
            int at = home(hash, index);
            while (index[at] != slot(hash, number)) at = next(at, index);
            SLOTS.setVolatile(index, at, REMOVED);
        }
        ROWS.setVolatile(rows.all, number, null);
        size--;
    }

    // Slots are roughly in the order of their hashes, so this reads and writes both arrays from front to back.
    private void rebuildIndex() {
        long[] rebuilt = new long[2 * (size + 1)];
        for (long slot : slots) if (numberOf(slot) != NONE) rebuilt[freeSlot(hashOf(slot), rebuilt)] = slot;
        for (int number = 0; slots.length == 0 && number < rows.all.length; number++) { // the first index
            R row = row(number);
            if (row == null) continue;
            int hash = hashOfKeyIn(row);
            rebuilt[freeSlot(hash, rebuilt)] = slot(hash, number);
        }
        slots = rebuilt;
        usedSlots = size;
    }

    private static int freeSlot(int hash, long[] index) {
        int at = home(hash, index);
        while (index[at] != FREE) at = next(at, index);
        return at;
    }

    private static int home(int hash, long[] index) {
        return (int) (Integer.toUnsignedLong(hash) * index.length >>> 32);
    }

    private static int next(int at, long[] index) {
        return at + 1 == index.length ? 0 : at + 1;
    }

    private static long slot(int hash, int number) {
        return (long) hash << 32 | (number + 1);
    }

    private static int hashOf(long slot) {
        return (int) (slot >>> 32);
    }

    private static int numberOf(long slot) {
        return (int) slot - 1;
    }
}
