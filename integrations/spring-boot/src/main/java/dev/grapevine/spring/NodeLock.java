package dev.grapevine.spring;

import dev.grapevine.Grapevine;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A reentrant lock within the process, for code that waits for the node while it holds it. A monitor would stop a simulation,
 * where one thread runs at a time. Here each thread waits for a future of the node that its predecessor completes (a CLH lock).
 */
final class NodeLock {
    private final Grapevine node;
    private final AtomicReference<CompletableFuture<Boolean>> last =
            new AtomicReference<>(CompletableFuture.completedFuture(true));
    private volatile @Nullable Thread owner;

    NodeLock(Grapevine node) {
        this.node = node;
    }

    void run(Runnable action) {
        call(() -> {
            action.run();
            return true;
        });
    }

    @SuppressWarnings("FutureReturnValueIgnored") // passing the lock on does not throw
    <T> T call(Supplier<T> action) {
        Thread current = Thread.currentThread();
        if (current.equals(owner)) return action.get();
        CompletableFuture<Boolean> released = node.newFuture();
        CompletableFuture<Boolean> predecessor = last.getAndSet(released);
        try {
            predecessor.join();
            owner = current;
            return action.get();
        } finally {
            if (current.equals(owner)) owner = null;
            predecessor.thenAccept(released::complete); // an interrupt ends a join in a simulation
        }
    }
}
