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
 * Divides keys among the live members. Every member computes the owner of a key without a message. A member that joins
 * or leaves moves only its own keys.
 *
 * <pre>{@code
 * Ring jobs = node.ring("jobs");
 * jobs.owner("invoice-7");                                                // the same on every member
 * jobs.onGain(mine -> allJobs.stream().filter(mine).forEach(this::start));
 * jobs.onLoss(lost -> List.copyOf(running).stream().filter(lost).forEach(this::stop)); // the next begins after this
 * }</pre>
 *
 * <p>A member's tag {@code weight}, a whole number from 0 to 1000, is its share of the keys relative to others; without
 * the tag it is 1. Its tag {@code zone} names the place where it runs, for {@link #owners}.
 *
 * <p>A key changes its owner in order. The old owner's {@link #onLoss} returns before the new owner {@link #owns} the
 * key, and so do its handlers for {@link Grapevine#askOwner}. All members must agree on who takes part.
 *
 * <p>A member needs some seconds to notice a partition, or that others wrongly declared it failed. During that time a
 * key can have two owners. If that must never happen, use a database lock with a fencing token.
 */
public final class Ring {
    private final Rings rings;
    private final String name;
    private final long salt;
    private volatile Participants participants;
    private volatile int expected; // 0 without a quorum
    private volatile List<OwnerTable> held = List.of(); // this node owns what all of them assign to it
    private final CopyOnWriteArrayList<Consumer<? super Predicate<String>>> gains = new CopyOnWriteArrayList<>();
    private final CopyOnWriteArrayList<Consumer<? super Predicate<String>>> losses = new CopyOnWriteArrayList<>();
    private int releasing; // listeners for lost keys that have not returned; guarded by rings

    private final List<String> called = new ArrayList<>(); // keys whose handlers run; guarded by rings
    private final List<Thread> workers = new ArrayList<>(); // which run those, or a listener; guarded by rings

    Ring(Rings rings, String name, Participants participants) {
        this.rings = rings;
        this.name = name;
        this.salt = Hash.of(name);
        this.participants = participants;
    }

    /**
     * Lets only members with this tag take part, and not all. Choose the same on every node, also on those that only ask
     * for owners.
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
            release(OwnerTable.EMPTY); // the members with this tag have not agreed to what this node holds
            rings.lookSoon();
        }
        return this;
    }

    /**
     * Lets keys have owners only while more than half of the expected members take part. So the smaller side of a
     * partition owns nothing. Choose the same on every node.
     *
     * @param expected how many members usually take part, {@code >= 1}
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

    /** The owner of a key as this node sees the cluster; empty if no member takes part, or too few. */
    public Optional<String> owner(String key) {
        View view = participants.view();
        return isEnough(view) ? view.owners().owner(slot(key)) : Optional.empty();
    }

    /**
     * The members for a key and its copies, the {@link #owner} first. They are in different zones if possible.
     *
     * @param count most members to return, {@code >= 0}
     */
    public List<String> owners(String key, int count) {
        if (count < 0) throw new IllegalArgumentException("a key cannot have " + count + " owners");
        View view = participants.view();
        return isEnough(view) ? view.owners().owners(slot(key), count) : List.of();
    }

    /**
     * Whether this node may work on a key now. If so, the earlier owner has released the key, and no other member takes
     * it before this node has released it.
     */
    public boolean owns(String key) {
        return rings.isAwake() && holds(key);
    }

    /** Whether all members that take part agree on who they are, so that {@link #owner} is the same everywhere. */
    public boolean isSettled() {
        return rings.isAwake() && participants.isSettled() && isEnough(participants.view());
    }

    /**
     * What is wrong with this ring, as a sentence; empty if nothing. Another member may have chosen another {@link #tag}
     * or {@link #quorum}, or have an unreadable weight. Too few may take part for the quorum, or so many that both sides
     * of a partition could have one. The node also logs this.
     */
    public Optional<String> problem() {
        return rings.settings().problem(this);
    }

    /**
     * Adds a listener for keys that this node gains. It receives the keys that the node already owns at once. The
     * listeners of a ring run one after another and may block.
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
     * Adds a listener for keys that this node loses. Their next owner waits until the listener returns. A handler for
     * such a key may still run meanwhile; the next owner waits for that too.
     */
    public Subscription onLoss(Consumer<? super Predicate<String>> listener) {
        losses.add(listener);
        return () -> losses.remove(listener);
    }

    /** The ring's name. */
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

    /** A call for a key begins, if this node owns it. The key then has no next owner until {@link #endCall}. */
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

    // ---- Called by Rings, which guards what follows.

    Participants participants() {
        return participants;
    }

    boolean isEnough(View view) {
        return view.size() >= needed();
    }

    /** How many members usually take part; 0 without a quorum. */
    int expected() {
        return expected;
    }

    /** How many members must take part. */
    int needed() {
        int all = expected;
        return all == 0 ? 0 : all / 2 + 1;
    }

    boolean waitsForThisThread() {
        return workers.contains(Thread.currentThread());
    }

    /** Whether this node owns nothing, and no work on lost keys runs. */
    boolean isEmpty() {
        return held.isEmpty() && !isReleasing();
    }

    private boolean isReleasing() {
        return releasing > 0 || !called.stream().allMatch(this::holds);
    }

    /** Whether this node holds no key that another one owns in this table. */
    boolean hasReleased(OwnerTable next) {
        return !isReleasing() && (held.isEmpty() || keepsAll(next));
    }

    // With fewer participants than before, each owns at least what it owned.
    private boolean keepsAll(OwnerTable next) {
        return takesPart(next) && held.stream().anyMatch(table -> table.includes(next));
    }

    private boolean takesPart(OwnerTable table) {
        return table.participants().stream().anyMatch(each -> each.name().equals(rings.self()));
    }

    /** Releases the keys that others own in this table. */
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

    /** Takes all keys that this node owns in this table. */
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
