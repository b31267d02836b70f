package dev.grapevine.node.ring;

import dev.grapevine.Subscription;
import dev.grapevine.node.health.HealthMonitor;
import dev.grapevine.node.tasks.KeyedExecutor;
import dev.grapevine.ring.RingCommand;
import dev.grapevine.ring.Slots;
import dev.grapevine.runtime.Driver;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Runs the listeners of one ring in order, and tells the machine when they and the request handlers have let go of
 * revoked keys. The lock is never held while application code runs, since the event loop takes it.
 */
public final class RingListeners {

    private final String ring;
    private final long ringId;
    private final Driver driver;
    private final KeyedExecutor executor;
    private final List<Listener> assigned = new ArrayList<>(); // guarded by this, like all below
    private final List<Listener> revoked = new ArrayList<>();
    private final List<String> activeKeys = new ArrayList<>(); // with a request under way
    private final List<Thread> workers = new ArrayList<>(); // in a request handler or in a listener
    private Slots owned = Slots.NONE;
    private long finishedRevocation; // the last one whose listeners have returned
    private long confirmedRevocation;
    private long lastRevocation;
    private int unconfirmedSeconds;
    private final AtomicInteger listenerSeconds = new AtomicInteger(-1); // of the one that runs; -1 if none does

    RingListeners(String ring, long ringId, Driver driver) {
        this.ring = ring;
        this.ringId = ringId;
        this.driver = driver;
        executor = new KeyedExecutor(driver.executor());
    }

    /** One subscription. The same consumer may have several. */
    private final class Listener implements Subscription {
        private final Consumer<? super Predicate<String>> consumer;
        private volatile boolean isClosed; // for the calls that are queued already

        Listener(Consumer<? super Predicate<String>> consumer) {
            this.consumer = consumer;
        }

        @Override
        public void close() {
            isClosed = true;
            synchronized (RingListeners.this) {
                assigned.remove(this);
                revoked.remove(this);
            }
        }
    }

    synchronized Subscription onAssigned(Consumer<? super Predicate<String>> consumer) {
        Listener listener = new Listener(consumer);
        assigned.add(listener);
        enqueue(List.of(listener), owned);
        return listener;
    }

    synchronized Subscription onRevoked(Consumer<? super Predicate<String>> consumer) {
        Listener listener = new Listener(consumer);
        revoked.add(listener);
        return listener;
    }

    /** Notifies the listeners of the difference between these slots and the previous ones. */
    @SuppressWarnings("ReferenceEquality") // the same instance means that nothing changed
    synchronized void onOwned(Slots next, long revocation) {
        if (next == owned) return;
        Slots lost = owned.minus(next);
        enqueue(revoked, lost);
        if (!lost.isEmpty()) {
            lastRevocation = revocation;
            executor.execute(ring, () -> onListenersFinished(revocation));
        }
        enqueue(assigned, next.minus(owned));
        owned = next;
    }

    /** Revokes everything, because the node has stopped. */
    synchronized void onStopped() {
        onOwned(Slots.NONE, confirmedRevocation);
    }

    private void enqueue(List<Listener> listeners, Slots slots) {
        if (slots.isEmpty()) return;
        Predicate<String> keys = key -> slots.contains(Slots.of(key, ringId));
        for (Listener listener : listeners)
            executor.execute(ring, () -> {
                if (listener.isClosed) return;
                listenerSeconds.set(0);
                enter();
                try {
                    listener.consumer.accept(keys);
                } finally {
                    listenerSeconds.set(-1);
                    exit();
                }
            });
    }

    /** Notes that the current thread runs a listener or a request handler, until {@link #exit}. */
    public synchronized void enter() {
        workers.add(Thread.currentThread());
    }

    public synchronized void exit() {
        workers.remove(Thread.currentThread());
    }

    synchronized void beginRequest(String key) {
        activeKeys.add(key);
    }

    public synchronized void endRequest(String key) {
        activeKeys.remove(key);
        confirm();
    }

    private synchronized void onListenersFinished(long revocation) {
        finishedRevocation = revocation;
        confirm();
    }

    private synchronized void confirm() {
        if (finishedRevocation <= confirmedRevocation || driver.closed().isDone()) return;
        for (String key : activeKeys) if (!owned.contains(Slots.of(key, ringId))) return;
        driver.post(new RingCommand.Released(ring, finishedRevocation));
        confirmedRevocation = finishedRevocation;
    }

    /** Returns whether the current thread is running application code that a hand-off waits for. */
    synchronized boolean waitsForThisThread() {
        return workers.contains(Thread.currentThread());
    }

    synchronized void onSecond() {
        listenerSeconds.updateAndGet(seconds -> seconds < 0 ? seconds : seconds + 1);
        unconfirmedSeconds = lastRevocation > confirmedRevocation ? unconfirmedSeconds + 1 : 0;
    }

    /** Returns whether the application takes too long to take keys over, or to let go of them. */
    synchronized boolean isStalled() {
        return Math.max(unconfirmedSeconds, listenerSeconds.get()) >= HealthMonitor.STALL_SECONDS;
    }
}
