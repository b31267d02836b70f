package dev.grapevine.sim.scenario;

import dev.grapevine.membership.Member;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The newest state of each member that each host published, in the host's current process. It stores rows of
 * references: N nodes have N² of them, but share the members themselves.
 */
final class LastSeenMembers {
    private static final @Nullable Member[] NOBODY = {};

    private @Nullable Member[][] rows = {};
    private int[] boots = {};

    /**
     * Stores the new state that {@code observer} has of a member. Returns the previous one; null if there is none since
     * the observer's start.
     */
    @Nullable
    Member put(int observer, int boots, int member, Member now) {
        if (observer >= rows.length) grow(observer);
        if (this.boots[observer] != boots) {
            this.boots[observer] = boots;
            rows[observer] = NOBODY;
        }
        @Nullable Member[] row = rows[observer];
        if (member >= row.length)
            rows[observer] = row = Arrays.copyOf(row, Math.max(member + 1, row.length + (row.length >> 2) + 8));
        Member before = row[member];
        row[member] = now;
        return before;
    }

    private void grow(int observer) {
        int known = rows.length;
        rows = Arrays.copyOf(rows, Math.max(observer + 1, known * 2));
        boots = Arrays.copyOf(boots, rows.length);
        Arrays.fill(rows, known, rows.length, NOBODY);
    }
}
