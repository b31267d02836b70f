package dev.grapevine;

import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** Runs tasks with the same key sequentially, and tasks with different keys in parallel. */
final class Lanes {
    private final Executor work;
    private final Map<String, Queue<Runnable>> busy =
            new HashMap<>(); // guarded by itself; contains a key while one of its tasks runs

    Lanes(Executor work) {
        this.work = work;
    }

    void execute(String lane, Runnable task) {
        synchronized (busy) {
            Queue<Runnable> waiting = busy.get(lane);
            if (waiting != null) {
                waiting.add(task);
                return;
            }
            busy.put(lane, new ArrayDeque<>());
        }
        start(lane, task);
    }

    // If a task throws, the exception propagates to the underlying executor, and the key's remaining tasks continue on
    // a new thread.
    private void start(String lane, Runnable first) {
        work.execute(() -> {
            boolean threw = true;
            try {
                for (Runnable task = first; task != null; task = next(lane)) task.run();
                threw = false;
            } finally {
                Runnable next = threw ? next(lane) : null;
                if (next != null) start(lane, next);
            }
        });
    }

    private @Nullable Runnable next(String lane) {
        synchronized (busy) {
            Queue<Runnable> waiting = busy.get(lane);
            Runnable next = waiting == null ? null : waiting.poll();
            if (next == null) busy.remove(lane);
            return next;
        }
    }
}
