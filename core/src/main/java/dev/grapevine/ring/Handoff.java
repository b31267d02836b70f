package dev.grapevine.ring;

import java.util.ArrayList;
import java.util.List;

/**
 * The rule that orders a hand-off. Participants enter a ring one after another, and each reports up to which point it
 * has released the slots in which a newer one outranks it. A participant may take a slot that it ranks first in once no
 * other can still hold it. So one that is slow to release delays only the slots that were its own.
 */
final class Handoff {
    private Handoff() {}

    /**
     * Returns those of the {@code wanted} slots that no other participant can still hold.
     *
     * @param self this node's index in the table
     * @param since by index: when the participant entered, or last raised its weight
     * @param released by index: the participant holds no slot in which it is outranked by one that entered up to then
     */
    static Slots available(Slots wanted, OwnerTable table, int self, long[] since, long[] released) {
        List<Integer> behind = new ArrayList<>();
        for (int i = 0; i < since.length; i++) if (i != self && released[i] < since[self]) behind.add(i);
        if (behind.isEmpty()) return wanted;
        if (behind.size() == since.length - 1) return Slots.NONE;
        return wanted.filter(slot -> {
            for (int holder : behind) if (mayHold(holder, slot, table, since, released[holder])) return false;
            return true;
        });
    }

    private static boolean mayHold(int holder, int slot, OwnerTable table, long[] since, long released) {
        for (int i = 0; i < since.length; i++)
            if (i != holder && since[i] <= released && table.outranks(i, holder, slot)) return false;
        return true;
    }
}
