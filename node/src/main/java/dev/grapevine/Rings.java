package dev.grapevine;

import dev.grapevine.Participants.Statement;
import dev.grapevine.Participants.View;
import dev.grapevine.core.Event;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent.MemberChanged;
import dev.grapevine.membership.MembershipEvent.Paused;
import dev.grapevine.runtime.Driver;
import dev.grapevine.state.StateEvent;
import dev.grapevine.state.StateKey;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * The rings of a node, and the agreement by which keys change hands. After each change of members it takes two steps,
 * which every member publishes as a {@link Statement}:
 *
 * <ol>
 *   <li>All have the same view. Then each member gives up the keys that others own in this view.
 *   <li>All have given up such keys. Then each member takes the keys that it owns.
 * </ol>
 *
 * <p>Members without a ring take part as soon as another one has a ring, so that an agent does not hold up the others.
 */
final class Rings {
    private static final String FACT = StateKey.RING_PREFIX;
    static final int MOST_TAG_BYTES = StateKey.MAX_NAME_BYTES - FACT.length();
    private static final long LOOK_NANOS = 50_000_000; // at most one look in this time
    private static final long AGAIN_NANOS = 500_000_000;
    private static final long AGREEMENT_NANOS = 2_000_000_000; // a node that leaves waits so long for the others
    private static final long HAND_OVER_NANOS = 60_000_000_000L; // and so long until work on lost keys has ended
    private static final long LONG_PAUSE_NANOS = 1_000_000_000; // others need longer to take over

    /** How long a node that has started, or was paused, may not know what the others know. */
    private static final long UNSURE_NANOS = 1_000_000_000;

    private final Grapevine node;
    private final Driver driver;
    private final Lanes lanes;
    private final RingSettings settings;
    private final AtomicInteger pauses = new AtomicInteger(); // after which the keys are still to be given up
    private final Map<String, Ring> all = new ConcurrentSkipListMap<>(); // calls look a ring up without the lock
    private final Map<String, Participants> byTag = new LinkedHashMap<>(); // guarded by this, like all below
    private long unsureUntilNanos;
    private long lookedNanos = Long.MIN_VALUE / 2;
    private long nextLookNanos = Long.MAX_VALUE;
    private @Nullable CompletableFuture<Void> handedOver; // null until the node begins to leave
    private volatile boolean isUsed; // by this node or another one

    Rings(Grapevine node, Driver driver, Lanes lanes) {
        this.node = node;
        this.driver = driver;
        this.lanes = lanes;
        this.unsureUntilNanos = driver.startNanos() + UNSURE_NANOS;
        this.settings = new RingSettings(node, driver, all.values());
        driver.closed().thenRunAsync(this::releaseAll, driver.work()); // the process may outlive its node
    }

    RingSettings settings() {
        return settings;
    }

    /** False once the node has stopped, and after a long pause until it has given up its keys. */
    boolean isAwake() {
        // In this order, since the machine reports a pause before it sets its next deadline.
        return !driver.isOverdue(LONG_PAUSE_NANOS)
                && pauses.get() == 0
                && !driver.closed().isDone();
    }

    /** Whether this thread runs code of the application that a hand-over waits for. */
    synchronized boolean waitsForThisThread() {
        return all.values().stream().anyMatch(Ring::waitsForThisThread);
    }

    Lanes lanes() {
        return lanes;
    }

    String self() {
        return node.name();
    }

    /** Whether {@link #happened} needs this event. */
    static boolean concerns(Event event) {
        return event instanceof StateEvent.Changed change
                ? change.key().isRingKey() || RingSettings.isFact(change.key())
                : event instanceof MemberChanged
                        || event instanceof Paused paused && paused.pauseNanos() >= LONG_PAUSE_NANOS;
    }

    /** Called on the loop. Rings have a lane of their own, so that no listener of the application holds them up. */
    void happened(Event event) {
        if (!isUsed && !(event instanceof StateEvent.Changed)) return;
        if (event instanceof Paused) pauses.incrementAndGet();
        lanes.execute("rings", () -> onEvent(event));
    }

    Ring ring(String name) {
        Ring ring = all.get(name);
        return ring != null ? ring : add(name);
    }

    private synchronized Ring add(String name) {
        Ring ring = all.get(name);
        if (ring == null) {
            ring = new Ring(this, name, participants(""));
            all.put(name, ring);
            lookSoon();
        }
        return ring;
    }

    /** The ring if this node has one of that name. */
    @Nullable
    Ring known(String name) {
        return all.get(name);
    }

    synchronized Participants participants(String tag) {
        Participants known = byTag.get(tag);
        if (known != null) return known;
        isUsed = true;
        Participants made = new Participants(node, tag);
        node.facts().texts(node.members(), FACT + tag).forEach((member, text) -> made.said(member, Statement.of(text)));
        byTag.put(tag, made);
        return made;
    }

    private void onEvent(Event event) {
        switch (event) {
            case StateEvent.Changed change
            when change.key().isRingKey() -> {
                byte[] value = Replica.value(change.after());
                Statement said = value == null ? null : Statement.of(new String(value, StandardCharsets.UTF_8));
                synchronized (this) {
                    Participants known = heardOf(change.key().name().substring(FACT.length()));
                    if (known != null) known.said(change.key().owner(), said);
                }
            }
            case Paused paused -> paused();
            default -> lookSoon();
        }
    }

    /** Another member uses this tag. Returns null if this node is overloaded; it then reads all statements later. */
    private synchronized @Nullable Participants heardOf(String tag) {
        try {
            Participants known = participants(tag);
            lookSoon();
            return known;
        } catch (RejectedExecutionException overloaded) {
            after(AGAIN_NANOS).thenRunAsync(() -> heardOf(tag), driver.work());
            return null;
        }
    }

    /** Others may have taken over this node's keys while it did not run. */
    private synchronized void paused() {
        unsureUntilNanos = driver.nowNanos() + UNSURE_NANOS;
        for (Participants each : byTag.values()) each.unsettled();
        releaseAll();
        pauses.decrementAndGet();
    }

    // ---- agreement

    synchronized void lookSoon() {
        if (!byTag.isEmpty()) lookAt(Math.max(driver.nowNanos(), lookedNanos + LOOK_NANOS));
    }

    private void lookAt(long atNanos) {
        if (nextLookNanos <= atNanos) return;
        nextLookNanos = atNanos;
        after(Math.max(1, atNanos - driver.nowNanos())).thenRunAsync(() -> look(atNanos), driver.work());
    }

    private CompletableFuture<Void> after(long nanos) {
        return driver.<Void>promise().completeOnTimeout(null, nanos, TimeUnit.NANOSECONDS);
    }

    private synchronized void look(long atNanos) {
        if (nextLookNanos != atNanos || driver.closed().isDone()) return; // an earlier look has replaced this one
        nextLookNanos = Long.MAX_VALUE;
        lookedNanos = driver.nowNanos();
        boolean settled = true;
        try {
            for (Participants each : byTag.values()) settled &= agree(each);
            settings.look();
        } catch (RejectedExecutionException overloaded) {
            settled = false;
        }
        // An incarnation can grow without an event, if the suspicion never reached this node.
        if (!settled) lookAt(lookedNanos + AGAIN_NANOS);
        // A little later, since the others must receive this node's last statement before they take its keys.
        if (handedOver != null && isEmpty()) handedOver.completeOnTimeout(null, 2 * LOOK_NANOS, TimeUnit.NANOSECONDS);
    }

    /** Takes the steps that are possible now. Returns whether there is nothing left to do. */
    private boolean agree(Participants participants) {
        List<Ring> rings = all.values().stream()
                .filter(ring -> ring.participants() == participants)
                .toList();
        View view = participants.view();
        if (rings.isEmpty() && !participants.isUsedByOthers(view)) return true;
        boolean sure = driver.nowNanos() - unsureUntilNanos >= 0;
        boolean seen = sure && participants.othersAgree(view, false);
        if (!seen) participants.unsettled();
        boolean released = true;
        for (Ring ring : rings) {
            if (!ring.isEnough(view)) ring.release(OwnerTable.EMPTY);
            else if (seen) ring.release(view.owners());
            released &= ring.hasReleased(view.owners());
        }
        if (sure) state(participants, view, released, !rings.isEmpty());
        if (!seen || !released || !participants.othersAgree(view, true)) return false;
        participants.settled(view.hash());
        for (Ring ring : rings) if (ring.isEnough(view) && handedOver == null) ring.take(view.owners());
        return true;
    }

    private void state(Participants participants, View view, boolean released, boolean uses) {
        for (Member self : view.live()) {
            if (!self.name().equals(node.name())) continue;
            boolean needed = participants.includes(self) || !released;
            Statement now = needed ? new Statement(self.generation(), view.hash(), released, uses) : null;
            if (!participants.says(self, now)) return;
            String fact = FACT + participants.tag();
            CompletableFuture<Update> written =
                    now == null ? node.facts().remove(fact) : node.facts().put(fact, now.text());
            written.whenCompleteAsync(
                    (update, failed) -> {
                        if (failed != null) stateAgain(participants);
                    },
                    driver.work());
        }
    }

    /** A node that is overloaded or full refuses writes. No key moves in the cluster until it repeats its statement. */
    private synchronized void stateAgain(Participants participants) {
        participants.lostOwn();
        lookAt(driver.nowNanos() + AGAIN_NANOS);
    }

    /**
     * Gives this node's keys to the others, and takes none from now on.
     *
     * @return completes when the others know that they may take them, and at the latest after a minute
     */
    synchronized CompletableFuture<Void> handOver() {
        if (handedOver != null) return handedOver;
        CompletableFuture<Void> done = driver.promise();
        handedOver = done;
        if (isEmpty()) done.complete(null);
        // If the others do not agree in time, or cannot be told, the node gives up its keys by itself.
        else after(dropWeight() ? AGREEMENT_NANOS : 1).thenRunAsync(this::releaseAll, driver.work());
        driver.closed().thenRun(() -> done.complete(null));
        return done.completeOnTimeout(null, HAND_OVER_NANOS, TimeUnit.NANOSECONDS);
    }

    private boolean isEmpty() {
        return all.values().stream().allMatch(Ring::isEmpty);
    }

    private synchronized void releaseAll() {
        for (Ring ring : all.values()) ring.release(OwnerTable.EMPTY);
        lookSoon();
    }

    /** Returns false if this node's tags have no room for the weight, or the node is overloaded. */
    private boolean dropWeight() {
        Map<String, String> tags = new TreeMap<>();
        try {
            node.member(node.name()).ifPresent(self -> tags.putAll(self.tags().asMap()));
            tags.put(Participants.WEIGHT, "0");
            node.setTags(tags).thenRun(this::lookSoon);
            return true;
        } catch (IllegalArgumentException | RejectedExecutionException refused) {
            return false;
        }
    }
}
