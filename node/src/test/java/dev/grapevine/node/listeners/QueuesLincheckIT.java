package dev.grapevine.node.listeners;

import static dev.grapevine.runtime.Interleavings.check;
import static dev.grapevine.runtime.Interleavings.share;

import dev.grapevine.core.Event;
import dev.grapevine.core.Limits;
import dev.grapevine.node.tasks.KeyedExecutor;
import dev.grapevine.runtime.Interleavings;
import dev.grapevine.runtime.RuntimeEvent.EventsLost;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Model-checks the queues between the event loop and listeners or handlers. */
@Tag("long")
class QueuesLincheckIT {
    private record Numbered(int number) implements Event {}

    @Test
    void keyedExecutorRunsTheTasksOfAKeyOneAtATimeAndInOrder() {
        Interleavings.explore(threads -> {
            var executor = share(new KeyedExecutor(threads));
            var running = new AtomicInteger();
            List<Integer> ran = new ArrayList<>();
            for (int task : new int[] {1, 2, 3})
                executor.execute("key", () -> {
                    if (running.incrementAndGet() == 1) ran.add(task);
                    running.decrementAndGet();
                });
            threads.join();
            check(ran.equals(List.of(1, 2, 3)), ran);
        });
    }

    @Test
    void aFullListenerQueueReportsEachLossInItsPlace() {
        Interleavings.explore(threads -> {
            List<Event> delivered = new ArrayList<>();
            var queue = share(new ListenerQueue(delivered::add, null, 1, Limits.DEFAULT));
            threads.execute(() -> queue.open(threads));
            for (int i = 0; i < 4; i++) queue.offer(new Numbered(i));
            threads.join();
            long next = 0;
            for (Event event : delivered) {
                if (event instanceof EventsLost lost) next += lost.count();
                else check(((Numbered) event).number() == next++, delivered);
            }
            check(next == 4, delivered);
        });
    }

    @Test
    void aCoalescingListenerQueueEndsWithTheNewestEvent() {
        Interleavings.explore(threads -> {
            List<Integer> delivered = new ArrayList<>();
            var queue = share(new ListenerQueue(
                    event -> delivered.add(((Numbered) event).number()),
                    Coalescing.newest(Numbered.class, event -> "key"),
                    1,
                    Limits.DEFAULT));
            queue.open(threads);
            for (int i = 0; i < 4; i++) queue.offer(new Numbered(i));
            threads.join();
            for (int i = 1; i < delivered.size(); i++) check(delivered.get(i - 1) < delivered.get(i), delivered);
            check(delivered.getLast() == 3, delivered);
        });
    }
}
