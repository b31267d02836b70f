package dev.grapevine.state;

import dev.grapevine.core.Limit;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.TreeSet;

/**
 * Keeps an element of a set from growing with the number of members that have added it. One that adds it before it has synced
 * replaces nothing, and leaves one more sibling. So if it then finds many of ended processes, it removes those that its own
 * outlasts, as a later add would have.
 *
 * <p>Members do that at once and with different views, and must not remove all siblings between them. So a sibling goes only in
 * favor of a later one. An add must then be later than what it replaces, so its value is a Lamport clock, which is empty for 0.
 */
final class SetCompactor {
    private static final Comparator<Sibling> BY_CLOCK =
            Comparator.comparingLong(SetCompactor::clock).thenComparing(Comparator.naturalOrder());

    private final ReplicaContext context;
    private final int maxEndedSiblings;
    private final TreeSet<StateKey> candidates = new TreeSet<>();

    SetCompactor(ReplicaContext context) {
        this.context = context;
        maxEndedSiblings = context.limits.get(Limit.ENDED_SET_SIBLINGS);
    }

    /** Returns the value for an add that replaces this entry's siblings. Its version puts it after the writer's own. */
    static Value valueAfter(Entry entry, Origin writer) {
        long clock = 0;
        for (Sibling sibling : entry.siblings())
            clock = Math.max(clock, clock(sibling) + (sibling.origin().equals(writer) ? 0 : 1));
        return Value.of(clock == 0 ? new byte[0] : BigInteger.valueOf(clock).toByteArray());
    }

    private static long clock(Sibling sibling) {
        byte[] bytes = sibling.value().bytes();
        return bytes.length == 0 || bytes.length > Long.BYTES ? 0 : new BigInteger(bytes).longValue();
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
            List<Sibling> replaced = new ArrayList<>();
            long laterEndMillis = 0;
            for (Sibling sibling : siblings.stream().sorted(BY_CLOCK.reversed()).toList()) {
                if (context.members.hasEnded(sibling.origin())
                        && endMillis(sibling) <= Math.min(ownEndMillis, laterEndMillis)) replaced.add(sibling);
                laterEndMillis = Math.max(laterEndMillis, endMillis(sibling));
            }
            if (!context.limits.isReached(Limit.ENDED_SET_SIBLINGS, replaced.size())) continue;
            context.store.purge(context.sharedOrigin, key, replaced, null);
            context.onLocalWrite(context.sharedOrigin);
        }
    }
}
