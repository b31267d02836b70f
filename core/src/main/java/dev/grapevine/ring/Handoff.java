package dev.grapevine.ring;

import dev.grapevine.core.CoverageProbe;
import dev.grapevine.internal.Invariant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The rule that orders a hand-off. Participants enter a ring one after another, and each reports up to which point it
 * has released the slots in which a newer one outranks it. A participant may take a slot that it ranks first in once no
 * other can still hold it. So one that is slow or silent delays only the slots that were its own.
 */
final class Handoff {
    private Handoff() {}

    /**
     * How far a participant is.
     *
     * @param since when it entered, or last raised its weight
     * @param released it holds no slot in which it is outranked by one that entered up to then
     * @param releasing the only slots of this node that it may still hold; null if it has not said
     */
    record Progress(long since, long released, @Nullable Slots releasing) {}

    /**
     * Returns those of the {@code wanted} slots that no other participant can still hold.
     *
     * @param self this node's index in the table
     * @param progress by index in the table
     */
    static Slots available(Slots wanted, OwnerTable table, int self, List<Progress> progress) {
        Invariant.check(progress.size() == table.participants().size(), "a hand-off considers every participant");
        Slots available = wanted;
        List<Integer> silent = new ArrayList<>();
        for (int i = 0; i < progress.size(); i++) {
            Progress other = progress.get(i);
            if (i == self || other.released >= progress.get(self).since) continue;
            if (other.releasing == null) silent.add(i);
            else available = available.minus(other.releasing);
        }
        if (!silent.isEmpty() && silent.size() < progress.size() - 1) CoverageProbe.HANDOFF_IN_PART.hit();
        if (silent.isEmpty()) return available;
        if (silent.size() == progress.size() - 1) return Slots.NONE;
        return available.filter(slot -> {
            for (int holder : silent) if (mayHold(holder, slot, table, progress)) return false;
            return true;
        });
    }

    private static boolean mayHold(int holder, int slot, OwnerTable table, List<Progress> progress) {
        long released = progress.get(holder).released;
        for (int i = 0; i < progress.size(); i++)
            if (i != holder && progress.get(i).since <= released && table.outranks(i, holder, slot)) return false;
        return true;
    }
}
