package dev.grapevine;

import dev.grapevine.Participants.View;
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
 * }</pre> <p>A member's {@code weight} tag, an integer from 0 to 1000 (default 1), sets its relative share of the keys. Its {@code zone} tag names its failure domain, for {@link #owners}. <p>Hand-off is ordered: the old owner's {@link #onLoss} listeners and {@link Rpc#requestOwner} handlers return before the new owner {@link #owns} the key. This requires all members to agree on the membership. <p>Ownership is not a lock. A member that is partitioned, or was falsely declared failed, keeps its keys until it notices, which can take minutes; until then a key has two owners. If that must never happen, use a lock with a fencing token in a database.
 */
public final class Ring {
    private final Rings rings;
    private final String name;
    private final long salt;
    private volatile Participants participants;
    private volatile int expected; // 0 without a quorum
    private volatile List<OwnerTable> held = List.of(); // this node owns the keys that all of these tables assign to it
    private final CopyOnWriteArrayList<Consumer<? super Predicate<String>>> gains = new CopyOnWriteArrayList<>();
    private final CopyOnWriteArrayList<Consumer<? super Predicate<String>>> losses = new CopyOnWriteArrayList<>();
    private int releasing; // revocations whose listeners have not returned; guarded by rings

    private final List<String> called = new ArrayList<>(); // keys with a running request handler; guarded by rings
    private final List<Thread> workers =
            new ArrayList<>(); // threads in such a handler or in a listener; guarded by rings

    Ring(Rings rings, String name, Participants participants) {
        this.rings = rings;
        this.name = name;
        this.salt = Hash.of(name);
        this.participants = participants;
    }

    /**
     * Restricts the ring to members with this tag. Use the same filter on every node, including those that only look up
     * owners.
     */
    public Ring tag(String key, String value) {
        if (key.isEmpty() || key.indexOf('=') >= 0)
            throw new IllegalArgumentException("a ring cannot choose members by the tag \"" + key + "\"");
        String tag = key + "=" + value;
        if (Wire.utf8Size(tag) > Rings.MOST_TAG_BYTES)
            throw new IllegalArgumentException("the tag of a ring has up to " + Rings.MOST_TAG_BYTES
                    + " bytes of UTF-8, not " + Wire.utf8Size(tag));
        synchronized (rings) {
            if (tag.equals(participants.tag())) return this;
            participants = rings.participants(tag);
            release(OwnerTable.EMPTY); // the new set of members has not agreed to this node's keys
            rings.lookSoon();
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
        if (expected < 1) throw new IllegalArgumentException("a ring has at least 1 member, not " + expected);
        synchronized (rings) {
            this.expected = expected;
            if (!held.isEmpty() && !isEnough(participants.view())) release(OwnerTable.EMPTY);
            rings.lookSoon();
        }
        return this;
    }

    /** Returns the owner of a key in this node's view; empty if the ring has no members or no quorum. */
    public Optional<String> owner(String key) {
        View view = participants.view();
        return isEnough(view) ? view.owners().owner(slot(key)) : Optional.empty();
    }

    /**
     * Returns the preference list for replicating a key, starting with its {@link #owner} and spread across zones if
     * possible.
     *
     * @param count maximum number of members, {@code >= 0}
     */
    public List<String> owners(String key, int count) {
        if (count < 0) throw new IllegalArgumentException("a key cannot have " + count + " owners");
        View view = participants.view();
        return isEnough(view) ? view.owners().owners(slot(key), count) : List.of();
    }

    /**
     * Returns whether this node currently owns the key. Outside partitions and false failure declarations, the previous
     * owner has released it, and no other member takes it until this node has.
     */
    public boolean owns(String key) {
        return rings.isAwake() && holds(key);
    }

    /** Returns whether all members have voted for this node's current view, so that no rebalance is in progress. */
    public boolean isSettled() {
        return rings.isAwake() && participants.isSettled() && isEnough(participants.view());
    }

    /**
     * Returns a warning about the ring's configuration; empty if there is none. Detects members with a different {@link
     * #tag} or {@link #quorum}, invalid weights, a missing quorum, and a ring so large that both sides of a partition
     * could have a quorum. The node also logs these warnings.
     */
    public Optional<String> problem() {
        return rings.settings().problem(this);
    }

    /**
     * Adds a listener for keys assigned to this node. It is first called with the keys that the node already owns. A
     * ring's listeners run sequentially and may block.
     */
    public Subscription onGain(Consumer<? super Predicate<String>> listener) {
        synchronized (rings) {
            gains.add(listener);
            List<OwnerTable> now = held;
            if (!now.isEmpty()) callAll(List.of(listener), key -> owns(now, key));
        }
        return () -> gains.remove(listener);
    }

    /**
     * Adds a listener for keys revoked from this node. The next owner waits until the listener has returned, and for
     * any request handlers still running for those keys.
     */
    public Subscription onLoss(Consumer<? super Predicate<String>> listener) {
        losses.add(listener);
        return () -> losses.remove(listener);
    }

    /** Returns the ring's name. */
    public String name() {
        return name;
    }

    @Override
    public String toString() {
        View view = participants.view();
        String state = !isEnough(view) ? ", " + needed() + " needed" : isSettled() ? "" : ", not settled";
        return "ring " + name + " (" + view.size() + (view.size() == 1 ? " member" : " members") + state + ")";
    }

    private String lane() {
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
        for (OwnerTable table : tables) if (!table.owner(slot).orElse("").equals(rings.self())) return false;
        return !tables.isEmpty();
    }

    /** Returns whether this node owns the key, and if so delays its hand-off until {@link #endCall}. */
    boolean beginCall(String key) {
        synchronized (rings) {
            if (!owns(key)) return false;
            called.add(key);
            workers.add(Thread.currentThread());
            return true;
        }
    }

    void endCall(String key) {
        synchronized (rings) {
            called.remove(key);
            workers.remove(Thread.currentThread());
            if (!holds(key)) rings.lookSoon();
        }
    }

    // ---- called by RingHandoff, with its lock held ----

    Participants participants() {
        return participants;
    }

    boolean isEnough(View view) {
        return view.size() >= needed();
    }

    /** Returns the expected number of members; 0 without a quorum. */
    int expected() {
        return expected;
    }

    /** Returns the quorum size; 0 without a quorum. */
    int needed() {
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
        return releasing > 0 || !called.stream().allMatch(this::holds);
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
        return table.participants().stream().anyMatch(each -> each.name().equals(rings.self()));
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
        if (losses.isEmpty()) return;
        releasing++;
        callAll(losses, key -> owns(before, key) && !owns(after, key));
        rings.lanes().execute(lane(), () -> {
            synchronized (rings) {
                releasing--;
                rings.lookSoon();
            }
        });
    }

    /** Acquires all keys that {@code next} assigns to this node. */
    void take(OwnerTable next) {
        if (!takesPart(next)) return;
        List<OwnerTable> before = held;
        held = List.of(next);
        if (before.isEmpty() || !before.stream().allMatch(next::includes))
            callAll(gains, key -> owns(List.of(next), key) && !owns(before, key));
    }

    private void callAll(List<Consumer<? super Predicate<String>>> listeners, Predicate<String> keys) {
        for (Consumer<? super Predicate<String>> listener : listeners)
            rings.lanes().execute(lane(), () -> call(listener, keys));
    }

    private void call(Consumer<? super Predicate<String>> listener, Predicate<String> keys) {
        synchronized (rings) {
            workers.add(Thread.currentThread());
        }
        try {
            listener.accept(keys);
        } finally {
            synchronized (rings) {
                workers.remove(Thread.currentThread());
            }
        }
    }
}
