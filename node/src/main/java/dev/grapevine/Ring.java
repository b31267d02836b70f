package dev.grapevine;

import dev.grapevine.RingMembers.View;
import dev.grapevine.wire.Hash;
import dev.grapevine.wire.Wire;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Shards keys across the live members by weighted rendezvous hashing. Every member computes the owner of a key locally,
 * and a member that joins or leaves moves only its own keys.
 * <pre>{@code
 * Ring jobs = node.ring("jobs");
 * jobs.owner("invoice-7");                                   // the same on every member
 * jobs.onAssigned(mine -> allJobs.stream().filter(mine).forEach(this::start));
 * jobs.onRevoked(lost -> List.copyOf(running).stream().filter(lost).forEach(this::stop));
 * }</pre>
 *
 * <p>A member's {@code weight} tag, an integer from 0 to 1000 (default 1), sets its relative share of the keys. Its
 * {@code zone} tag names its failure domain, for {@link #owners}.
 *
 * <p>Hand-off is ordered: the old owner's {@link #onRevoked} listeners and {@link Rpc#requestOwner} handlers return before
 * the new owner {@link #owns} the key. This requires all members to agree on the membership.
 *
 * <p>Ownership is not a lock. A member that is partitioned, or was falsely declared failed, keeps its keys until it
 * notices, which can take minutes; until then a key has two owners. If that must never happen, use a lock with a
 * fencing token in a database.
 */
public final class Ring {
    private final RingHandoff handoff;
    private final String name;
    private final long salt;
    private volatile RingMembers members;
    private volatile int expected; // 0 without a quorum
    private volatile List<OwnerTable> held = List.of(); // this node owns the keys that all of these tables assign to it
    private final CopyOnWriteArrayList<Consumer<? super Predicate<String>>> assignedListeners =
            new CopyOnWriteArrayList<>();
    private final CopyOnWriteArrayList<Consumer<? super Predicate<String>>> revokedListeners =
            new CopyOnWriteArrayList<>();
    private int releasing; // revocations whose listeners have not returned; guarded by rings

    private final List<String> activeKeys = new ArrayList<>(); // keys with a running request handler; guarded by rings
    private final List<Thread> workers =
            new ArrayList<>(); // threads in such a handler or in a listener; guarded by rings

    Ring(RingHandoff handoff, String name, RingMembers members) {
        this.handoff = handoff;
        this.name = name;
        this.salt = Hash.of(name);
        this.members = members;
    }

    /**
     * Restricts the ring to members with this tag. Use the same filter on every node, including those that only look up
     * owners.
     */
    public Ring tag(String key, String value) {
        if (key.isEmpty() || key.indexOf('=') >= 0)
            throw new IllegalArgumentException("tag key must not be empty or contain '=': \"" + key + "\"");
        String tag = key + "=" + value;
        if (Wire.utf8Size(tag) > RingHandoff.MAX_TAG_BYTES)
            throw new IllegalArgumentException(
                    "ring tag must be at most " + RingHandoff.MAX_TAG_BYTES + " bytes of UTF-8: " + Wire.utf8Size(tag));
        synchronized (handoff) {
            if (tag.equals(members.tag())) return this;
            members = handoff.membersFor(tag);
            release(OwnerTable.EMPTY); // the new set of members has not agreed to this node's keys
            handoff.scheduleEvaluation();
        }
        return this;
    }

    /**
     * Requires a majority of the expected members: while this node sees fewer live ones, keys have no owner. Use the
     * same value on every node.
     *
     * @param expected the normal number of members in the ring, {@code >= 1}
     */
    public Ring quorum(int expected) {
        if (expected < 1) throw new IllegalArgumentException("quorum must be at least 1: " + expected);
        synchronized (handoff) {
            this.expected = expected;
            if (!held.isEmpty() && !hasQuorum(members.view())) release(OwnerTable.EMPTY);
            handoff.scheduleEvaluation();
        }
        return this;
    }

    /** Returns the owner of a key in this node's view; empty if the ring has no members or no quorum. */
    public Optional<String> owner(String key) {
        View view = members.view();
        return hasQuorum(view) ? view.owners().owner(slot(key)) : Optional.empty();
    }

    /**
     * Returns the preference list for replicating a key, starting with its {@link #owner} and spread across zones if
     * possible.
     *
     * @param count maximum number of members, {@code >= 0}
     */
    public List<String> owners(String key, int count) {
        if (count < 0) throw new IllegalArgumentException("count must not be negative: " + count);
        View view = members.view();
        return hasQuorum(view) ? view.owners().owners(slot(key), count) : List.of();
    }

    /**
     * Returns whether this node currently owns the key. Outside partitions and false failure declarations, the previous
     * owner has released it, and no other member takes it until this node has.
     */
    public boolean owns(String key) {
        return handoff.isAwake() && holds(key);
    }

    /** Returns whether all members have voted for this node's current view, so that no rebalance is in progress. */
    public boolean isStable() {
        return handoff.isAwake() && members.isStable() && hasQuorum(members.view());
    }

    /**
     * Returns a warning about the ring's configuration; empty if there is none. Detects members with a different {@link
     * #tag} or {@link #quorum}, invalid weights, a missing quorum, and a ring so large that both sides of a partition
     * could have a quorum. The node also logs these warnings.
     */
    public Optional<String> configWarning() {
        return handoff.configChecker().warning(this);
    }

    /**
     * Adds a listener for keys assigned to this node. It is first called with the keys that the node already owns. A
     * ring's listeners run sequentially and may block.
     */
    public Subscription onAssigned(Consumer<? super Predicate<String>> listener) {
        synchronized (handoff) {
            assignedListeners.add(listener);
            List<OwnerTable> now = held;
            if (!now.isEmpty()) callAll(List.of(listener), key -> owns(now, key));
        }
        return () -> assignedListeners.remove(listener);
    }

    /**
     * Adds a listener for keys revoked from this node. The next owner waits until the listener has returned, and for
     * any request handlers still running for those keys.
     */
    public Subscription onRevoked(Consumer<? super Predicate<String>> listener) {
        revokedListeners.add(listener);
        return () -> revokedListeners.remove(listener);
    }

    /** Returns the ring's name. */
    public String name() {
        return name;
    }

    @Override
    public String toString() {
        View view = members.view();
        String state = !hasQuorum(view) ? ", " + quorumSize() + " needed" : isStable() ? "" : ", rebalancing";
        return "ring " + name + " (" + view.size() + (view.size() == 1 ? " member" : " members") + state + ")";
    }

    private String queueKey() {
        return "ring/" + name;
    }

    private int slot(String key) {
        return OwnerTable.slot(key, salt);
    }

    private boolean holds(String key) {
        return owns(held, key);
    }

    private boolean owns(List<OwnerTable> tables, String key) {
        int slot = slot(key);
        for (OwnerTable table : tables) if (!table.owner(slot).orElse("").equals(handoff.self())) return false;
        return !tables.isEmpty();
    }

    /** Returns whether this node owns the key, and if so delays its hand-off until {@link #endRequest}. */
    boolean beginRequest(String key) {
        synchronized (handoff) {
            if (!owns(key)) return false;
            activeKeys.add(key);
            workers.add(Thread.currentThread());
            return true;
        }
    }

    void endRequest(String key) {
        synchronized (handoff) {
            activeKeys.remove(key);
            workers.remove(Thread.currentThread());
            if (!holds(key)) handoff.scheduleEvaluation();
        }
    }

    // ---- called by RingHandoff, with its lock held ----

    RingMembers members() {
        return members;
    }

    boolean hasQuorum(View view) {
        return view.size() >= quorumSize();
    }

    /** Returns the expected number of members; 0 without a quorum. */
    int expected() {
        return expected;
    }

    /** Returns the quorum size; 0 without a quorum. */
    int quorumSize() {
        int all = expected;
        return all == 0 ? 0 : all / 2 + 1;
    }

    boolean waitsForThisThread() {
        return workers.contains(Thread.currentThread());
    }

    /** Returns whether this node owns no keys and has finished all work on revoked ones. */
    boolean isEmpty() {
        return held.isEmpty() && !isReleasing();
    }

    private boolean isReleasing() {
        return releasing > 0 || !activeKeys.stream().allMatch(this::holds);
    }

    /** Returns whether this node has released all keys that {@code next} assigns to others. */
    boolean hasReleased(OwnerTable next) {
        return !isReleasing() && (held.isEmpty() || keepsAll(next));
    }

    // If participants were only removed, each remaining one keeps all its keys.
    private boolean keepsAll(OwnerTable next) {
        return takesPart(next) && held.stream().anyMatch(table -> table.includes(next));
    }

    private boolean takesPart(OwnerTable table) {
        return table.participants().stream()
                .anyMatch(participant -> participant.name().equals(handoff.self()));
    }

    /** Releases the keys that {@code next} assigns to others. */
    void release(OwnerTable next) {
        List<OwnerTable> before = held;
        if (before.isEmpty() || keepsAll(next)) return;
        List<OwnerTable> after = new ArrayList<>();
        if (takesPart(next)) {
            after.addAll(before);
            after.add(next);
        }
        held = after;
        if (revokedListeners.isEmpty()) return;
        releasing++;
        callAll(revokedListeners, key -> owns(before, key) && !owns(after, key));
        handoff.executor().execute(queueKey(), () -> {
            synchronized (handoff) {
                releasing--;
                handoff.scheduleEvaluation();
            }
        });
    }

    /** Acquires all keys that {@code next} assigns to this node. */
    void acquire(OwnerTable next) {
        if (!takesPart(next)) return;
        List<OwnerTable> before = held;
        held = List.of(next);
        if (before.isEmpty() || !before.stream().allMatch(next::includes))
            callAll(assignedListeners, key -> owns(List.of(next), key) && !owns(before, key));
    }

    private void callAll(List<Consumer<? super Predicate<String>>> listeners, Predicate<String> keys) {
        for (Consumer<? super Predicate<String>> listener : listeners)
            handoff.executor().execute(queueKey(), () -> call(listener, keys));
    }

    private void call(Consumer<? super Predicate<String>> listener, Predicate<String> keys) {
        synchronized (handoff) {
            workers.add(Thread.currentThread());
        }
        try {
            listener.accept(keys);
        } finally {
            synchronized (handoff) {
                workers.remove(Thread.currentThread());
            }
        }
    }
}
