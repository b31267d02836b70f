package dev.grapevine.node.health;

import dev.grapevine.NodeHealth;
import dev.grapevine.NodeHealth.Kind;
import dev.grapevine.NodeHealth.Reason;
import dev.grapevine.runtime.Counter;
import dev.grapevine.runtime.Driver;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/** Notices that the event loop has stopped taking inputs. Thread-safe. */
final class EventLoopWatchdog implements NodeHealth.Check {
    private static final int PING_AFTER_SECONDS = HealthMonitor.STALL_SECONDS / 2;
    private static final Reason STALLED = new Reason(
            Kind.EVENT_LOOP_STALLED,
            List.of(),
            "the event loop does not run: take a thread dump, and restart the process");

    private final Driver driver;
    private final AtomicInteger idleSeconds = new AtomicInteger();
    private long inputs; // used by one tick at a time

    EventLoopWatchdog(Driver driver) {
        this.driver = driver;
    }

    @Override
    public void onSecond() {
        long before = inputs;
        inputs = driver.count(Counter.INPUTS);
        if (inputs != before) idleSeconds.set(0);
        else if (idleSeconds.incrementAndGet() == PING_AFTER_SECONDS) // it may just have nothing to do
        driver.executor().execute(this::ping);
    }

    private void ping() {
        driver.read(() -> idleSeconds.getAndSet(0));
    }

    @Override
    public List<Reason> reasons() {
        return idleSeconds.get() >= HealthMonitor.STALL_SECONDS ? List.of(STALLED) : List.of();
    }
}
