package dev.grapevine.serf.agent;

import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** Runs tasks one after another on a thread of its own. A limited number wait; more are dropped, so nobody waits. */
final class Worker extends ThreadPoolExecutor {
    /** @param dropped runs for each task that finds no room */
    Worker(String name, int most, Runnable dropped) {
        super(
                1,
                1,
                0,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(most),
                Thread.ofVirtual().name(name).factory(),
                (task, worker) -> {
                    if (!worker.isShutdown()) dropped.run();
                });
    }

    /** Adds the last task, which always has room. */
    void last(Runnable task) {
        while (getQueue().remainingCapacity() == 0) getQueue().poll();
        execute(task);
        shutdown();
    }

    /** Drops what waits. A running task goes on. */
    void stop() {
        getQueue().clear();
        shutdown();
    }
}
