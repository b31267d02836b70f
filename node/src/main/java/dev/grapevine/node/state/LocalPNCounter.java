package dev.grapevine.node.state;

import dev.grapevine.PNCounter;
import dev.grapevine.Subscription;
import dev.grapevine.WriteResult;
import dev.grapevine.node.listeners.Coalescing;
import dev.grapevine.state.Namespaces;
import dev.grapevine.state.StateCommand;
import dev.grapevine.state.StateEvent.Changed;
import dev.grapevine.state.StateKey;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/** A view of one counter of the {@link Replica}. */
final class LocalPNCounter implements PNCounter {
    private final Replica replica;
    private final String name;
    private final StateKey key; // by which increments are coalesced

    LocalPNCounter(Replica replica, String name) {
        this.replica = replica;
        this.key = StateKey.shared(Namespaces.counter(name), "");
        this.name = name;
    }

    @Override
    public long value() {
        return replica.counterValue(name, key);
    }

    @Override
    public CompletableFuture<WriteResult> add(long delta) {
        return replica.update(key, new StateCommand.Increment(name, delta));
    }

    @Override
    public CompletableFuture<WriteResult> add(long delta, Duration timeToLive) {
        return replica.update(key, new StateCommand.Increment(name, delta, Replica.toMillis(timeToLive)));
    }

    @Override
    public CompletableFuture<WriteResult> delete() {
        return replica.update(key, new StateCommand.DeleteCounter(name));
    }

    @Override
    public Subscription onChange(LongConsumer listener) {
        Objects.requireNonNull(listener, "listener must not be null");
        // A listener of the setup callback also hears of the changes before it, which the present value includes.
        AtomicReference<@Nullable Long> last =
                new AtomicReference<>(replica.listeners().isOpen() ? Long.valueOf(value()) : null);
        String namespace = Namespaces.counter(name);
        Coalescing<Changed> all = Coalescing.newest(Changed.class, change -> namespace);
        return replica.listeners()
                .addCoalescing(all, change -> change.key().namespace().equals(namespace), change -> {
                    long now = value();
                    if (!Objects.equals(last.getAndSet(now), now)) listener.accept(now);
                });
    }
}
