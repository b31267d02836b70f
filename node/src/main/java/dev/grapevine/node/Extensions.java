package dev.grapevine.node;

import dev.grapevine.RejectedException;
import dev.grapevine.core.RejectionReason;
import dev.grapevine.management.Management;
import dev.grapevine.node.health.MachineHealth;
import dev.grapevine.node.lifecycle.Suspension;
import dev.grapevine.node.members.MemberList;
import dev.grapevine.node.ring.RingRegistry;
import dev.grapevine.node.tasks.Waits;
import dev.grapevine.ring.GroupView;
import dev.grapevine.runtime.Driver;
import dev.grapevine.runtime.ExtensionHost;
import dev.grapevine.runtime.Spans;
import dev.grapevine.stack.ReadBarrier;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Holds the extensions of a node, and lets them finish before it leaves. */
final class Extensions implements ExtensionHost {
    private final Driver driver;

    private final MemberList members;
    private final Function<String, Management> management;
    private final Spans spans;
    private final RingRegistry rings;
    private final MachineHealth health;
    private final Suspension suspension;
    private final long heapBytes;
    private final boolean hasArbiter;
    private final boolean hasSeeds;
    private final Map<String, Extension> attached = new LinkedHashMap<>(); // guarded by this
    private @Nullable CompletableFuture<Void> finished; // guarded by this

    Extensions(
            NodeConfig config,
            Driver driver,
            MemberList members,
            Function<String, Management> management,
            Spans spans,
            RingRegistry rings,
            MachineHealth health,
            Suspension suspension,
            long heapBytes) {
        this.driver = driver;
        this.members = members;
        this.management = management;
        this.spans = spans;
        this.rings = rings;
        this.health = health;
        this.suspension = suspension;
        this.heapBytes = heapBytes;
        hasArbiter = config.arbiter != null;
        hasSeeds = !config.seeds().isEmpty() || !config.seedProviders.isEmpty();
    }

    @Override
    public Driver driver() {
        return driver;
    }

    @Override
    public Spans spans() {
        return spans;
    }

    @Override
    public long heapBytes() {
        return heapBytes;
    }

    @Override
    public boolean hasSynced() {
        return health.hasSynced();
    }

    @Override
    public boolean hasArbiter() {
        return hasArbiter;
    }

    @Override
    public boolean hasSeeds() {
        return hasSeeds;
    }

    @Override
    public boolean wasPeer(String member) {
        return members.wasPeer(member);
    }

    @Override
    public Management management(String caller) {
        return management.apply(caller);
    }

    @Override
    public CompletableFuture<Void> readBarrier(Duration timeout) {
        return askMajority(true, timeout);
    }

    @Override
    public CompletableFuture<Void> contactMajority(Duration timeout) {
        return askMajority(false, timeout);
    }

    private CompletableFuture<Void> askMajority(boolean catchesUp, Duration timeout) {
        return driver.command(new ReadBarrier.Await(catchesUp, Waits.toNanos(timeout)))
                .thenAccept(result -> Waits.throwIfTimedOut(result, "the wait for a majority", timeout));
    }

    @Override
    public synchronized Extension attach(String name, Supplier<Extension> factory) {
        if (finished != null && !attached.containsKey(name))
            throw new RejectedException(RejectionReason.CLOSED, "cannot open " + name + ": the node is leaving");
        return attached.computeIfAbsent(name, absent -> factory.get());
    }

    @Override
    public Supplier<GroupView> watch(String ring, Runnable onChange) {
        return Objects.requireNonNull(rings.find(ring)).watchGroup(onChange);
    }

    @Override
    public void expectNoPeers() {
        rings.expectNoPeers();
    }

    @Override
    public void suspend() {
        suspension.suspend(() -> CompletableFuture.allOf(
                        all().stream().map(Extension::beforeSuspend).toArray(CompletableFuture<?>[]::new))
                .join());
    }

    @Override
    public void resume() {
        suspension.resume();
        all().forEach(Extension::afterResume);
    }

    synchronized List<Extension> all() {
        return List.copyOf(attached.values());
    }

    /** Completes normally once all extensions are ready for the leave. Idempotent. */
    synchronized CompletableFuture<Void> finish() {
        if (finished == null) {
            CompletableFuture<Void> all = driver.promise();
            finished = all;
            CompletableFuture.allOf(attached.values().stream()
                            .map(Extension::beforeLeave)
                            .toArray(CompletableFuture<?>[]::new))
                    .whenComplete((done, error) -> all.complete(null));
        }
        return finished;
    }
}
