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
 * @param <K> type of the keys
 * @param <R> type of the rows, which must be immutable or safe for concurrent readers
 */
abstract class RowTable<K, R> {
    static final int NONE = -1;

    private static final VarHandle ROWS = MethodHandles.arrayElementVarHandle(Object[].class);
    private static final VarHandle SLOTS = MethodHandles.arrayElementVarHandle(long[].class);
    private static final long FREE = 0;
    private static final long REMOVED = 1L << 32; // like FREE, it has the number NONE
    private static final int[] NO_NUMBERS = {};

    private static final long[] NO_INDEX = {};
    private static final int MAX_ROWS_WITHOUT_INDEX = 7;

    private volatile @Nullable Object[] rows = new Object[1];
    private volatile long[] slots = NO_INDEX; // the hash in the upper half, the number plus one in the lower

    // Only the writer uses these.
    private int size;
    private int usedSlots; // including removed ones
    private int[] freeNumbers = NO_NUMBERS;
    private int freeCount;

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

    private @Nullable R scan(K key) {
        @Nullable Object[] all = rows;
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

    /** Returns the row with a number that {@link #add} returned; null if it was removed. */
    @Nullable
    R row(int number) {
        return row(rows, number);
    }

    /** Visits the rows by number. A row that is present throughout is visited exactly once. */
    void forEach(Consumer<R> action) {
        @Nullable Object[] all = rows;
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

    /** Returns the number of the row with this key, or {@link #NONE}. */
    int find(int hash, K key) {
        long[] index = slots;
        if (index.length == 0) {
            for (int number = 0; number < rows.length; number++) {
                R row = row(number);
                if (row != null && hasKey(row, key)) return number;
            }
            return NONE;
        }
        for (int at = home(hash, index); index[at] != FREE; at = next(at, index))
            if (match(index[at], hash, key) != null) return numberOf(index[at]);
        return NONE;
    }

    /** Like {@link #find(int, Object)}, but a table without an index spares the hash. */
    int find(K key, ToIntFunction<K> hash) {
        return find(slots.length == 0 ? 0 : hash.applyAsInt(key), key);
    }

    /** Adds a row whose key is not in the table, and returns its number. */
    int add(int hash, R row) {
        if (slots.length == 0 ? size == MAX_ROWS_WITHOUT_INDEX : usedSlots >= slots.length * 3L / 4) rebuildIndex();
        int number = freeCount > 0 ? freeNumbers[--freeCount] : size;
        if (number == rows.length) rows = Arrays.copyOf(rows, number + number / 2 + 1);
        set(number, row);
        if (slots.length > 0) SLOTS.setVolatile(slots, freeSlot(hash, slots), slot(hash, number));
        usedSlots++;
        size++;
        return number;
    }

    /** Replaces a row by one with the same key. */
    void set(int number, R row) {
        ROWS.setVolatile(rows, number, row);
    }

    /** Removes a row, which must have been added with this hash. */
    void remove(int hash, int number) {
        long[] index = slots;
        if (index.length > 0) {
            int at = home(hash, index);
            while (index[at] != slot(hash, number)) at = next(at, index);
            SLOTS.setVolatile(index, at, REMOVED);
        }
        ROWS.setVolatile(rows, number, null);
        if (freeCount == freeNumbers.length) freeNumbers = Arrays.copyOf(freeNumbers, 2 * freeCount + 1);
        freeNumbers[freeCount++] = number;
        size--;
    }

    // Slots are roughly in the order of their hashes, so this reads and writes both arrays from front to back.
    private void rebuildIndex() {
        long[] rebuilt = new long[2 * (size + 1)];
        for (long slot : slots) if (numberOf(slot) != NONE) rebuilt[freeSlot(hashOf(slot), rebuilt)] = slot;
        for (int number = 0; slots.length == 0 && number < size; number++) { // the first index: no number is free
            int hash = hashOfKeyIn(Objects.requireNonNull(row(number)));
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
