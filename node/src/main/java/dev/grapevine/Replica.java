package dev.grapevine;

import dev.grapevine.core.Command;
import dev.grapevine.runtime.Driver;
import dev.grapevine.state.Entry;
import dev.grapevine.state.Namespaces;
import dev.grapevine.state.StateCommand;
import dev.grapevine.state.StateEvent;
import dev.grapevine.state.StateKey;
import dev.grapevine.state.StateReplica;
import dev.grapevine.state.StateStore;
import dev.grapevine.state.VersionVector;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The local replica, shared by all of a node's collections. Reads are local; writes are commands to the machine. */
record Replica(String owner, Driver driver, Supplier<StateReplica> machine, Listeners listeners) {
    <T> T read(Function<StateStore, T> question) {
        return driver.read(() -> question.apply(machine.get().store()));
    }

    /** Returns the winning value of a key; empty if there is none. */
    Optional<byte[]> latest(StateKey key) {
        return read(store -> Optional.ofNullable(value(store.get(key))));
    }

    /** Returns a copy of the winning value; null if there is none. */
    static byte @Nullable [] value(@Nullable Entry entry) {
        return entry == null || !entry.hasValue()
                ? null
                : entry.latest().value().bytes().clone();
    }

    /** Returns the keys of a namespace that have a value, in ascending order. */
    Set<String> names(String space) {
        return read(store -> {
            Set<String> names = new TreeSet<>();
            for (Map.Entry<StateKey, Entry> each :
                    Namespaces.entriesOf(store, space).entrySet())
                if (each.getValue().hasValue()) names.add(each.getKey().name());
            return names;
        });
    }

    /**
     * Writes a value, or deletes it if {@code value} is null.
     *
     * @param key creates the key; throws if it is too long
     * @param seen the causal context that the write supersedes; null for everything on this replica
     * @param stamped whether conflicts are resolved by LWW
     */
    CompletableFuture<Update> write(
            Supplier<StateKey> key, byte @Nullable [] value, @Nullable VersionVector seen, boolean stamped) {
        byte[] copy = value == null ? null : value.clone();
        try {
            return update(new StateCommand.Write(key.get(), copy, seen == null ? null : seen.bytes(), stamped));
        } catch (IllegalArgumentException tooLong) {
            return CompletableFuture.failedFuture(tooLong);
        }
    }

    CompletableFuture<Update> update(Command command) {
        return driver.command(command, answer -> new Update((dev.grapevine.state.LocalWrite) answer, driver));
    }

    Subscription listen(Predicate<StateKey> keys, Consumer<StateEvent.Changed> listener) {
        return listeners.add(event -> {
            if (event instanceof StateEvent.Changed change && keys.test(change.key())) listener.accept(change);
        });
    }

    Subscription listen(String space, Predicate<String> names, Consumer<StateEvent.Changed> listener) {
        return listen(key -> key.namespace().equals(space) && names.test(key.name()), listener);
    }
}
