package dev.grapevine.coordination;

import dev.grapevine.Metric;
import dev.grapevine.Subscription;
import dev.grapevine.coordination.engine.Acquisition;
import dev.grapevine.coordination.engine.Failure;
import dev.grapevine.coordination.engine.GroupMachine;
import dev.grapevine.core.RejectionReason;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One candidacy for a lock; see {@link DistributedLock#onElected}. Its fields change only during inputs of the machine. */
@SuppressWarnings("FutureReturnValueIgnored") // none can fail before the node has stopped
final class Election implements Acquisition.Listener {
    private static final Logger LOG = LoggerFactory.getLogger(Coordination.class);
    private static final long MIN_INTERVAL_NANOS =
            1_000_000_000; // between two terms, so that a failing listener does not spin

    /** The open candidacies of a node. */
    static final class Registry {
        private final Set<Election> open = Collections.synchronizedSet(new LinkedHashSet<>());

        Subscription start(GroupRunner runner, String lock, Consumer<? super Lease> listener) {
            Election election = new Election(runner, lock, listener);
            open.add(election);
            election.stand();
            return () -> {
                open.remove(election);
                election.withdraw();
            };
        }

        /** Called during an input of the machine. */
        void onReadinessChanged(GroupMachine machine) {
            for (Election election : List.copyOf(open)) election.onReadinessChanged(machine);
        }

        void withdrawAll() {
            List.copyOf(open).forEach(Election::withdraw);
        }
    }

    private final GroupRunner runner;
    private final String lock;
    private final Consumer<? super Lease> listener;
    private @Nullable Acquisition acquisition;
    private @Nullable Lease lease;
    private boolean hasWithdrawn;
    private boolean isReady;

    private Election(GroupRunner runner, String lock, Consumer<? super Lease> listener) {
        this.runner = runner;
        this.lock = lock;
        this.listener = listener;
    }

    private void stand() {
        runner.run(machine -> {
            lease = null;
            if (!hasWithdrawn) request(machine);
        });
    }

    private void request(GroupMachine machine) {
        isReady = machine.isReady();
        acquisition = machine.locks()
                .acquire(lock, isReady ? Acquisition.Mode.WAIT : Acquisition.Mode.STANDBY, Long.MAX_VALUE, this);
    }

    private void onReadinessChanged(GroupMachine machine) {
        isReady = machine.isReady();
        if (acquisition == null || hasWithdrawn) return;
        if (lease != null) machine.locks().askIfWanted(acquisition);
        else if (machine.locks().release(acquisition)) request(machine);
    }

    @Override
    public void onWanted() {
        Lease term = Objects.requireNonNull(lease);
        if (!isReady)
            runner.spawn(() -> {
                if (term.revoke("it is not ready, and another member is"))
                    LOG.info("{} steps down as the leader of {}, because it is not ready", runner.node.name(), lock);
            });
    }

    @Override
    public void onRevoked() {
        runner.later(Objects.requireNonNull(lease)::loseToOperator);
    }

    private void withdraw() {
        runner.run(machine -> {
            hasWithdrawn = true;
            Lease term = lease;
            if (term != null) runner.later(() -> term.revoke("its member has withdrawn from the election"));
            else if (acquisition != null) machine.locks().release(acquisition);
        });
    }

    @Override
    public void onGranted(Acquisition granted) {
        CompletableFuture<Void> ended = runner.driver.promise();
        Lease term = new Lease(runner, lock, granted, () -> ended.complete(null));
        lease = term;
        granted.expectNoEnd();
        runner.spawn(() -> lead(term, ended));
    }

    private void lead(Lease term, CompletableFuture<Void> ended) {
        CompletableFuture<Void> interval = runner.driver.delay(MIN_INTERVAL_NANOS);
        try {
            if (term.isHeld()) listener.accept(term);
        } catch (Exception e) { // Kotlin code may throw a checked one
            LOG.error(
                    "{} steps down as the leader of {}, because its listener has failed", runner.node.name(), lock, e);
            onListenerFailed(term);
        } catch (Error e) {
            onListenerFailed(term);
            throw e;
        } finally {
            ended.runAfterBothAsync(interval, this::stand, runner.driver.executor());
        }
    }

    private void onListenerFailed(Lease term) {
        term.revoke("its listener has failed");
        runner.node.meters().record(Metric.LOCK_WORK_FAILURES, 1, runner.group);
    }

    @Override
    public void onFailure(Failure failure) {
        if (failure.rejection() != RejectionReason.CLOSED)
            runner.later(
                    () -> runner.driver.delay(MIN_INTERVAL_NANOS).thenRunAsync(this::stand, runner.driver.executor()));
    }

    @Override
    public void onLost() {
        runner.later(Objects.requireNonNull(lease)::lose);
    }
}
