package dev.grapevine.node.state;

import dev.grapevine.Subscription;
import dev.grapevine.WriteResult;
import dev.grapevine.internal.CommandRejectedException;
import dev.grapevine.node.listeners.Coalescing;
import dev.grapevine.node.listeners.ListenerRegistry;
import dev.grapevine.runtime.Driver;
import dev.grapevine.state.CounterState;
import dev.grapevine.state.StateCommand;
import dev.grapevine.state.StateEvent;
import dev.grapevine.state.StateKey;
import dev.grapevine.state.StateReplica;
import dev.grapevine.state.StateStore;
import dev.grapevine.state.VersionVector;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The local replica, shared by all of a node's collections. Reads run on the caller's thread; writes are commands to
 * the machine.
 */
public record Replica(
        String owner,
        Driver driver,
        StateReplica machine,
        ListenerRegistry listeners,
        WriteBuffer writes,
        DecodedValues decoded) {
    private static final int WRITES_PER_PART = 1000;

    /** Returns the store, which may lack accepted writes. Most of its methods need {@link Driver#read}; {@link StateStore} names those that do not. */
    public StateStore store() {
        beforeRead();
        return machine.store();
    }

    void beforeRead() {
        driver.checkCaller();
        writes.awaitOwnWrites();
    }

    /** Returns the number of keys with a value. */
    int size() {
        StateStore store = store();
        List<AcceptedWrites> batches = writes.unapplied();
        return SizeChange.apply(store.size(), batches, AcceptedWrites::totalChange);
    }

    /** Returns the value of a counter whose increments have this key. */
    public long counterValue(String name, StateKey key) {
        StateStore store = store();
        List<AcceptedWrites> batches = writes.unapplied().stream()
                .filter(batch -> batch.get(key) != null)
                .toList();
        // A batch that is being applied could count twice, so it is waited for.
        for (int i = 0; i < batches.size(); i++) {
            AcceptedWrites oldest = batches.get(i);
            long value = oldest.isTaken() ? 0 : CounterState.value(store, name);
            for (AcceptedWrites batch : batches.subList(i, batches.size()))
                if (batch.get(key) instanceof StateCommand.Increment increment) value += increment.delta();
            if (!oldest.isTaken()) return value;
            driver.join(oldest.lastWrites.exceptionally(error -> List.of()));
        }
        return CounterState.value(store, name);
    }

    /** Like {@link #afterAcceptedWrites}, also for writes that wait, which may take as long as flow control does. */
    public <T> CompletableFuture<T> afterAllWrites(Supplier<CompletableFuture<T>> action) {
        CompletableFuture<?> waiting = writes.afterWaitingWrites();
        if (waiting.isDone()) return afterAcceptedWrites(action);
        CompletableFuture<Boolean> applied = driver.promise();
        waiting.thenRunAsync(() -> applied.complete(true), driver.executor());
        return applied.thenCompose(done -> afterAcceptedWrites(action));
    }

    /** Starts an action once the writes that were accepted so far are applied. */
    public <T> CompletableFuture<T> afterAcceptedWrites(Supplier<CompletableFuture<T>> action) {
        List<AcceptedWrites> batches = writes.unapplied();
        if (batches.isEmpty()) return action.get();
        CompletableFuture<Boolean> applied = driver.promise();
        batches.getLast()
                .lastWrites
                .whenCompleteAsync(
                        (last, error) -> {
                            if (error == null) applied.complete(true);
                            else applied.completeExceptionally(error);
                        },
                        driver.executor());
        return applied.thenCompose(done -> action.get());
    }

    /**
     * Writes a value, or deletes it if {@code value} is null.
     *
     * @param context the causal context that the write supersedes; null for everything on this replica
     * @param lww whether conflicts are resolved by LWW
     */
    CompletableFuture<WriteResult> write(
            StateKey key, byte @Nullable [] value, @Nullable VersionVector context, boolean lww) {
        return write(key, value, context, lww, 0);
    }

    /** Writes a value that expires; throws {@link IllegalArgumentException} if the time is out of range. */
    CompletableFuture<WriteResult> write(
            StateKey key, byte[] value, @Nullable VersionVector context, boolean lww, Duration timeToLive) {
        Objects.requireNonNull(value, "value must not be null");
        return write(key, value, context, lww, toMillis(timeToLive));
    }

    /** Rounds a time to live up; throws {@link IllegalArgumentException} if it is out of range. */
    static long toMillis(Duration timeToLive) {
        Objects.requireNonNull(timeToLive, "timeToLive must not be null");
        if (!timeToLive.isPositive()
                || timeToLive.compareTo(Duration.ofMillis(StateCommand.Write.MAX_TIME_TO_LIVE_MILLIS)) > 0)
            throw new IllegalArgumentException("timeToLive must be positive and at most 1000 years: " + timeToLive);
        return timeToLive.plusNanos(999_999).toMillis();
    }

    private CompletableFuture<WriteResult> write(
            StateKey key,
            byte @Nullable [] value,
            @Nullable VersionVector context,
            boolean lww,
            long timeToLiveMillis) {
        byte[] copy = value == null ? null : value.clone();
        return update(
                key,
                new StateCommand.Write(key, copy, context == null ? null : context.bytes(), lww, timeToLiveMillis));
    }

    /** Writes all values, or none if one is invalid, and returns the last write once all have succeeded. */
    CompletableFuture<WriteResult> writeAll(Map<String, byte[]> values, Function<String, StateKey> keys, boolean lww) {
        List<StateCommand.Write> updates = new ArrayList<>(values.size());
        values.forEach(
                (name, value) -> updates.add(new StateCommand.Write(keys.apply(name), value.clone(), null, lww)));
        try {
            updates.forEach(StateCommand.Write::check);
        } catch (CommandRejectedException e) {
            return writes.reject(e);
        }
        return addAll(keys.apply(""), updates);
    }

    /** Writes to any number of keys, a part at a time, so that the write queue does not overflow. */
    public CompletableFuture<WriteResult> writeInParts(
            StateKey collection, Set<String> names, Function<String, StateCommand.Write> write) {
        List<String> all = List.copyOf(names);
        CompletableFuture<WriteResult> last = addAll(collection, List.of());
        for (int from = 0; from < all.size(); from += WRITES_PER_PART) {
            List<String> part = all.subList(from, Math.min(all.size(), from + WRITES_PER_PART));
            last = last.thenCompose(
                    earlier -> addAll(collection, part.stream().map(write).toList()));
        }
        return last;
    }

    /** Without updates, the result still stands for this node's earlier writes, such as the call that this one retries. */
    private CompletableFuture<WriteResult> addAll(StateKey collection, List<StateCommand.Write> updates) {
        CompletableFuture<WriteResult> all = driver.promise();
        all.complete(new LocalWriteResult(collection, new CompletableFuture<>(), driver));
        for (StateCommand.Write update : updates)
            all = all.thenCombine(writes.add(update.key(), update), (earlier, later) -> later);
        return all;
    }

    CompletableFuture<WriteResult> update(StateKey key, StateCommand.Update update) {
        try {
            update.check();
        } catch (CommandRejectedException e) {
            return writes.reject(e);
        }
        return writes.add(key, update);
    }

    Subscription listen(Predicate<StateKey> keys, Consumer<StateEvent.Changed> listener) {
        return listeners.addCoalescing(Coalescing.STATE, change -> keys.test(change.key()), listener);
    }

    Subscription listen(String namespace, Predicate<String> names, Consumer<StateEvent.Changed> listener) {
        return listen(key -> key.namespace().equals(namespace) && names.test(key.name()), listener);
    }
}
