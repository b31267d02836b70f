package dev.grapevine.state;

import dev.grapevine.core.Address;
import dev.grapevine.core.Limits;
import dev.grapevine.internal.Timers;
import dev.grapevine.protocol.ProtocolContext;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** What all parts of a {@link StateReplica} share: the store, the members and the time. It leads to no other part, and sends nothing. */
final class ReplicaContext {
    enum Timer {
        EXCHANGE,
        HEARTBEAT,
        CROSS_ZONES,
        SERVE,
        ADMIT,
        WATCH,
        TRACK,
        COLLECT,
        SWEEP,
        COMPACT,
        CHECKPOINT,
        REQUEST_RETIRED,
        ASK_RIVAL,
        EXPIRE_NODE_STATE,
        EXPIRE_VALUES,
        PURGE,
        EXPIRE,
        AUDIT,
        NEXT_SLICE
    }

    final StateSettings settings;
    final Limits limits;
    final RandomGenerator random;
    final StateStore store;
    final Timers<Timer> timers = new Timers<>();
    final HybridClock clock = new HybridClock();
    final ReplicaMembers members = new ReplicaMembers();
    final Set<Origin> written = new LinkedHashSet<>(); // by the current input
    private final Consumer<StateEvent> events;

    Origin nodeStateOrigin;
    Origin sharedOrigin;
    LiveView view = LiveView.EMPTY;
    boolean isJoining; // this node has not reached the cluster yet
    boolean isColdStart; // it has stopped waiting for that
    long nowNanos;
    private @Nullable ProtocolContext node;

    ReplicaContext(
            String name,
            long generation,
            StateSettings settings,
            RandomGenerator random,
            StateStore store,
            Consumer<StateEvent> events) {
        this.settings = settings;
        limits = settings.limits();
        this.random = random;
        this.store = store;
        this.events = events;
        nodeStateOrigin = new Origin(name, generation, false);
        sharedOrigin = new Origin(name, generation, true);
    }

    void begin(ProtocolContext current) {
        node = current;
        nowNanos = current.nowNanos();
    }

    /** Returns the node, during an input. */
    ProtocolContext node() {
        return Objects.requireNonNull(node);
    }

    /** Returns by how much the wall clock is ahead of the monotonic one. That changes when the wall clock steps. */
    long clockOffsetMillis() {
        return clock.wallMillis() - nowNanos / 1_000_000;
    }

    /** Returns the origin with which this node writes that key. */
    Origin originFor(StateKey key) {
        return key.isShared() ? sharedOrigin : nodeStateOrigin;
    }

    List<Origin> localOrigins() {
        return List.of(nodeStateOrigin, sharedOrigin);
    }

    boolean isLocalOrigin(long origin) {
        return origin == sharedOrigin.hash() || origin == nodeStateOrigin.hash();
    }

    /** Returns the highest version that the store has of an origin; 0 if it has none. */
    long versionOf(long origin) {
        OriginLog log = store.logs.get(origin);
        return log == null ? 0 : log.maxVersion;
    }

    /** Returns the address of a member of the view, wrapping around. It may change while the view stays the same. */
    Address addressOf(int index) {
        return Objects.requireNonNull(members.get(view.names().get(index % view.size())))
                .address();
    }

    /** Records a local write. All that one input causes are spread together. */
    void onLocalWrite(Origin origin) {
        written.add(origin);
    }

    void publish(StateEvent event) {
        events.accept(event);
    }

    /** Makes sure that a timer fires by this time, but after the current input. */
    void schedule(Timer timer, long atNanos) {
        long dueNanos = Math.max(nowNanos + 1, atNanos);
        if (dueNanos < timers.deadlineNanos(timer)) timers.set(timer, dueNanos);
    }
}
