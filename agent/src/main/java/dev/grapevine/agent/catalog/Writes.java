package dev.grapevine.agent.catalog;

import dev.grapevine.Grapevine;
import dev.grapevine.agent.http.HttpException;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Waits for a client's writes to the replicated state, since a client over HTTP cannot call {@code flush()} itself.
 *
 * @param isDurable whether the node has a data directory
 */
public record Writes(Grapevine node, boolean isDurable) {
    private static final long TIMEOUT_SECONDS = 10;
    private static final String UNCERTAIN =
            "the write may have taken effect, in whole or in part, but is not confirmed: ";

    /**
     * With a data directory, blocks until all earlier writes are on disk. Concurrent callers share an fsync.
     *
     * @throws HttpException as {@link #await} does
     */
    public void awaitFlush() throws InterruptedException {
        if (isDurable) await(node.state().flush());
    }

    /**
     * Blocks for one step of a change.
     *
     * @throws HttpException 500 if it fails, and 503 after 10 s
     */
    public static void await(Future<Void> step) throws InterruptedException {
        try {
            step.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        } catch (ExecutionException e) {
            throw new HttpException(
                    500, UNCERTAIN + Objects.requireNonNullElse(e.getCause(), e).getMessage());
        } catch (TimeoutException e) {
            throw new HttpException(503, UNCERTAIN + "replication or the disk cannot keep up; try again");
        }
    }
}
