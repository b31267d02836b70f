package dev.grapevine;

import dev.grapevine.core.RejectionReason;
import dev.grapevine.runtime.Driver;
import dev.grapevine.state.LocalWrite;
import dev.grapevine.state.StateCommand;
import dev.grapevine.state.StateSettings;
import dev.grapevine.state.WriteOutcome;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Collects writes to replicated state into batches, on the callers' threads. It never waits in order to batch: the first
 * write wakes the event loop, and those that follow until the loop takes it share its command. Thread-safe.
 */
final class WriteBatcher {
    private static final long MAX_BATCH_BYTES = 512 << 10;

    private static final class Batch {
        final List<StateCommand.Update> updates = new ArrayList<>();
        final List<CompletableFuture<WriteResult>> results = new ArrayList<>();
        long bytes;

        // A leaving node rejects a command with shared writes, but still accepts node state.
        boolean accepts(StateCommand.Update update) {
            return bytes < MAX_BATCH_BYTES
                    && update.isShared() == updates.getFirst().isShared();
        }
    }

    private final Driver driver;
    private final StateSettings settings;

    private final ThreadLocal<Boolean> hasWritten = ThreadLocal.withInitial(() -> false); // since its last wait

    // Guarded by this, as are the batches until they are taken.
    private @Nullable Batch newest;
    private volatile long pendingBytes; // also read without the lock

    WriteBatcher(Driver driver, StateSettings settings) {
        this.driver = driver;
        this.settings = settings;
    }

    synchronized CompletableFuture<WriteResult> add(StateCommand.Update update) {
        CompletableFuture<WriteResult> result = driver.promise();
        if (pendingBytes >= settings.writeQueueBytes()) {
            result.completeExceptionally(
                    new RejectedException(RejectionReason.OVERLOADED, settings.writeQueueFullMessage()));
            return result;
        }
        Batch batch = newest != null && newest.accepts(update) ? newest : new Batch();
        newest = batch;
        hasWritten.set(true);
        batch.updates.add(update);
        batch.results.add(result);
        batch.bytes += update.queuedBytes();
        pendingBytes += update.queuedBytes();
        if (batch.updates.size() == 1)
            driver.commandLazily(() -> take(batch)).whenComplete((outcome, error) -> complete(batch, outcome, error));
        return result;
    }

    /** Lets the event loop take the calling thread's writes, so that it can read them without having waited for them. */
    void awaitOwnWrites() {
        if (pendingBytes == 0 || !hasWritten.get()) return;
        hasWritten.set(false);
        driver.read(() -> true);
    }

    @SuppressWarnings("ReferenceEquality") // batches have identity
    private synchronized StateCommand take(Batch batch) {
        if (newest == batch) newest = null;
        return new StateCommand.Batch(batch.updates);
    }

    private void complete(Batch batch, @Nullable Object outcome, @Nullable Throwable error) {
        synchronized (this) {
            take(batch); // a closed driver has not
            pendingBytes -= batch.bytes;
        }
        for (int i = 0; i < batch.results.size(); i++) {
            CompletableFuture<WriteResult> result = batch.results.get(i);
            WriteOutcome own = outcome instanceof WriteOutcome.All(List<WriteOutcome> all) ? all.get(i) : null;
            // A dependent stage may block, even on a later write of the same batch.
            boolean mayBlock = batch.results.size() > 1 && result.getNumberOfDependents() > 0;
            if (mayBlock) driver.executor().execute(() -> complete(result, own, error));
            else complete(result, own, error);
        }
    }

    private void complete(
            CompletableFuture<WriteResult> result, @Nullable WriteOutcome outcome, @Nullable Throwable error) {
        switch (outcome) {
            case LocalWrite write -> result.complete(new WriteResult(write, driver));
            case WriteOutcome.Rejected(RejectionReason reason, String message) ->
                result.completeExceptionally(new RejectedException(reason, message));
            case null -> result.completeExceptionally(error);
        }
    }
}
