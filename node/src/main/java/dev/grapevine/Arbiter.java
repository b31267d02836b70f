package dev.grapevine;

import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Compare-and-set records in a store that the members share. They let an exclusive {@link Ring} run without a
 * majority; see {@link Grapevine.Builder#arbiter}. The module {@code grapevine-seeds} has arbiters for
 * Kubernetes Leases and JDBC.
 *
 * <p>Both methods must be linearizable: a cache or an asynchronous replica can give a key two owners. They may block,
 * and are called concurrently. A call is interrupted after ten seconds. In the testkit they block in virtual time,
 * with {@code cluster.runFor}. {@link Object#toString} names the arbiter in logs and health.
 *
 * <p>A key names a ring or a job. It has any characters, and is as long as their names, so it can exceed 1,000 bytes. A
 * value is one line of at most 2,000 ASCII characters, and is never written twice.
 */
public interface Arbiter {
    /**
     * Returns the current value; empty if there is none.
     *
     * @throws Exception if the store cannot be read; the node reports that and retries
     */
    Optional<String> read(String key) throws Exception;

    /**
     * Writes {@code value} if the current one equals {@code expected}, and returns whether it did.
     *
     * @param expected null for no value
     * @throws Exception if the outcome is unknown; the write may still take effect later
     */
    boolean compareAndSet(String key, @Nullable String expected, String value) throws Exception;

    /** Closes the connections that this object keeps open, when a node closes or is suspended. Other calls may follow. */
    default void disconnect() {}
}
