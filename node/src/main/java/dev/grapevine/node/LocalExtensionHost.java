package dev.grapevine.node;

import dev.grapevine.Subscription;
import dev.grapevine.core.Limits;
import dev.grapevine.management.Management;
import dev.grapevine.node.health.HealthMonitor;
import dev.grapevine.node.lifecycle.Suspension;
import dev.grapevine.node.management.LocalManagement;
import dev.grapevine.node.members.MemberList;
import dev.grapevine.node.ring.RingRegistry;
import dev.grapevine.node.rpc.LocalRpc;
import dev.grapevine.node.state.Replica;
import dev.grapevine.node.tasks.PeriodicTask;
import dev.grapevine.node.tasks.Waits;
import dev.grapevine.ring.GroupView;
import dev.grapevine.ring.OwnerTable;
import dev.grapevine.ring.RingMembers;
import dev.grapevine.runtime.ArbiterRecords;
import dev.grapevine.runtime.Driver;
import dev.grapevine.runtime.ExtensionHost;
import dev.grapevine.runtime.ExternalInstance;
import dev.grapevine.runtime.Spans;
import dev.grapevine.stack.ReadBarrier;
import dev.grapevine.state.Namespaces;
import dev.grapevine.state.Sibling;
import dev.grapevine.state.StateKey;
import dev.grapevine.state.StoredRow;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Gives the {@link Extensions} of a node what they need of it. */
record LocalExtensionHost(
        Extensions extensions,
        Driver driver,
        MemberList members,
        LocalManagement management,
        Spans spans,
        RingRegistry rings,
        LocalRpc rpc,
        Replica replica,
        HealthMonitor health,
        Suspension suspension,
        long heapBytes,
        Limits limits,
        boolean hasArbiter,
        AtomicReference<@Nullable ArbiterRecords> usedRecords,
        boolean hasSeeds)
        implements ExtensionHost {
    @Override
    public boolean hasSynced() {
        return health.hasSynced();
    }

    @Override
    public boolean isQuarantined() {
        return health.isQuarantined();
    }

    @Override
    public OwnerTable liveOwners(String ring, OwnerTable previous) {
        return RingMembers.of(RingMembers.idOf(ring), members.all()).owners(previous);
    }

    @Override
    public @Nullable ArbiterRecords arbiterRecords() {
        return usedRecords.get();
    }

    @Override
    public boolean wasPeer(String member) {
        return members.wasPeer(member);
    }

    @Override
    public Management management(String caller) {
        return management.as(caller);
    }

    @Override
    public void reportExternalServices(Supplier<List<ExternalInstance>> instances) {
        management.reportExternalServices(instances);
    }

    @Override
    public CompletableFuture<Void> readBarrier(Duration timeout) {
        return ask(ReadBarrier.Goal.MAJORITY_STATE, "the wait for a majority", timeout);
    }

    @Override
    public CompletableFuture<Void> catchUp(Duration timeout) {
        return ask(ReadBarrier.Goal.REACHABLE_STATE, "catching up", timeout);
    }

    @Override
    public CompletableFuture<Void> contactMajority(Duration timeout) {
        return ask(ReadBarrier.Goal.CONTACT, "the wait for a majority", timeout);
    }

    private CompletableFuture<Void> ask(ReadBarrier.Goal goal, String what, Duration timeout) {
        return driver.command(new ReadBarrier.Await(goal, Waits.toNanos(timeout)))
                .thenAccept(result -> Waits.throwIfTimedOut(result, what, timeout));
    }

    @Override
    public boolean awaitsPurge(String multiValueMap, String key) {
        StateKey stateKey = StateKey.shared(Namespaces.multiValueMap(multiValueMap), key);
        return replica.store().collectionOf(stateKey).find(key) instanceof StoredRow row
                && row.entry().siblings().stream().anyMatch(Sibling::isExpired);
    }

    @Override
    public <T> T listenInternally(Supplier<T> registration) {
        return replica.listeners().internally(driver.executor(), registration);
    }

    @Override
    public Subscription every(Duration delay, Runnable task) {
        return PeriodicTask.start(driver, driver.executor(), delay, task);
    }

    @Override
    public Extension attach(String name, Supplier<Extension> factory) {
        return extensions.attach(name, factory);
    }

    @Override
    public Supplier<GroupView> watch(String ring, Runnable onChange) {
        return Objects.requireNonNull(rings.find(ring)).watchGroup(onChange);
    }

    @Override
    public void setAwaitingHandlers(boolean isAwaiting) {
        rpc.setAwaitingHandlers(isAwaiting);
    }

    @Override
    public void expectNoPeers() {
        rings.expectNoPeers();
        usedRecords.set(null);
    }

    @Override
    public void suspend() {
        suspension.suspend(() -> CompletableFuture.allOf(
                        extensions.all().stream().map(Extension::beforeSuspend).toArray(CompletableFuture<?>[]::new))
                .join());
    }

    @Override
    public void resume() {
        suspension.resume();
        extensions.all().forEach(Extension::afterResume);
    }
}
