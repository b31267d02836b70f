package dev.grapevine.spring;

import dev.grapevine.ClusterTimeoutException;
import dev.grapevine.Grapevine;
import java.time.Duration;
import java.util.concurrent.CompletionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.ApplicationArguments;
import org.springframework.boot.ApplicationRunner;
import org.springframework.core.Ordered;

/**
 * Delays the application's readiness until the node's initial sync completes; Spring Boot reports
 * readiness only after its runners have returned. From then on the {@link AvailabilityReporter} decides.
 */
record InitialSyncRunner(Grapevine node, Duration timeout) implements ApplicationRunner, Ordered {
    private static final Logger LOG = LoggerFactory.getLogger(InitialSyncRunner.class);
    private static final Duration RETRY_PAUSE = Duration.ofSeconds(2);

    InitialSyncRunner {
        if (!timeout.isPositive())
            throw new InvalidPropertyException("grapevine.initial-sync-timeout", "must be positive");
    }

    @Override
    public void run(ApplicationArguments arguments) throws InterruptedException {
        // Giving up would report an empty pod as ready, and a rollout would then stop the pods that have the data.
        while (true) {
            try {
                node.initialSync(timeout).join();
                return;
            } catch (CompletionException e) {
                if (node.isClosed())
                    throw new IllegalStateException(node.name() + " was closed before its initial sync", e);
                LOG.warn("{} is not ready: {}", node.name(), String.valueOf(e.getCause()));
                // A rejection, as during a name conflict, comes at once.
                if (!(e.getCause() instanceof ClusterTimeoutException)) new NodeThreads(node).sleep(RETRY_PAUSE);
            }
        }
    }

    @Override
    public int getOrder() {
        return HIGHEST_PRECEDENCE;
    }
}
