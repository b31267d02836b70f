package dev.grapevine.coordination.engine;

import dev.grapevine.core.Limit;
import dev.grapevine.core.Limits;
import dev.grapevine.internal.Invariant;
import dev.grapevine.ring.GroupView;
import dev.grapevine.ring.OwnerTable;
import java.util.ArrayList;
import java.util.List;

/**
 * The slots that this node has owned in every epoch since its last complete {@link EpochBarrier}. Nobody else has decided about
 * their keys, so they need not wait for the next. An epoch that it skipped does not count: as its lease had no gap, it was a
 * member there, and so no barrier of that epoch was complete.
 */
final class RetainedSlots {
    private final Limits limits;
    private final List<OwnerTable> tables = new ArrayList<>(); // empty if nothing is retained

    RetainedSlots(Limits limits) {
        this.limits = limits;
    }

    /** Call this while the barrier is still that of {@code before}. */
    void onView(GroupView before, GroupView next, EpochBarrier barrier) {
        if (barrier.isComplete()) {
            tables.clear();
            tables.add(before.owners());
        }
        // The limit bounds the memory of an idle owner, which completes no barriers. Beyond it, all keys wait for one.
        if (next.session() == 0
                || next.session() != before.session()
                || limits.isReached(Limit.RETAINED_OWNER_TABLES, tables.size())) tables.clear();
        if (!tables.isEmpty()
                && !tables.getLast().participants().equals(next.owners().participants())) tables.add(next.owners());
        Invariant.check(next.session() != 0 || tables.isEmpty(), "an owner without a lease retains no slots");
    }

    boolean contains(int slot, String self) {
        return !tables.isEmpty()
                && tables.stream()
                        .allMatch(table -> table.owner(slot).orElse("").equals(self));
    }
}
