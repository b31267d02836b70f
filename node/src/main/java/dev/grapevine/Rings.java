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
 * Holds a node's rings and runs their hand-off protocol. After each membership change, members go through two phases
 * and publish their progress as a {@link Statement}:
 * <ol>
 * <li>Once all have voted for the same view, each member releases the keys that this view assigns to others.
 * <li>Once all have released, each member acquires the keys assigned to it.
 * </ol>
 *
 * <p>Members without a ring, such as agents, vote as soon as any peer has one, so that they do not block the hand-off.
 */
final class Rings {
    private static final String FACT = StateKey.RING_PREFIX;
    static final int MOST_TAG_BYTES = StateKey.MAX_NAME_BYTES - FACT.length();
    private static final long LOOK_NANOS = 50_000_000; // minimum interval between evaluations
    private static final long AGAIN_NANOS = 500_000_000;
    private static final long AGREEMENT_NANOS = 2_000_000_000; // how long a leaving node waits for its peers' votes
    private static final long HAND_OVER_NANOS = 60_000_000_000L; // and for work on revoked keys to finish
    private static final long LONG_PAUSE_NANOS = 1_000_000_000; // shorter than any failover

    /** How long a node distrusts its view after startup or a pause. */
    private static final long UNSURE_NANOS = 1_000_000_000;

    private final Grapevine node;
    private final Driver driver;
    private final Lanes lanes;
    private final RingSettings settings;
    private final AtomicInteger pauses = new AtomicInteger(); // long pauses whose keys are not released yet
    private final Map<String, Ring> all = new ConcurrentSkipListMap<>(); // request handlers read it without the lock
    private final Map<String, Participants> byTag = new LinkedHashMap<>(); // guarded by this, like all below
    private long unsureUntilNanos;
    private long lookedNanos = Long.MIN_VALUE / 2;
    private long nextLookNanos = Long.MAX_VALUE;
    private @Nullable CompletableFuture<Void> handedOver; // null until the node starts leaving
    private volatile boolean isUsed; // whether this node or a peer has a ring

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

    /** Returns false once the node has stopped, and after a long pause until its keys are released. */
    boolean isAwake() {
        // The order matters: the machine reports a pause before it sets its next deadline.
        return !driver.isOverdue(LONG_PAUSE_NANOS)
                && pauses.get() == 0
                && !driver.closed().isDone();
    }

    /** Returns whether the current thread is running application code that a hand-off waits for. */
    synchronized boolean waitsForThisThread() {
        return all.values().stream().anyMatch(Ring::waitsForThisThread);
    }

    Lanes lanes() {
        return lanes;
    }

    String self() {
        return node.name();
    }

    /** Returns whether {@link #happened} needs this event. */
    static boolean concerns(Event event) {
        return event instanceof StateEvent.Changed change
                ? change.key().isRingKey() || RingSettings.isFact(change.key())
                : event instanceof MemberChanged
                        || event instanceof Paused paused && paused.pauseNanos() >= LONG_PAUSE_NANOS;
    }

    /** Called on the event loop. Rings have their own queue, so that application listeners cannot delay them. */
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

    /** Returns the ring with this name; null if this node has none. */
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

    /** Starts tracking a tag filter that a peer uses. Returns null and retries later if the command queue is full. */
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

    /** Releases all keys, since peers may have taken them over during the pause. */
    private synchronized void paused() {
        unsureUntilNanos = driver.nowNanos() + UNSURE_NANOS;
        for (Participants each : byTag.values()) each.unsettled();
        releaseAll();
        pauses.decrementAndGet();
    }

    // ---- hand-off ----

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
        if (nextLookNanos != atNanos || driver.closed().isDone()) return; // superseded by an earlier evaluation
        nextLookNanos = Long.MAX_VALUE;
        lookedNanos = driver.nowNanos();
        boolean settled = true;
        try {
            for (Participants each : byTag.values()) settled &= agree(each);
            settings.look();
        } catch (RejectedExecutionException overloaded) {
            settled = false;
        }
        // Poll as well: an incarnation can grow without an event if the suspicion never reached this node.
        if (!settled) lookAt(lookedNanos + AGAIN_NANOS);
        // Delayed, since peers must receive this node's last vote before they can take its keys.
        if (handedOver != null && isEmpty()) handedOver.completeOnTimeout(null, 2 * LOOK_NANOS, TimeUnit.NANOSECONDS);
    }

    /** Advances the hand-off as far as the votes allow. Returns whether it is complete. */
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

    /**
     * Retries a vote that was rejected because the node was overloaded or its state is full. No key moves in the
     * cluster until it succeeds.
     */
    private synchronized void stateAgain(Participants participants) {
        participants.lostOwn();
        lookAt(driver.nowNanos() + AGAIN_NANOS);
    }

    /**
     * Hands off this node's keys and stops acquiring new ones.
     *
     * @return completes when peers can take the keys, or after one minute
     */
    synchronized CompletableFuture<Void> handOver() {
        if (handedOver != null) return handedOver;
        CompletableFuture<Void> done = driver.promise();
        handedOver = done;
        if (isEmpty()) done.complete(null);
        // If peers do not agree in time, or the weight cannot be published, release unilaterally.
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

    /** Sets this node's weight to 0. Returns false if the tags have no room for it or the node is overloaded. */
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
