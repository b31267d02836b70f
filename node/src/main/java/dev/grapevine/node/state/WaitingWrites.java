package dev.grapevine.node.state;

import dev.grapevine.RejectedException;
import dev.grapevine.WriteResult;
import dev.grapevine.core.RejectionReason;
import dev.grapevine.runtime.Driver;
import dev.grapevine.state.LocalWrite;
import dev.grapevine.state.Namespaces;
import dev.grapevine.state.StateCommand;
import dev.grapevine.state.WriteOutcome;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** A batch of writes whose futures complete when the machine has applied or rejected them; see {@link WriteBuffer}. */
final class WaitingWrites {
    private static final long MAX_BYTES = 512 << 10;

    private final Driver driver;
    private final List<StateCommand.Update> updates = new ArrayList<>();
    private final List<CompletableFuture<WriteResult>> results = new ArrayList<>();
    private long bytes;

    WaitingWrites(Driver driver) {
        this.driver = driver;
    }

    // A leaving node rejects a command with shared writes, but still accepts node state.
    boolean hasRoomFor(StateCommand.Update update) {
        return bytes < MAX_BYTES && update.isShared() == updates.getFirst().isShared();
    }

    CompletableFuture<WriteResult> add(StateCommand.Update update) {
        updates.add(update);
        results.add(driver.promise());
        bytes += update.queuedBytes();
        return results.getLast();
    }

    long bytes() {
        return bytes;
    }

    StateCommand command() {
        return new StateCommand.Batch(updates);
    }

    void complete(@Nullable Object outcome, @Nullable Throwable error) {
        for (int i = 0; i < results.size(); i++) {
            CompletableFuture<WriteResult> result = results.get(i);
            StateCommand.Update update = updates.get(i);
            WriteOutcome own = outcome instanceof WriteOutcome.All(List<WriteOutcome> all) ? all.get(i) : null;
            // A dependent stage may block, even on a later write of the same batch.
            boolean mayBlock = results.size() > 1 && result.getNumberOfDependents() > 0;
            if (mayBlock) driver.executor().execute(() -> complete(update, result, own, error));
            else complete(update, result, own, error);
        }
    }

    private void complete(
            StateCommand.Update update,
            CompletableFuture<WriteResult> result,
            @Nullable WriteOutcome outcome,
            @Nullable Throwable error) {
        switch (outcome) {
            case LocalWrite write ->
                result.complete(
                        new LocalWriteResult(write.key(), CompletableFuture.completedFuture(List.of(write)), driver));
            case WriteOutcome.Rejected(RejectionReason reason, String message) ->
                result.completeExceptionally(
                        new RejectedException(reason, message, null, Namespaces.collectionOf(update.key())));
            case null -> result.completeExceptionally(error);
        }
    }

    /** Returns how many writes this outcome of the command rejects; all if it is null. */
    long countRejected(@Nullable Object outcome) {
        return outcome instanceof WriteOutcome.All(List<WriteOutcome> all)
                ? all.stream().filter(WriteOutcome.Rejected.class::isInstance).count()
                : results.size();
    }
}
