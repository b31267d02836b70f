package dev.grapevine.node.state;

import static dev.grapevine.node.metrics.LocalMeters.sample;

import dev.grapevine.Meters;
import dev.grapevine.Metric;
import dev.grapevine.RejectedException;
import dev.grapevine.WriteResult;
import dev.grapevine.core.RejectionReason;
import dev.grapevine.internal.CommandRejectedException;
import dev.grapevine.node.health.FailingOperations;
import dev.grapevine.node.metrics.LocalMeters;
import dev.grapevine.runtime.Driver;
import dev.grapevine.state.Namespaces;
import dev.grapevine.state.Quotas;
import dev.grapevine.state.StateCommand;
import dev.grapevine.state.StateCommand.Update;
import dev.grapevine.state.StateKey;
import dev.grapevine.state.StateReplica;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Collects writes to replicated state into batches, on the callers' threads. It never waits in order to batch: the first
 * write wakes the event loop, and those that follow until the loop takes it share its command. Thread-safe.
 *
 * <p>A write to a CRDT needs no agreement. So within the machine's {@linkplain StateReplica#writeCredit credit} it is
 * <em>accepted</em>: its future is complete at once, and reads find it here until it is applied. Any other write waits for
 * the machine, which may delay or reject it. Control data waits in a queue of its own.
 */
public final class WriteBuffer {
    /** The writes that wait for the machine. */
    private static final class Queue {
        volatile long bytes;

        @Nullable
        WaitingWrites open; // not taken yet

        CompletableFuture<Object> last = CompletableFuture.completedFuture(true); // done when all batches are

        void add(long more) {
            long sum = bytes + more; // under the lock of the buffer
            bytes = sum;
        }
    }

    private final Driver driver;
    private final StateReplica machine;
    private final FailingOperations operations;
    private final LocalMeters meters;
    private final ThreadLocal<Boolean> hasWaitingWrites = ThreadLocal.withInitial(() -> false);

    // Written under this lock, as are the batches until they are taken.
    private volatile List<AcceptedWrites> unapplied = List.of(); // oldest first
    private final Queue data = new Queue();
    private final Queue control = new Queue();
    private long acceptedBytes;
    private long writes;
    private long rejected;
    private @Nullable AcceptedWrites accepting;
    private boolean isClosing;

    public WriteBuffer(Driver driver, StateReplica machine, LocalMeters meters, FailingOperations operations) {
        this.operations = operations;
        this.driver = driver;
        this.machine = machine;
        this.meters = meters;
        meters.add(this::addMetrics);
    }

    /** Adds a valid update; {@code key} is what it coalesces by. */
    public CompletableFuture<WriteResult> add(StateKey key, Update update) {
        driver.checkCaller();
        long nowNanos = driver.machineNanos();
        AcceptedWrites batch;
        synchronized (this) {
            writes++;
            batch = accept(key, update, nowNanos);
            if (batch == null) return enqueue(Namespaces.isControl(key) ? control : data, update);
        }
        WriteResult result = new LocalWriteResult(key, batch.lastWrites, driver);
        return driver.acknowledge(result);
    }

    private @Nullable AcceptedWrites accept(StateKey key, Update update, long nowNanos) {
        // A write with a causal context replaces only some values, and may exceed the limit of siblings.
        boolean isBlind = update instanceof StateCommand.Write write
                ? write.context() == null
                : update instanceof StateCommand.Increment;
        if (!isBlind
                || data.open != null
                || control.open != null
                || isClosing
                || driver.closed().isDone()) return null;
        long room = machine.writeCredit(key) - acceptedBytes - data.bytes - control.bytes;
        if (accepting != null && add(accepting, key, update, nowNanos, room)) return accepting;
        if (accepting != null && accepting.isFull()) return null;
        AcceptedWrites batch = new AcceptedWrites(machine.store());
        if (!add(batch, key, update, nowNanos, room)) return null;
        accepting = batch;
        List<AcceptedWrites> batches = new ArrayList<>(unapplied);
        batches.add(batch);
        unapplied = batches;
        driver.submitFirst(() -> take(batch), outcome -> onApplied(batch, outcome));
        return batch.lastWrites.isCompletedExceptionally() ? null : batch;
    }

    private boolean add(AcceptedWrites batch, StateKey key, Update update, long nowNanos, long room) {
        long before = batch.bytes();
        boolean isAdded = batch.add(key, update, nowNanos, room, unapplied);
        acceptedBytes += batch.bytes() - before;
        return isAdded;
    }

    private StateCommand take(AcceptedWrites batch) {
        synchronized (this) {
            if (batch.equals(accepting)) accepting = null;
        }
        return batch.take();
    }

    private void onApplied(AcceptedWrites batch, Object outcome) {
        synchronized (this) {
            if (batch.equals(accepting)) accepting = null; // a closed driver has not taken it
            List<AcceptedWrites> batches = new ArrayList<>(unapplied);
            batches.remove(batch);
            unapplied = batches;
            acceptedBytes -= batch.bytes();
        }
        batch.onApplied(outcome);
    }

    private synchronized CompletableFuture<WriteResult> enqueue(Queue queue, Update update) {
        if (queue.bytes + acceptedBytes >= machine.settings().writeQueueBytes()) {
            rejected++;
            operations.onOverload(
                    FailingOperations.Operation.WRITE, machine.settings().writeQueueFullMessage());
            return driver.failed(new RejectedException(
                    RejectionReason.OVERLOADED, machine.settings().writeQueueFullMessage()));
        }
        accepting = null; // later writes must not overtake this one
        hasWaitingWrites.set(true);
        queue.add(update.queuedBytes());
        if (queue.open != null && queue.open.hasRoomFor(update)) return queue.open.add(update);
        WaitingWrites batch = new WaitingWrites(driver);
        queue.open = batch;
        CompletableFuture<WriteResult> result = batch.add(update);
        long startNanos = meters.start();
        CompletableFuture<Object> command = driver.commandLazily(() -> take(queue, batch));
        command.whenComplete((outcome, error) -> {
            synchronized (this) {
                take(queue, batch); // a closed driver has not
                queue.add(-batch.bytes());
                rejected += batch.countRejected(outcome);
            }
            meters.stop(Metric.STATE_WRITE_WAIT, startNanos);
            batch.complete(outcome, error);
        });
        // It must not follow the stage above, which runs the callers' code. A rejected batch ends before those that
        // wait.
        CompletableFuture<Object> earlier = queue.last;
        queue.last = command.exceptionallyCompose(error -> earlier);
        return result;
    }

    private synchronized StateCommand take(Queue queue, WaitingWrites batch) {
        if (batch.equals(queue.open)) queue.open = null;
        return batch.command();
    }

    /** Completes when the machine has applied or rejected the writes that wait now. */
    synchronized CompletableFuture<?> afterWaitingWrites() {
        return CompletableFuture.allOf(data.last, control.last).exceptionally(error -> null);
    }

    /**
     * Runs an action once the machine has applied or rejected all writes so far. That may be on the event loop.
     *
     * @param action gets null, or the error for which accepted writes were not applied
     */
    void whenApplied(Consumer<@Nullable Throwable> action) {
        if (data.bytes + control.bytes == 0) whenAcceptedAreApplied(action);
        else afterWaitingWrites().thenRun(() -> whenAcceptedAreApplied(action));
    }

    private void whenAcceptedAreApplied(Consumer<@Nullable Throwable> action) {
        List<AcceptedWrites> batches = unapplied;
        if (batches.isEmpty()) action.accept(null);
        else batches.getLast().lastWrites.whenComplete((last, error) -> action.accept(error));
    }

    /** Leaves all further writes to the machine, which is about to drain or stop. */
    public synchronized void stopAccepting() {
        isClosing = true;
    }

    /** Fails a write that is too large to be added. */
    synchronized CompletableFuture<WriteResult> reject(CommandRejectedException e) {
        writes++;
        rejected++;
        return driver.failed(new RejectedException(e.reason(), e.getMessage()));
    }

    private void addMetrics(List<Meters.Sample> samples) {
        synchronized (this) {
            samples.add(sample(Metric.STATE_WRITES, writes));
            samples.add(sample(Metric.STATE_WRITES_REJECTED, rejected));
            samples.add(sample(Metric.STATE_WRITE_QUEUE_BYTES, acceptedBytes + data.bytes + control.bytes));
        }
        Quotas quotas = machine.quotas();
        samples.add(sample(Metric.STATE_USED_BYTES, quotas.usedBytes()));
        samples.add(sample(Metric.STATE_EXPIRED_BYTES, quotas.expiredBytes()));
        samples.add(sample(Metric.STATE_LIMIT_BYTES, quotas.limitBytes()));
        samples.add(sample(Metric.STATE_MAX_SEPARATION, machine.maxSeparationMillis(driver.epochMillis()) / 1e3));
        for (StateKey key : quotas.largeOrConfigured()) {
            double bytes = (double) quotas.collectionBytes(key);
            if (bytes == 0) continue;
            String name = (key.isShared() ? "" : "node:") + Namespaces.collectionOf(key);
            samples.add(sample(Metric.STATE_COLLECTION_BYTES, bytes, name));
            samples.add(sample(Metric.STATE_QUOTA_USAGE, bytes / Math.max(1, quotas.maxBytes(key)), name));
        }
    }

    // ---- reads, without the lock ----

    /** Lets the event loop take the calling thread's waiting writes, so that it can read them without having waited for them. */
    void awaitOwnWrites() {
        if (data.bytes + control.bytes == 0) return;
        driver.deliverCommands(); // for any thread, since simulated code has no thread of its own
        if (!hasWaitingWrites.get()) return;
        hasWaitingWrites.set(false);
        driver.read(() -> true);
    }

    /** Returns the batches that the store may lack, oldest first. Call this before reading the store. */
    List<AcceptedWrites> unapplied() {
        return unapplied;
    }
}
