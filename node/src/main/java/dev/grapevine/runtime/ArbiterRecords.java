package dev.grapevine.runtime;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The node's arbiter, without blocking, for records other than those of rings. The key of a record is {@code
 * CLUSTER/FOLDER/NAME}. A future fails with an exception whose message names the arbiter: after ten seconds with a {@link
 * java.util.concurrent.TimeoutException}. The caller must keep to a few calls at a time for each folder. Thread-safe.
 */
public interface ArbiterRecords {
    CompletableFuture<Optional<String>> read(String folder, String name);

    CompletableFuture<Boolean> compareAndSet(String folder, String name, @Nullable String expected, String value);
}
