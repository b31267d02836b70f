package dev.grapevine;

import dev.grapevine.runtime.Driver;
import dev.grapevine.state.Namespaces;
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
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The local replica, shared by all of a node's collections. Reads run on the caller's thread; writes are commands to
 * the machine.
 */
record Replica(String owner, Driver driver, StateReplica machine, ListenerRegistry listeners, WriteBatcher writes) {
    Replica(String owner, Driver driver, StateReplica machine, ListenerRegistry listeners) {
        this(owner, driver, machine, listeners, new WriteBatcher(driver, machine.settings()));
    }

    /** Returns the store. Most of its methods need {@link Driver#read}; {@link StateStore} names those that do not. */
    StateStore store() {
        beforeRead();
        return machine.store();
    }

    private void beforeRead() {
        driver.checkCaller();
        writes.awaitOwnWrites();
    }

    /** Returns a function from a name to its winning value, in a node's state or in a collection. */
    Function<String, Optional<byte[]>> reader(String node, String namespace) {
        Function<String, byte @Nullable []> values = machine.store().latestValues(node, namespace);
        return name -> {
            beforeRead();
            return Optional.ofNullable(values.apply(name));
        };
    }

    /** Returns the keys of a namespace that have this prefix and a value, in ascending order. */
    Set<String> names(String namespace, String prefix) {
        StateKey.checkName(Objects.requireNonNull(prefix, "prefix must not be null"));
        Set<String> names = new TreeSet<>();
        Namespaces.forEachEntry(store(), namespace, (key, entry) -> {
            if (entry.hasValue() && key.name().startsWith(prefix)) names.add(key.name());
        });
        return names;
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
        Objects.requireNonNull(timeToLive, "timeToLive must not be null");
        if (!timeToLive.isPositive()
                || timeToLive.compareTo(Duration.ofMillis(StateCommand.Write.MAX_TIME_TO_LIVE_MILLIS)) > 0)
            throw new IllegalArgumentException("timeToLive must be positive and at most 1000 years: " + timeToLive);
        return write(key, value, context, lww, timeToLive.plusNanos(999_999).toMillis());
    }

    private CompletableFuture<WriteResult> write(
            StateKey key,
            byte @Nullable [] value,
            @Nullable VersionVector context,
            boolean lww,
            long timeToLiveMillis) {
        byte[] copy = value == null ? null : value.clone();
        return update(
                new StateCommand.Write(key, copy, context == null ? null : context.bytes(), lww, timeToLiveMillis));
    }

    /** Writes all values, or none if one is invalid, and returns the last write once all have succeeded. */
    CompletableFuture<WriteResult> writeAll(Map<String, byte[]> values, Function<String, StateKey> keys, boolean lww) {
        List<StateCommand.Write> updates = new ArrayList<>(values.size());
        values.forEach(
                (name, value) -> updates.add(new StateCommand.Write(keys.apply(name), value.clone(), null, lww)));
        updates.forEach(StateCommand.Write::check);
        CompletableFuture<WriteResult> all = driver.promise();
        all.complete(new WriteResult(null, driver));
        for (StateCommand.Write update : updates) all = all.thenCombine(writes.add(update), (earlier, later) -> later);
        return all;
    }

    CompletableFuture<WriteResult> update(StateCommand.Update update) {
        update.check();
        return writes.add(update);
    }

    Subscription listen(Predicate<StateKey> keys, Consumer<StateEvent.Changed> listener) {
        return listeners.addCoalescing(Coalescing.STATE, change -> keys.test(change.key()), listener);
    }

    Subscription listen(String namespace, Predicate<String> names, Consumer<StateEvent.Changed> listener) {
        return listen(key -> key.namespace().equals(namespace) && names.test(key.name()), listener);
    }
}
