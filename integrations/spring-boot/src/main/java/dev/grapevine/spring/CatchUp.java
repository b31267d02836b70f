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
 * Delays the application's readiness until the node has what the other members had when it joined. Spring Boot reports an
 * application as ready after its runners. Once ready, the application stays so, whatever happens to other members.
 */
final class CatchUp implements ApplicationRunner, Ordered {
    private static final Logger LOG = LoggerFactory.getLogger(CatchUp.class);

    private final Grapevine node;
    private final Duration timeout;

    CatchUp(Grapevine node, Duration timeout) {
        this.node = node;
        this.timeout = timeout;
    }

    @Override
    public void run(ApplicationArguments arguments) {
        try {
            node.initialSync(timeout).join();
        } catch (CompletionException late) {
            LOG.warn("{} has not caught up with the other members: {}", node.name(), String.valueOf(late.getCause()));
        }
    }

    @Override
    public int getOrder() {
        return HIGHEST_PRECEDENCE;
    }
}
