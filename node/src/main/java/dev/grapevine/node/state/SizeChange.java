package dev.grapevine.node.state;

import java.util.List;
import java.util.function.Function;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * How one batch of {@link AcceptedWrites} changes a number of keys, so that a size needs neither a pass over the batch nor
 * a wait for the event loop. Each write is compared with its key's state when it is accepted. If something else creates
 * or deletes that key before the batch is applied, the size is off by that key until then.
 */
final class SizeChange {
    private static final int NOT_APPLIED = -1;

    private final IntSupplier storedSize;
    private volatile int keys;
    private volatile int sizeBefore = NOT_APPLIED;

    SizeChange(IntSupplier storedSize) {
        this.storedSize = storedSize;
    }

    void add(int more) {
        int sum = keys + more; // under the lock of the buffer
        keys = sum;
    }

    /** Notes the size in the store, which will include an unknown part of the batch while that is applied. */
    void beforeApplying() {
        sizeBefore = storedSize.getAsInt();
    }

    /**
     * Returns the size after these batches.
     *
     * @param storedSize read from the store after the batches were listed
     */
    static int apply(
            int storedSize, List<AcceptedWrites> batches, Function<AcceptedWrites, @Nullable SizeChange> changeOf) {
        int added = 0;
        for (int i = batches.size() - 1; i >= 0; i--) {
            SizeChange change = changeOf.apply(batches.get(i));
            if (change == null) continue;
            int before = change.sizeBefore;
            added += change.keys;
            if (before != NOT_APPLIED) return Math.max(0, before + added);
        }
        return Math.max(0, storedSize + added);
    }
}
