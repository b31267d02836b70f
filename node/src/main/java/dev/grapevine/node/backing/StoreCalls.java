package dev.grapevine.node.backing;

import dev.grapevine.BackingStore;
import dev.grapevine.BackingStore.Row;
import dev.grapevine.node.health.HealthMonitor;
import dev.grapevine.node.tasks.Waits;
import dev.grapevine.runtime.Driver;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;

/** Makes one call of a {@link BackingStore} at a time, and interrupts one that hangs. */
final class StoreCalls {
    private final BackingStore store;
    private final String cluster;
    private final Driver driver;
    private @Nullable Thread caller; // guarded by this
    private volatile int seconds; // for which the call has run

    StoreCalls(BackingStore store, String cluster, Driver driver) {
        this.store = store;
        this.cluster = cluster;
        this.driver = driver;
    }

    List<Row> load(String map) throws Exception {
        return call(() -> store.load(cluster, map));
    }

    void save(String map, Row row) throws Exception {
        call(() -> {
            store.save(cluster, map, row);
            return true;
        });
    }

    void remove(String map, Row row) throws Exception {
        call(() -> {
            store.remove(cluster, map, row);
            return true;
        });
    }

    private <T> T call(Callable<T> call) throws Exception {
        Waits.throwIfClosed(driver, "call " + store);
        if (driver.isSuspended()) throw new IllegalStateException("the node is suspended");
        setCaller(Thread.currentThread());
        try {
            return call.call();
        } finally {
            setCaller(null);
            Thread.interrupted(); // the thread goes on to other work
        }
    }

    private synchronized void setCaller(@Nullable Thread thread) {
        caller = thread;
        seconds = 0;
    }

    synchronized void onSecond() {
        if (caller == null) return;
        seconds = seconds + 1;
        if (hangs()) driver.interrupt(caller);
    }

    boolean hangs() {
        return seconds >= HealthMonitor.STALL_SECONDS;
    }

    @Override
    public String toString() {
        return store.toString();
    }
}
