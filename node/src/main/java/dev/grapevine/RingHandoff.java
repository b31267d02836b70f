package dev.grapevine;

import dev.grapevine.RingMembers.View;
import dev.grapevine.RingMembers.Vote;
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
 * and publish their progress as a {@link Vote}:
 * <ol>
 * <li>Once all have voted for the same view, each member releases the keys that this view assigns to others.
 * <li>Once all have released, each member acquires the keys assigned to it.
 * </ol>
 *
 * <p>Members without a ring, such as agents, vote as soon as any peer has one, so that they do not block the hand-off.
 */
final class RingHandoff {
    private static final String VOTE_PREFIX = StateKey.RING_PREFIX;
    static final int MAX_TAG_BYTES = StateKey.MAX_NAME_BYTES - VOTE_PREFIX.length();
    private static final long EVALUATION_INTERVAL_NANOS = 50_000_000; // minimum interval between evaluations
    private static final long RETRY_NANOS = 500_000_000;
    private static final long AGREEMENT_TIMEOUT_NANOS =
            2_000_000_000; // how long a leaving node waits for its peers' votes
    private static final long HANDOFF_TIMEOUT_NANOS = 60_000_000_000L; // and for work on revoked keys to finish
    private static final long LONG_PAUSE_NANOS = 1_000_000_000; // shorter than any failover

    /** How long a node distrusts its view after startup or a pause. */
    private static final long STALE_VIEW_NANOS = 1_000_000_000;

    private final Grapevine node;
    private final Driver driver;
    private final KeyedExecutor executor;
    private final RingConfigChecker configChecker;
    private final AtomicInteger pauses = new AtomicInteger(); // long pauses whose keys are not released yet
    private final Map<String, Ring> ringsByName =
            new ConcurrentSkipListMap<>(); // request handlers read it without the lock
    private final Map<String, RingMembers> byTag = new LinkedHashMap<>(); // guarded by this, like all below
    private long staleUntilNanos;
    private long lastEvaluationNanos = Long.MIN_VALUE / 2;
    private long nextEvaluationNanos = Long.MAX_VALUE;
    private @Nullable CompletableFuture<Void> leaveHandoff; // null until the node starts leaving
    private volatile boolean isUsed; // whether this node or a peer has a ring

    RingHandoff(Grapevine node, Driver driver, KeyedExecutor executor) {
        this.node = node;
        this.driver = driver;
        this.executor = executor;
        this.staleUntilNanos = driver.startNanos() + STALE_VIEW_NANOS;
        this.configChecker = new RingConfigChecker(node, driver, ringsByName.values());
        driver.closed().thenRunAsync(this::releaseAll, driver.executor()); // the process may outlive its node
    }

    RingConfigChecker configChecker() {
        return configChecker;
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
        return ringsByName.values().stream().anyMatch(Ring::waitsForThisThread);
    }

    KeyedExecutor executor() {
        return executor;
    }

    String self() {
        return node.name();
    }

    /** Returns whether {@link #enqueue} needs this event. */
    static boolean concerns(Event event) {
        return event instanceof StateEvent.Changed change
                ? change.key().isRingKey() || RingConfigChecker.isConfigKey(change.key())
                : event instanceof MemberChanged
                        || event instanceof Paused paused && paused.pauseNanos() >= LONG_PAUSE_NANOS;
    }

    /** Called on the event loop. Rings have their own queue, so that application listeners cannot delay them. */
    void enqueue(Event event) {
        if (!isUsed && !(event instanceof StateEvent.Changed)) return;
        if (event instanceof Paused) pauses.incrementAndGet();
        executor.execute("rings", () -> onEvent(event));
    }

    Ring ring(String name) {
        Ring ring = ringsByName.get(name);
        return ring != null ? ring : add(name);
    }

    private synchronized Ring add(String name) {
        Ring ring = ringsByName.get(name);
        if (ring == null) {
            ring = new Ring(this, name, membersFor(""));
            ringsByName.put(name, ring);
            scheduleEvaluation();
        }
        return ring;
    }

    /** Returns the ring with this name; null if this node has none. */
    @Nullable
    Ring find(String name) {
        return ringsByName.get(name);
    }

    synchronized RingMembers membersFor(String tag) {
        RingMembers existing = byTag.get(tag);
        if (existing != null) return existing;
        isUsed = true;
        RingMembers created = new RingMembers(node, tag);
        node.state()
                .nodeState()
                .getStrings(node.members(), VOTE_PREFIX + tag)
                .forEach((member, text) -> created.recordVote(member, Vote.parse(text)));
        byTag.put(tag, created);
        return created;
    }

    private void onEvent(Event event) {
        switch (event) {
            case StateEvent.Changed change
            when change.key().isRingKey() -> {
                byte[] value = Replica.value(change.after());
                Vote vote = value == null ? null : Vote.parse(new String(value, StandardCharsets.UTF_8));
                synchronized (this) {
                    RingMembers existing = track(change.key().name().substring(VOTE_PREFIX.length()));
                    if (existing != null) existing.recordVote(change.key().owner(), vote);
                }
            }
            case Paused paused -> onPause();
            default -> scheduleEvaluation();
        }
    }

    /** Starts tracking a tag filter that a peer uses. Returns null and retries later if the command queue is full. */
    private synchronized @Nullable RingMembers track(String tag) {
        try {
            RingMembers existing = membersFor(tag);
            scheduleEvaluation();
            return existing;
        } catch (RejectedExecutionException e) {
            after(RETRY_NANOS).thenRunAsync(() -> track(tag), driver.executor());
            return null;
        }
    }

    /** Releases all keys, since peers may have taken them over during the pause. */
    private synchronized void onPause() {
        staleUntilNanos = driver.nowNanos() + STALE_VIEW_NANOS;
        for (RingMembers members : byTag.values()) members.markUnstable();
        releaseAll();
        pauses.decrementAndGet();
    }

    // ---- hand-off ----

    synchronized void scheduleEvaluation() {
        if (!byTag.isEmpty()) evaluateAt(Math.max(driver.nowNanos(), lastEvaluationNanos + EVALUATION_INTERVAL_NANOS));
    }

    private void evaluateAt(long atNanos) {
        if (nextEvaluationNanos <= atNanos) return;
        nextEvaluationNanos = atNanos;
        after(Math.max(1, atNanos - driver.nowNanos())).thenRunAsync(() -> evaluate(atNanos), driver.executor());
    }

    private CompletableFuture<Void> after(long nanos) {
        return driver.<Void>promise().completeOnTimeout(null, nanos, TimeUnit.NANOSECONDS);
    }

    private synchronized void evaluate(long atNanos) {
        if (nextEvaluationNanos != atNanos || driver.closed().isDone()) return; // superseded by an earlier evaluation
        nextEvaluationNanos = Long.MAX_VALUE;
        lastEvaluationNanos = driver.nowNanos();
        boolean stable = true;
        try {
            for (RingMembers members : byTag.values()) stable &= advance(members);
            configChecker.refresh();
        } catch (RejectedExecutionException e) {
            stable = false;
        }
        // Poll as well: an incarnation can grow without an event if the suspicion never reached this node.
        if (!stable) evaluateAt(lastEvaluationNanos + RETRY_NANOS);
        // Delayed, since peers must receive this node's last vote before they can take its keys.
        if (leaveHandoff != null && isEmpty())
            leaveHandoff.completeOnTimeout(null, 2 * EVALUATION_INTERVAL_NANOS, TimeUnit.NANOSECONDS);
    }

    /** Advances the hand-off as far as the votes allow. Returns whether it is complete. */
    private boolean advance(RingMembers members) {
        List<Ring> rings = ringsByName.values().stream()
                .filter(ring -> ring.members() == members)
                .toList();
        View view = members.view();
        if (rings.isEmpty() && !members.isUsedByOthers(view)) return true;
        boolean viewIsFresh = driver.nowNanos() - staleUntilNanos >= 0;
        boolean agreed = viewIsFresh && members.othersAgree(view, false);
        if (!agreed) members.markUnstable();
        boolean released = true;
        for (Ring ring : rings) {
            if (!ring.hasQuorum(view)) ring.release(OwnerTable.EMPTY);
            else if (agreed) ring.release(view.owners());
            released &= ring.hasReleased(view.owners());
        }
        if (viewIsFresh) publishVote(members, view, released, !rings.isEmpty());
        if (!agreed || !released || !members.othersAgree(view, true)) return false;
        members.markStable(view.hash());
        for (Ring ring : rings) if (ring.hasQuorum(view) && leaveHandoff == null) ring.acquire(view.owners());
        return true;
    }

    private void publishVote(RingMembers members, View view, boolean released, boolean uses) {
        for (Member self : view.live()) {
            if (!self.name().equals(node.name())) continue;
            boolean needed = members.includes(self) || !released;
            Vote vote = needed ? new Vote(self.generation(), view.hash(), released, uses) : null;
            if (!members.recordOwnVote(self, vote)) return;
            String key = VOTE_PREFIX + members.tag();
            CompletableFuture<WriteResult> written = vote == null
                    ? node.state().nodeState().remove(key)
                    : node.state().nodeState().put(key, vote.encode());
            written.whenCompleteAsync(
                    (update, error) -> {
                        if (error != null) retryVote(members);
                    },
                    driver.executor());
        }
    }

    /**
     * Retries a vote that was rejected because the node was overloaded or its state is full. No key moves in the
     * cluster until it succeeds.
     */
    private synchronized void retryVote(RingMembers members) {
        members.markOwnVoteUnpublished();
        evaluateAt(driver.nowNanos() + RETRY_NANOS);
    }

    /**
     * Hands off this node's keys and stops acquiring new ones.
     *
     * @return completes when peers can take the keys, or after one minute
     */
    synchronized CompletableFuture<Void> handOff() {
        if (leaveHandoff != null) return leaveHandoff;
        CompletableFuture<Void> done = driver.promise();
        leaveHandoff = done;
        if (isEmpty()) done.complete(null);
        // If peers do not agree in time, or the weight cannot be published, release unilaterally.
        else after(dropWeight() ? AGREEMENT_TIMEOUT_NANOS : 1).thenRunAsync(this::releaseAll, driver.executor());
        driver.closed().thenRun(() -> done.complete(null));
        return done.completeOnTimeout(null, HANDOFF_TIMEOUT_NANOS, TimeUnit.NANOSECONDS);
    }

    private boolean isEmpty() {
        return ringsByName.values().stream().allMatch(Ring::isEmpty);
    }

    private synchronized void releaseAll() {
        for (Ring ring : ringsByName.values()) ring.release(OwnerTable.EMPTY);
        scheduleEvaluation();
    }

    /** Sets this node's weight to 0. Returns false if the tags have no room for it or the node is overloaded. */
    private boolean dropWeight() {
        Map<String, String> tags = new TreeMap<>();
        try {
            node.member(node.name()).ifPresent(self -> tags.putAll(self.tags().asMap()));
            tags.put(RingMembers.WEIGHT, "0");
            node.setTags(tags).thenRun(this::scheduleEvaluation);
            return true;
        } catch (IllegalArgumentException | RejectedExecutionException e) {
            return false;
        }
    }
}
