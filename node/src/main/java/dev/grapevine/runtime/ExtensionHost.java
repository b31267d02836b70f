package dev.grapevine.runtime;

import dev.grapevine.Grapevine;
import dev.grapevine.Meters;
import dev.grapevine.Subscription;
import dev.grapevine.core.Limits;
import dev.grapevine.management.Management;
import dev.grapevine.ring.GroupView;
import dev.grapevine.ring.OwnerTable;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** What Grapevine's optional modules need of a node beyond its public API. Thread-safe. */
public interface ExtensionHost {
    /** A part of a node that another module provides. */
    interface Extension {
        /** Called once, before a graceful leave hands off the rings. The future must complete, in bounded time. */
        CompletableFuture<?> beforeLeave();

        /** Finishes running work and starts no more. The future must complete, in bounded time. */
        CompletableFuture<?> beforeSuspend();

        void afterResume();

        /** Adds its gauges. It must not wait for the event loop. */
        default void addMetrics(List<Meters.Sample> samples) {}
    }

    static ExtensionHost of(Grapevine node) {
        return node.unwrap(ExtensionHost.class);
    }

    Driver driver();

    /** Returns what the CLI can ask the node. Writes are logged with {@code caller}. */
    Management management(String caller);

    /** Adds services to those that the CLI lists. The supplier is called for each request, and not on the event loop. */
    void reportExternalServices(Supplier<List<ExternalInstance>> instances);

    Spans spans();

    /** Returns the heap that the node sizes its limits by. */
    long heapBytes();

    /** Returns the internal limits, which only a simulation shrinks. */
    Limits limits();

    /** Returns whether the node has finished its initial sync, or has assumed a cold start. */
    boolean hasSynced();

    /** Returns whether flap damping keeps the node out. It may reach its peers then, but they list it as failed. */
    boolean isQuarantined();

    /**
     * Returns the owners of a ring as they follow from the member list, without any agreement. It may wait for the event loop.
     *
     * @param previous is returned if nothing has changed
     */
    OwnerTable liveOwners(String ring, OwnerTable previous);

    /** Returns whether the node was built with an arbiter. */
    boolean hasArbiter();

    /** Returns the records of the node's arbiter; null without one, and after {@link #expectNoPeers}. */
    @Nullable
    ArbiterRecords arbiterRecords();

    /** Returns whether the node was built with seeds or a seed provider. */
    boolean hasSeeds();

    /** Returns whether the data directory listed this member at the start. */
    boolean wasPeer(String member);

    /**
     * Completes when the node has all state that a majority had at this call, or fails with a {@code ClusterTimeoutException}.
     * A pause of this process does not count towards the timeout, here and in the next two methods.
     */
    CompletableFuture<Void> readBarrier(Duration timeout);

    /**
     * Like {@link #readBarrier}, but the members that respond within a second need not be a majority, except just after a pause.
     * One must respond, unless the node is isolated.
     */
    CompletableFuture<Void> catchUp(Duration timeout);

    /** Completes when a majority has responded, not counting members that have failed one by one, or fails with a {@code ClusterTimeoutException}. */
    CompletableFuture<Void> contactMajority(Duration timeout);

    /**
     * Returns whether a key of a multi-value map has a value that has expired by this node's clock, but that neither its writer
     * nor a majority of the clocks has ended for all nodes yet.
     */
    boolean awaitsPurge(String multiValueMap, String key);

    /**
     * Adds listeners that belong to Grapevine itself, through the public API. Those that {@code registration} adds on this thread
     * run on the node's workers from now on, so that neither the application's executor nor its setup callback can hold them up.
     */
    <T> T listenInternally(Supplier<T> registration);

    /** Like {@link Grapevine#every}, on the node's workers instead of the application's executor. */
    Subscription every(Duration delay, Runnable task);

    /** Returns the extension with this name, and creates it if there is none. */
    Extension attach(String name, Supplier<Extension> factory);

    /**
     * Follows a group's ring, which must be open.
     *
     * @param onChange called on the event loop, so it must not block
     * @return supplies the view at this moment: its session is checked against the clocks
     */
    Supplier<GroupView> watch(String ring, Runnable onChange);

    /**
     * Blocks until other members hold the node's writes, and closes its sockets and files. It then is like a paused
     * process, except that it can be read and accepts writes. What needs a peer or a timer waits for {@link #resume}.
     */
    void suspend();

    /**
     * Ends a suspension, if there is one.
     *
     * @throws java.io.UncheckedIOException if the address is taken, or the data directory has been used; the node stays suspended
     */
    void resume();

    /** While true, a request waits for a handler that is not registered, as it does during the setup callback. */
    void setAwaitingHandlers(boolean isAwaiting);

    /** Makes the exclusive rings that are opened from now on expect one member and no arbiter. Safe only in a test. */
    void expectNoPeers();
}
