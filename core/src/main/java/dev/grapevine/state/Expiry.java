package dev.grapevine.state;

import dev.grapevine.membership.Member;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.function.Predicate;

/**
 * Ends values that have a time to live, in two steps.
 *
 * <ol>
 * <li>Every node <em>hides</em> a value when its own wall clock passes the deadline ({@link Deadlines}). That changes no
 *     version and no hash, and the node still passes the value on, so a clock that is ahead affects no other node.
 * <li>One node <em>purges</em> it with an ordinary update, which frees it everywhere. That is the writer, whose clock set
 *     the deadline, or if it is gone, the live member with the first name.
 * </ol>
 */
final class Expiry {
    private static final int MAX_KEYS_PER_INPUT = 1_000; // so that probes are answered in between
    private static final long MAX_SLEEP_MILLIS = 1_000; // the wall clock may step meanwhile
    private static final long SAMPLE_NANOS = 500_000_000L;
    private static final long TAKEOVER_NANOS = 10_000_000_000L;

    private final ReplicaContext context;
    private final StateStore store;
    private final Deadlines deadlines;
    private final LinkedHashMap<Origin, Long> departedNanos = new LinkedHashMap<>(); // recent writers, oldest first
    private long sampledNanos = Long.MIN_VALUE / 2;
    private long standsInSinceNanos;

    Expiry(ReplicaContext context) {
        this.context = context;
        this.store = context.store;
        this.deadlines = store.visible.deadlines;
    }

    /** Hides and purges what is due. */
    void tick() {
        if (deadlines.isEmpty()) return;
        int remaining = MAX_KEYS_PER_INPUT;
        for (StateKey key; remaining > 0 && (key = deadlines.firstDue()) != null; remaining--) hide(key);
        sampleMembers();
        for (StateKey key; remaining > 0 && (key = deadlines.pollWaiting(TAKEOVER_NANOS)) != null; remaining--)
            purge(key, this::isResponsibleFor);
        long sleepNanos = remaining == 0 ? 1 : Math.min(deadlines.millisUntilNext(), MAX_SLEEP_MILLIS) * 1_000_000;
        context.timers.set(ReplicaContext.Timer.EXPIRE_VALUES, context.nowNanos + sleepNanos);
    }

    /** Persists the expiry of values whose deadline passed while the node was down. */
    void onRestored() {
        deadlines.expiredKeys().forEach(this::hide);
    }

    private void hide(StateKey key) {
        store.visible.put(key, store.visible.table.get(key));
        if (store.visible.isInherited(key)) return;
        Entry merged = store.entryOf(key);
        store.listener.onReplaced(key, merged, merged);
        purge(key, this::isLocal);
    }

    private boolean isLocal(Origin origin) {
        return origin.equals(context.sharedOrigin) || origin.equals(context.nodeStateOrigin);
    }

    /**
     * Notes whether this node stands in for writers that are gone. Both must last: while a partition begins or
     * heals, a node briefly takes running writers for failed, and must not end their values by its own clock.
     */
    private void sampleMembers() {
        long now = context.nowNanos;
        if (now - sampledNanos < SAMPLE_NANOS) return;
        boolean standsIn = (!context.isJoining || context.isColdStart)
                && context.members.isFirstLive(context.nodeStateOrigin.node())
                && context.members.aliveCount() >= context.members.minLive();
        if (!standsIn || now - sampledNanos > TAKEOVER_NANOS) standsInSinceNanos = now;
        sampledNanos = now;
    }

    /** Notes that a live member has failed or ended. */
    void onDeparture(Member member) {
        while (!departedNanos.isEmpty() && !isRecent(departedNanos.firstEntry().getValue()))
            departedNanos.pollFirstEntry();
        departedNanos.putLast(new Origin(member.name(), member.generation(), true), context.nowNanos);
    }

    private boolean isRecent(long nanos) {
        return context.nowNanos - nanos <= TAKEOVER_NANOS;
    }

    private boolean wasLiveRecently(Origin writer) {
        Member member = context.members.writer(writer);
        Long departed = departedNanos.get(writer);
        return member != null && member.isLive() || departed != null && isRecent(departed);
    }

    private boolean isResponsibleFor(Origin origin) {
        boolean isOrphan = origin.shared() && !wasLiveRecently(origin);
        return isLocal(origin) || isOrphan && sampledNanos - standsInSinceNanos >= TAKEOVER_NANOS;
    }

    private void purge(StateKey key, Predicate<Origin> isResponsible) {
        Entry entry = store.visible.get(key);
        List<Sibling> purged = new ArrayList<>(entry.siblings());
        purged.removeIf(sibling -> !sibling.isExpired() || !isResponsible.test(sibling.origin()));
        if (purged.isEmpty()) return;
        // A value that won leaves a delete in its place. Older writes lose against that, and it tells members with a
        // slower clock that this was an expiry.
        boolean leavesDelete = (Namespaces.isLww(key) || !key.isShared()) && purged.contains(entry.latest());
        Origin origin = context.originFor(key);
        store.purge(origin, key, purged, leavesDelete ? entry.latest() : null);
        context.onLocalWrite(origin);
    }
}
