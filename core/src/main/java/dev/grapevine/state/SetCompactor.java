package dev.grapevine.state;

import dev.grapevine.core.Limit;
import java.util.Comparator;
import java.util.List;
import java.util.TreeSet;

/**
 * Keeps an element of a set from growing with the number of members that have added it. One that adds it before it has synced
 * replaces nothing, and leaves one more sibling. So if it then finds many of ended processes, it removes those that its own
 * outlasts, as a later add would have. It spares the last of all siblings, so that two members cannot remove each other's.
 */
final class SetCompactor {
    private static final Comparator<Sibling> BY_END =
            Comparator.comparingLong(SetCompactor::endMillis).thenComparing(Comparator.naturalOrder());

    private final ReplicaContext context;
    private final int maxEndedSiblings;
    private final TreeSet<StateKey> candidates = new TreeSet<>();

    SetCompactor(ReplicaContext context) {
        this.context = context;
        maxEndedSiblings = context.limits.get(Limit.ENDED_SET_SIBLINGS);
    }

    private static long endMillis(Sibling sibling) {
        return sibling.hasDeadline() ? sibling.deadlineMillis() : Long.MAX_VALUE;
    }

    void onReplaced(StateKey key, Entry after) {
        if (after.siblings().size() > maxEndedSiblings
                && Namespaces.isSet(key)
                && after.hasValueOf(context.sharedOrigin)) candidates.add(key);
    }

    void compact() {
        while (!candidates.isEmpty()) {
            StateKey key = candidates.removeFirst();
            List<Sibling> siblings = context.store.entryOf(key).siblings();
            long ownEndMillis = siblings.stream()
                    .filter(sibling -> sibling.origin().equals(context.sharedOrigin))
                    .mapToLong(SetCompactor::endMillis)
                    .max()
                    .orElse(0);
            List<Sibling> replaced = siblings.stream()
                    .sorted(BY_END.reversed())
                    .skip(1)
                    .filter(sibling -> context.members.hasEnded(sibling.origin()) && endMillis(sibling) <= ownEndMillis)
                    .toList();
            if (!context.limits.isReached(Limit.ENDED_SET_SIBLINGS, replaced.size())) continue;
            context.store.purge(context.sharedOrigin, key, replaced, null);
            context.onLocalWrite(context.sharedOrigin);
        }
    }
}
