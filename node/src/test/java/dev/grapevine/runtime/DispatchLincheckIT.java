package dev.grapevine.runtime;

import static dev.grapevine.runtime.Interleavings.check;
import static dev.grapevine.runtime.Interleavings.share;

import dev.grapevine.core.Event;
import dev.grapevine.runtime.ScriptedMachine.Numbered;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Model-checks how the event loop hands events and wake-ups to other threads. */
@Tag("long")
class DispatchLincheckIT {
    @Test
    void eventDispatcherDeliversEveryEventOnceAndInOrder() {
        DriverSettings settings = DriverSettings.named("test");
        Interleavings.explore(threads -> {
            List<Event> delivered = new ArrayList<>();
            var dispatcher = share(new EventDispatcher(settings, delivered::add, threads, new CounterArray()));
            List<Event> events = List.of(new Numbered(1), new Numbered(2), new Numbered(3));
            events.forEach(dispatcher::put);
            threads.join();
            check(delivered.equals(events), delivered);
        });
    }

    @Test
    void changeNotifierLosesNoWakeUp() {
        Interleavings.explore(threads -> {
            var notifier = share(new ChangeNotifier());
            var condition = new AtomicBoolean();
            threads.execute(() -> {
                condition.set(true);
                notifier.change();
            });
            try {
                check(notifier.await(condition::get, Duration.ofDays(1)), "timed out");
            } catch (InterruptedException e) {
                throw new AssertionError(e);
            }
            threads.join();
        });
    }
}
