package dev.grapevine.examples;

import dev.grapevine.Grapevine;
import dev.grapevine.Subscription;
import dev.grapevine.coordination.DistributedLock;
import dev.grapevine.coordination.Lease;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * The middle one of three releases that move a service from a Kubernetes Lease election to Grapevine's. A pod leads only while it
 * has won both, so it excludes the pods of the release before, which use only the Lease, and those of the release after, which use
 * only the lock.
 *
 * <p>It first wins the lock, and only then asks for the Lease. If it asked for both at once, two pods could each win one, and
 * neither would lead. If it asked for the Lease first, the first new pod could keep that from the old ones while its group is too
 * small to grant a lock.
 */
public final class LeaderMigration {
    /** Longer than the Lease lasts. A pod that has not got it by then may be unable to reach the API server, and lets another try. */
    private static final Duration LEASE_WAIT = Duration.ofMinutes(1);

    /** The election that the service has used so far. */
    @FunctionalInterface
    public interface LeaseElection {
        /**
         * Starts to compete for the Lease, without blocking.
         *
         * @return closing it stops that, and releases the Lease or lets it expire
         */
        Subscription onElected(Runnable onStartLeading, Runnable onStopLeading);
    }

    /** The work that only one pod may do. */
    public interface Leader {
        /** Starts the work, without waiting for it. */
        void start();

        /** Returns when the work has stopped. */
        void stop();
    }

    private final Lease term;
    private final Leader leader;
    private final CompletableFuture<Boolean> ended;
    private boolean isLeading; // guarded by this

    private LeaderMigration(Grapevine node, Lease term, Leader leader) {
        this.term = term;
        this.leader = leader;
        ended = node.newFuture();
    }

    /** Runs the leader whenever this pod holds both the lock and the Lease, until the result is closed. */
    public static Subscription onElected(Grapevine node, DistributedLock lock, LeaseElection old, Leader leader) {
        return lock.onElected(term -> new LeaderMigration(node, term, leader).serve(node, old));
    }

    /** The work stops before either the Lease or the lock is given up. */
    @SuppressWarnings("FutureReturnValueIgnored") // neither a timer nor a release fails
    private void serve(Grapevine node, LeaseElection old) {
        term.onLost(this::end);
        node.newFuture()
                .completeOnTimeout(true, LEASE_WAIT.toSeconds(), TimeUnit.SECONDS)
                .thenRunAsync(this::endUnlessLeading);
        Subscription candidacy = old.onElected(this::begin, this::end);
        try (candidacy) {
            ended.join();
        }
        term.release();
    }

    private synchronized void begin() {
        if (isLeading || ended.isDone() || !term.isHeld()) return;
        isLeading = true;
        leader.start();
    }

    private synchronized void endUnlessLeading() {
        if (!isLeading) end();
    }

    private synchronized void end() {
        try {
            if (isLeading) leader.stop();
        } finally {
            isLeading = false;
            ended.complete(true);
        }
    }
}
