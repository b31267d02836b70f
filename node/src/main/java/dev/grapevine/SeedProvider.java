package dev.grapevine;

import dev.grapevine.core.Address;
import java.time.Duration;
import java.util.List;
import java.util.Objects;

/**
 * Looks up seeds in an external registry; see {@link Grapevine.Builder#seedProvider}. The module {@code grapevine-seeds}
 * has providers for DNS SRV records, the Kubernetes API and JDBC.
 *
 * <p>A node polls its providers for as long as it runs, each on a thread of its own, so they may block. A call that takes
 * more than ten seconds is interrupted and counts as failed; the next one may start before it has returned. In the
 * testkit, providers block in virtual time, with {@code cluster.runFor}. {@link Object#toString} names the provider in logs.
 */
@FunctionalInterface
public interface SeedProvider {
    /**
     * The node that polls.
     *
     * @param address its advertised address, which may change
     * @param interval the longest pause until its next poll; a registration should last a few times as long
     * @param isReady whether it has completed its {@link Grapevine#initialSync}
     */
    record Context(String cluster, String name, Address address, Duration interval, boolean isReady) {}

    /** Which processes a {@link Listing} has. Only a failed member is ever removed, and only by a node that is listed itself. */
    enum Coverage {
        /** A running process may drop out, as from a list of healthy instances. It removes nobody. */
        SAMPLE,
        /** A process that was listed stays so while it runs. A failed member that has dropped out is gone for good. */
        SOME_MEMBERS,
        /** Every running process is listed. Any failed member that is not is gone for good, unless unlisted members are seen running. */
        ALL_MEMBERS
    }

    /**
     * What a registry knows about the processes of a cluster.
     *
     * @param seeds as {@link SeedProvider#seeds} returns them
     * @param ready those of the seeds that serve traffic. A node does not assume a cold start while it cannot join one
     * @param coverage what it means that a member is not among the seeds
     */
    record Listing(List<String> seeds, List<String> ready, Coverage coverage) {

        public Listing {
            seeds = List.copyOf(seeds);
            ready = List.copyOf(ready);
        }
    }

    /**
     * Returns the current seeds, in the format of {@link Grapevine.Builder#seeds}. They replace the previous answer. The list
     * should include the node itself: one that finds only itself is ready at once, whereas after an empty list it waits for
     * the {@link Grapevine.Builder#coldStartTimeout}.
     *
     * <p>The node skips a malformed entry, such as {@code bad:port}, logs a warning and uses the others. If all entries are
     * malformed, the poll counts as failed and the node keeps the previous answer.
     *
     * @throws Exception if the registry cannot be read; the node logs that, keeps the previous answer and retries
     */
    List<String> seeds(Context node) throws Exception;

    /**
     * Returns the seeds and what else the registry knows; this is what a node calls. By default the {@link #seeds} cover
     * {@link Coverage#SOME_MEMBERS}, and none is known to be ready.
     *
     * @throws Exception as {@link #seeds} does
     */
    default Listing list(Context node) throws Exception {
        return new Listing(Objects.requireNonNull(seeds(node), "it returned null"), List.of(), Coverage.SOME_MEMBERS);
    }

    /**
     * Returns the pause between polls, {@code > 0}; the default is ten seconds. A node that is still alone starts with
     * shorter pauses. Above 40 members the pause grows with the cluster, up to 30 times, to spare the registry.
     */
    default Duration pollInterval() {
        return Duration.ofSeconds(10);
    }

    /**
     * Removes what {@link #seeds} has registered. Called once by {@link Grapevine#close}, which waits for it at most two
     * seconds, and not after a crash.
     *
     * @param node as in the last poll
     */
    default void deregister(Context node) throws Exception {}

    /** Closes the connections that this object keeps open, when a node closes or is suspended. Other calls may follow. */
    default void disconnect() {}

    /** Returns a provider that differs from this one only in its {@link #pollInterval}. */
    default SeedProvider withPollInterval(Duration interval) {
        if (!interval.isPositive()) throw new IllegalArgumentException("pollInterval must be positive: " + interval);
        SeedProvider original = this;
        return new SeedProvider() {
            @Override
            public List<String> seeds(Context node) throws Exception {
                return original.seeds(node);
            }

            @Override
            public Listing list(Context node) throws Exception {
                return original.list(node);
            }

            @Override
            public Duration pollInterval() {
                return interval;
            }

            @Override
            public void deregister(Context node) throws Exception {
                original.deregister(node);
            }

            @Override
            public void disconnect() {
                original.disconnect();
            }

            @Override
            public String toString() {
                return original.toString();
            }
        };
    }
}
