package dev.grapevine.bench.harness;

import java.util.ArrayDeque;
import java.util.concurrent.CompletableFuture;

/** Limits the unfinished asynchronous writes of one thread. */
public final class PendingWrites {
    private static final int MAX = 256;

    private final ArrayDeque<CompletableFuture<?>> writes = new ArrayDeque<>();

    /** Adds a write. At the limit, waits for the older half. */
    public void add(CompletableFuture<?> write) {
        writes.add(write);
        if (writes.size() >= MAX)
            while (writes.size() > MAX / 2) writes.remove().join();
    }

    public void awaitAll() {
        while (!writes.isEmpty()) writes.remove().join();
    }
}
