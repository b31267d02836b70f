package dev.grapevine.spring;

import dev.grapevine.Grapevine;
import java.time.Duration;
import java.util.concurrent.CompletionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.ApplicationArguments;
import org.springframework.boot.ApplicationRunner;
import org.springframework.core.Ordered;

/**
 * Delays the application's readiness until the node's initial sync completes or times out; Spring Boot reports
 * readiness only after its runners have returned. Later changes in the cluster do not affect readiness.
 */
final class InitialSyncRunner implements ApplicationRunner, Ordered {
    private static final Logger LOG = LoggerFactory.getLogger(InitialSyncRunner.class);

    private final Grapevine node;
    private final Duration timeout;

    InitialSyncRunner(Grapevine node, Duration timeout) {
        this.node = node;
        this.timeout = timeout;
    }

    @Override
    public void run(ApplicationArguments arguments) {
        try {
            node.initialSync(timeout).join();
        } catch (CompletionException e) {
            LOG.warn("{}: initial sync did not complete: {}", node.name(), String.valueOf(e.getCause()));
        }
    }

    @Override
    public int getOrder() {
        return HIGHEST_PRECEDENCE;
    }
}
