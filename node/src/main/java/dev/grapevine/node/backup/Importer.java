package dev.grapevine.node.backup;

import dev.grapevine.RejectedException;
import dev.grapevine.StateBackup;
import dev.grapevine.core.RejectionReason;
import dev.grapevine.node.state.CollectionType;
import dev.grapevine.node.state.Replica;
import dev.grapevine.node.tasks.Waits;
import dev.grapevine.runtime.Driver;
import dev.grapevine.state.StateCommand;
import dev.grapevine.state.WriteOutcome;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** Carries out imports, one at a time: two would both add what a counter lacks. Thread-safe. */
final class Importer {
    private static final long BATCH_BYTES = 256 << 10;

    private final Replica replica;
    private long imports; // that have ended; guarded by this
    private boolean isWriting; // guarded by this

    Importer(Replica replica) {
        this.replica = replica;
    }

    ImportPlan plan(List<Item> items, StateBackup.Existing existing, Consumer<ImportPlan> onReplicated) {
        return new ImportPlan(items, existing, replica, imports(), onReplicated);
    }

    private synchronized long imports() {
        return imports;
    }

    /** Writes the items, and waits for all live members for at most {@code timeout}. */
    CompletableFuture<StateBackup.Imported> apply(ImportPlan plan, Duration timeout) {
        Driver driver = replica.driver();
        if (!begin(plan))
            return driver.failed(new RejectedException(
                    RejectionReason.CONFLICT,
                    "another import has run on " + replica.owner() + " meanwhile: try again"));
        CompletableFuture<Boolean> written = driver.promise();
        writeNext(plan, plan.items.iterator(), written);
        var wait = new StateCommand.AwaitReplication(
                CollectionType.SET.collection("any shared key"), 0, 0, -1, Waits.toNanos(timeout));
        return written.whenComplete((done, error) -> end())
                .thenCompose(done -> driver.command(wait))
                .thenApply(result -> {
                    Waits.throwIfTimedOut(result, "the replication of the import", timeout);
                    plan.onReplicated.accept(plan);
                    return plan.outcome();
                });
    }

    private synchronized boolean begin(ImportPlan plan) {
        if (isWriting || imports != plan.importsBefore) return false;
        isWriting = true;
        return true;
    }

    private synchronized void end() {
        isWriting = false;
        imports++;
    }

    /** Each batch waits for the one before, so that the application's writes still fit the queue. */
    private void writeNext(ImportPlan plan, Iterator<Item> items, CompletableFuture<Boolean> written) {
        Driver driver = replica.driver();
        List<StateCommand.Update> updates = new ArrayList<>();
        List<Item> sources = new ArrayList<>();
        for (long bytes = 0; bytes < BATCH_BYTES && items.hasNext(); ) {
            Item item = items.next();
            for (StateCommand.Update update : plan.take(item, replica.store(), driver.epochMillis())) {
                updates.add(update);
                sources.add(item);
                bytes += update.queuedBytes();
            }
        }
        if (updates.isEmpty()) {
            written.complete(true);
            return;
        }
        driver.command(new StateCommand.Batch(updates))
                .thenAcceptAsync(
                        result -> {
                            throwIfRejected(((WriteOutcome.All) result).outcomes(), sources);
                            writeNext(plan, items, written);
                        },
                        driver.executor())
                .whenComplete((done, error) -> {
                    if (error != null) written.completeExceptionally(error);
                });
    }

    private static void throwIfRejected(List<WriteOutcome> outcomes, List<Item> sources) {
        for (int i = 0; i < outcomes.size(); i++)
            if (outcomes.get(i) instanceof WriteOutcome.Rejected(RejectionReason reason, String message))
                throw new RejectedException(
                        reason,
                        "the import is incomplete, and can be repeated: "
                                + sources.get(i).where() + message);
    }
}
