package dev.grapevine.spring;

import dev.grapevine.coordination.Coordination;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.ApplicationArguments;
import org.springframework.boot.ApplicationRunner;
import org.springframework.core.Ordered;

/**
 * Delays readiness until the group is available, so that the first requests meet their rate limits and a rollout keeps its
 * majority. It gives up in the end, because the instances that would make a majority may be waiting for this one to be ready.
 */
final class GroupStartup implements ApplicationRunner, Ordered {
    private static final Logger LOG = LoggerFactory.getLogger(GroupStartup.class);

    private final Duration timeout;
    private volatile @Nullable Coordination group;
    private volatile boolean hasRun;

    GroupStartup(Duration timeout) {
        if (timeout.isNegative())
            throw new InvalidPropertyException(
                    CoordinationProperties.PREFIX + ".startup-timeout", "must not be negative");
        this.timeout = timeout;
    }

    /** A test or a lazy bean asks for the group only after the start, and then waits here. */
    void onOpened(Coordination opened) {
        group = opened;
        if (hasRun) awaitAvailable();
    }

    @Override
    public void run(ApplicationArguments arguments) {
        hasRun = true;
        awaitAvailable();
    }

    private void awaitAvailable() {
        Coordination opened = group;
        if (opened == null || timeout.isZero()) return;
        try {
            opened.available(timeout).join();
        } catch (CompletionException e) {
            LOG.warn(
                    "{}. Until it is, no job runs, no lock is granted, and rate limits fall back. It needs its arbiter"
                            + " (grapevine.arbiter.*), or without one a majority of {}.expected-members",
                    Objects.requireNonNullElse(e.getCause(), e).getMessage(),
                    CoordinationProperties.PREFIX);
        }
    }

    @Override
    public int getOrder() {
        return HIGHEST_PRECEDENCE + 1; // after the initial sync
    }
}
