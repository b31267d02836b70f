package dev.grapevine.sim.scenario;

import dev.grapevine.membership.Member;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The last state of each member that each host's current process published. N nodes need N² references, but the member
 * objects are shared.
 */
final class LastSeenMembers {
    private static final @Nullable Member[] EMPTY = {};

    private @Nullable Member[][] rows = {};
    private int[] boots = {};

    /**
     * Stores {@code observer}'s new state of a member. Returns the previous one, or null if there is none since the
     * observer started.
     */
    @Nullable
    Member put(int observer, int boots, int member, Member state) {
        if (observer >= rows.length) grow(observer);
        if (this.boots[observer] != boots) {
            this.boots[observer] = boots;
            rows[observer] = EMPTY;
        }
        @Nullable Member[] row = rows[observer];
        if (member >= row.length)
            rows[observer] = row = Arrays.copyOf(row, Math.max(member + 1, row.length + (row.length >> 2) + 8));
        Member before = row[member];
        row[member] = state;
        return before;
    }

    private void grow(int observer) {
        int oldLength = rows.length;
        rows = Arrays.copyOf(rows, Math.max(observer + 1, oldLength * 2));
        boots = Arrays.copyOf(boots, rows.length);
        Arrays.fill(rows, oldLength, rows.length, EMPTY);
    }
}
