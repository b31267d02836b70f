package dev.grapevine.examples;

import static java.time.Duration.ofSeconds;

import dev.grapevine.Grapevine;
import dev.grapevine.Subscription;
import dev.grapevine.testkit.SimulatedCluster;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** A Kubernetes Lease, and an election on it with the usual times: it lasts 15 s, is renewed every 2 s, and is given up after 10 s. */
final class SimulatedLease {
    private static final Duration DURATION = ofSeconds(15);
    private static final Duration RENEW_DEADLINE = ofSeconds(10);
    private static final Duration RETRY_PERIOD = ofSeconds(2);

    /** The pods that cannot reach the API server. */
    final Set<String> cutOff = new HashSet<>();

    private final SimulatedCluster cluster;
    private @Nullable Candidate holder;
    private Duration renewed = Duration.ZERO;

    SimulatedLease(SimulatedCluster cluster) {
        this.cluster = cluster;
    }

    LeaderMigration.LeaseElection electionOn(Grapevine node) {
        return (onStart, onStop) -> {
            Candidate candidate = new Candidate(node.name(), onStart, onStop);
            Subscription timer = node.every(RETRY_PERIOD, candidate::acquireOrRenew);
            return () -> {
                timer.close();
                if (candidate.equals(holder) && !cutOff.contains(node.name())) holder = null;
            };
        };
    }

    private final class Candidate {
        private final String pod;
        private final Runnable onStart;
        private final Runnable onStop;
        private boolean isLeading;

        Candidate(String pod, Runnable onStart, Runnable onStop) {
            this.pod = pod;
            this.onStart = onStart;
            this.onStop = onStop;
        }

        void acquireOrRenew() {
            Duration age = cluster.now().minus(renewed);
            if (!cutOff.contains(pod) && (holder == null || equals(holder) || age.compareTo(DURATION) > 0)) {
                holder = this;
                renewed = cluster.now();
                if (!isLeading) onStart.run();
                isLeading = true;
            } else if (isLeading && age.compareTo(RENEW_DEADLINE) > 0) {
                isLeading = false;
                onStop.run();
            }
        }
    }
}
