package dev.grapevine.node.tasks;

import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** Runs tasks with the same key sequentially, and tasks with different keys in parallel. */
public final class KeyedExecutor {
    private final Executor delegate;
    private final Map<String, Queue<Runnable>> queues =
            new HashMap<>(); // guarded by itself; contains a key while one of its tasks runs

    public KeyedExecutor(Executor delegate) {
        this.delegate = delegate;
    }

    public void execute(String key, Runnable task) {
        synchronized (queues) {
            Queue<Runnable> queue = queues.get(key);
            if (queue != null) {
                queue.add(task);
                return;
            }
            queues.put(key, new ArrayDeque<>());
        }
        start(key, task);
    }

    // If a task throws, the exception propagates to the underlying executor, and the key's remaining tasks continue on
    // a new thread.
    private void start(String key, Runnable first) {
        delegate.execute(() -> {
            boolean threw = true;
            try {
                for (Runnable task = first; task != null; task = next(key)) task.run();
                threw = false;
            } finally {
                Runnable next = threw ? next(key) : null;
                if (next != null) start(key, next);
            }
        });
    }

    private @Nullable Runnable next(String key) {
        synchronized (queues) {
            Queue<Runnable> queue = queues.get(key);
            Runnable next = queue == null ? null : queue.poll();
            if (next == null) queues.remove(key);
            return next;
        }
    }
}
