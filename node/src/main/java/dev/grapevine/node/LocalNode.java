package dev.grapevine.node;

import static dev.grapevine.node.logging.OperatorLog.LOG;

import dev.grapevine.Aggregate;
import dev.grapevine.ClusterTimeoutException;
import dev.grapevine.Codec;
import dev.grapevine.DecodingException;
import dev.grapevine.Grapevine;
import dev.grapevine.Keyring;
import dev.grapevine.LeaveResult;
import dev.grapevine.NodeHealth;
import dev.grapevine.Query;
import dev.grapevine.ReplicatedState;
import dev.grapevine.Ring;
import dev.grapevine.RingOptions;
import dev.grapevine.Rpc;
import dev.grapevine.Rumor;
import dev.grapevine.Subscription;
import dev.grapevine.Topic;
import dev.grapevine.TopicOptions;
import dev.grapevine.coordinates.Coordinate;
import dev.grapevine.coordinates.engine.CoordinateCommand;
import dev.grapevine.core.Address;
import dev.grapevine.core.Event;
import dev.grapevine.membership.Evidence;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent.MemberChanged;
import dev.grapevine.node.aggregate.LocalAggregate;
import dev.grapevine.node.backing.StoredMaps;
import dev.grapevine.node.backup.LocalStateBackup;
import dev.grapevine.node.backup.SetAsideState;
import dev.grapevine.node.codec.CheckedCodec;
import dev.grapevine.node.codec.DecodingFailures;
import dev.grapevine.node.health.FailingOperations;
import dev.grapevine.node.health.HealthMonitor;
import dev.grapevine.node.keys.LocalKeyring;
import dev.grapevine.node.lifecycle.GracefulLeave;
import dev.grapevine.node.lifecycle.NodeResources;
import dev.grapevine.node.lifecycle.Suspension;
import dev.grapevine.node.listeners.Coalescing;
import dev.grapevine.node.listeners.ListenerRegistry;
import dev.grapevine.node.logging.EventLogger;
import dev.grapevine.node.management.LocalManagement;
import dev.grapevine.node.management.ManagementHandler;
import dev.grapevine.node.members.MemberList;
import dev.grapevine.node.metrics.LocalMeters;
import dev.grapevine.node.query.LocalQuery;
import dev.grapevine.node.readiness.Readiness;
import dev.grapevine.node.ring.ArbiterCalls;
import dev.grapevine.node.ring.LocalArbiterRecords;
import dev.grapevine.node.ring.RingRegistry;
import dev.grapevine.node.rpc.LocalRpc;
import dev.grapevine.node.rumor.Rumors;
import dev.grapevine.node.seeds.SeedDiscovery;
import dev.grapevine.node.services.LocalServiceRegistry;
import dev.grapevine.node.state.DecodedValues;
import dev.grapevine.node.state.Flushes;
import dev.grapevine.node.state.LocalReplicatedState;
import dev.grapevine.node.state.Replica;
import dev.grapevine.node.state.WriteBuffer;
import dev.grapevine.node.storage.NodeStore;
import dev.grapevine.node.tasks.BlockingCalls;
import dev.grapevine.node.tasks.PeriodicTask;
import dev.grapevine.node.tasks.Waits;
import dev.grapevine.node.tls.MemberTls;
import dev.grapevine.node.topic.PublishBuffer;
import dev.grapevine.node.topic.Topics;
import dev.grapevine.recorder.Recorder;
import dev.grapevine.ring.RingEvent;
import dev.grapevine.rpc.RequestReceived;
import dev.grapevine.rpc.RpcProtocol;
import dev.grapevine.runtime.Binding;
import dev.grapevine.runtime.Driver;
import dev.grapevine.runtime.SharedThreads;
import dev.grapevine.runtime.Spans;
import dev.grapevine.settings.SeedParser;
import dev.grapevine.settings.SettingTable;
import dev.grapevine.stack.Arguments;
import dev.grapevine.stack.NodeEvent.ManagementRequested;
import dev.grapevine.stack.NodeMachine;
import dev.grapevine.stack.SyncCommand;
import dev.grapevine.swim.MemberCommand;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.helpers.NOPLogger;

/** Wires the features of a running node together, and passes each call of the API to one of them. */
final class LocalNode implements Grapevine {
    private final String name;
    private final NodeMachine machine; // read only on the event loop, or after it has stopped
    private final Driver driver;
    private final boolean isSimulated;
    private final ListenerRegistry listeners;
    private final NodeResources resources;
    private final MemberList members;
    private final LocalMeters meters;
    private final SeedDiscovery discovery;
    private final DecodingFailures decodingFailures;
    private final Replica replica;
    private final LocalReplicatedState state;
    private final @Nullable StoredMaps storedMaps;
    private final RingRegistry rings;
    private final LocalRpc rpc;
    private final Topics topics;
    private final Rumors rumors;
    private final LocalKeyring keyring;
    private final Suspension suspension;
    private final LocalExtensionHost extensionHost;
    private final GracefulLeave gracefulLeave;
    private final Readiness readiness;
    private final HealthMonitor health;
    private final AtomicBoolean closing = new AtomicBoolean();
    private final Object servicesLock = new Object();
    private @Nullable LocalServiceRegistry services; // created on first use; guarded by servicesLock

    /** @param store null without a data directory; likewise {@code recorder} and {@code tls} without their settings */
    LocalNode(
            NodeConfig config,
            Binding binding,
            NodeMachine machine,
            Driver driver,
            EventRouter router,
            ListenerRegistry listeners,
            @Nullable NodeStore store,
            SetAsideState setAside,
            @Nullable Recorder recorder,
            @Nullable MemberTls tls) {
        this.name = config.name;
        this.machine = machine;
        this.driver = driver;
        isSimulated = binding.isSimulated();
        this.listeners = listeners;
        Logger log = binding.isSimulated() ? NOPLogger.NOP_LOGGER : LOG;
        BlockingCalls blocking = new BlockingCalls(name, driver, binding.isSimulated());
        Spans spans = new Spans(name, driver, config.tracing);
        if (config.tracing != null) driver.propagate(spans::capture);
        long bufferBytes = machine.settings().protocols().bufferBytes();

        // What most features use.
        resources = new NodeResources(name, config.seedProviders, config.arbiter, config.backingStore, store, recorder);
        members = new MemberList(name, machine, driver, router::version, router::live);
        FailingOperations operations = new FailingOperations(
                driver::machineNanos,
                peer -> machine.membership().member(peer) instanceof Member member && !member.isLive());
        meters = new LocalMeters(driver, machine);
        decodingFailures = new DecodingFailures(name, driver, listeners, members::all);
        if (store != null) store.reportTo(driver, meters);

        // The features.
        discovery = new SeedDiscovery(
                config.seedProviders,
                config.get(SettingTable.COLD_START_TIMEOUT),
                config.bind().port() == 0 && !binding.isSimulated(),
                blocking,
                machine,
                driver,
                members,
                meters,
                log);
        replica = new Replica(
                name,
                driver,
                machine.state(),
                listeners,
                new WriteBuffer(driver, machine.state(), meters, operations),
                new DecodedValues(
                        machine.state().store(),
                        config.find(SettingTable.HEAP_BYTES).orElse(binding.heapBytes())));
        rings = new RingRegistry(
                name,
                driver,
                store,
                config.arbiter == null
                        ? null
                        : new ArbiterCalls(config.arbiter, config.get(SettingTable.CLUSTER), driver, blocking, meters),
                operations);
        rpc = new LocalRpc(driver, members, rings, meters, spans, operations, decodingFailures, bufferBytes);
        storedMaps = config.backingStore == null
                ? null
                : new StoredMaps(
                        config.backingStore,
                        config.storedMaps,
                        config.get(SettingTable.CLUSTER),
                        Collections.max(List.of(Duration.ofDays(30), config.get(SettingTable.MAX_SEPARATION))),
                        replica,
                        members,
                        rpc,
                        router.health()::hasSynced);
        LocalStateBackup backup = new LocalStateBackup(replica, setAside, this::initialSync, this::isCurrent);
        state = new LocalReplicatedState(
                replica,
                store == null ? null : new Flushes(replica, store),
                storedMaps == null ? null : storedMaps::flush,
                backup,
                decodingFailures);
        PublishBuffer published =
                new PublishBuffer(name, driver, router::generation, router.health(), meters, operations, bufferBytes);
        topics = new Topics(driver, listeners, meters, spans, published, decodingFailures);
        rumors = new Rumors(driver, listeners, decodingFailures);
        keyring = new LocalKeyring(driver, machine, config.keyringFile(store));

        // Suspending and leaving.
        suspension = new Suspension(
                name, config.get(SettingTable.TRANSPORT), config.get(SettingTable.DRAIN_TIMEOUT), driver, resources);
        Extensions extensions = new Extensions(driver);
        gracefulLeave = new GracefulLeave(
                name,
                driver,
                listeners,
                () -> extensions
                        .finish()
                        .thenCompose(done -> rings.handOff())
                        .thenRun(published::beforeDrain)
                        .thenRun(replica.writes()::stopAccepting),
                this::saveMaps,
                () -> setAside.describe().toList(),
                config.get(SettingTable.DRAIN_TIMEOUT),
                () -> store == null ? collectionsOutsideBackingStore() : 0);

        // What operators see.
        readiness = new Readiness(members, this::services, rpc, discovery);
        health = new HealthMonitor(
                name, config.get(SettingTable.CLUSTER), driver, router.health(), this::isClosed, this::isReady, log);
        List.of(operations, rings, listeners, discovery, decodingFailures.recent, setAside)
                .forEach(health::add);
        if (tls != null) health.add(tls);
        if (store != null) health.add(store);
        if (storedMaps != null) attach(storedMaps, extensions, router);
        meters.add(new NodeMetrics(health, driver, listeners, tls, decodingFailures));
        meters.add(samples -> rings.addMetrics(meters.downMembers(), samples));
        meters.add(samples -> extensions.all().forEach(extension -> extension.addMetrics(samples)));
        LocalManagement management = new LocalManagement(
                members,
                health,
                this::metrics,
                this::services,
                state,
                backup,
                machine,
                rings,
                published,
                extensions::all,
                keyring,
                config.get(SettingTable.ALLOW_MANAGEMENT_WRITES));
        LocalArbiterRecords jobRecords = config.arbiter == null
                ? null
                : new LocalArbiterRecords(config.arbiter, config.get(SettingTable.CLUSTER), driver, blocking, meters);
        extensionHost = new LocalExtensionHost(
                extensions,
                driver,
                members,
                management,
                spans,
                rings,
                rpc,
                replica,
                health,
                suspension,
                config.find(SettingTable.HEAP_BYTES).orElse(binding.heapBytes()),
                machine.settings().protocols().limits(),
                config.arbiter != null,
                new AtomicReference<>(jobRecords),
                !config.seeds().isEmpty() || !config.seedProviders.isEmpty());
        ManagementHandler requests = new ManagementHandler(
                driver, management, machine.settings(), !config.get(SettingTable.DISABLE_INSPECTION));

        // What the machine tells the features.
        router.reportOutcomesTo(operations);
        router.onJoinOrFailure(discovery::onJoinOrFailure);
        router.health().explainNotJoined(discovery::problems);
        router.setInternalHandler(event -> {
            if (event instanceof RequestReceived received && received.handler().equals(RpcProtocol.MANAGEMENT_HANDLER))
                requests.onPeerRequest(received);
            else if (event instanceof RequestReceived received)
                rpc.onRequestReceived(
                        received.session() == 0
                                ? received.withIdentity(tls == null ? null : tls.identity())
                                : received);
            else if (event instanceof ManagementRequested request) requests.onRequest(request);
            else if (event instanceof RingEvent ringEvent) rings.onEvent(ringEvent);
        });
        driver.closed()
                .thenRun(resources::release); // covers every way of stopping, including the end of a shared event loop
    }

    private void attach(StoredMaps maps, Extensions extensions, EventRouter router) {
        health.add(maps);
        extensions.attach("the backing store", () -> new StoredMapsExtension(maps));
        router.onStateChanged(maps::onChanged);
        driver.closed().thenRun(maps::onClosed);
        maps.start();
    }

    private boolean isCurrent() {
        return health.hasSynced() && hasLoadedMaps() && health.health().isCurrent();
    }

    private boolean hasLoadedMaps() {
        return storedMaps == null || storedMaps.isLoaded();
    }

    private CompletableFuture<List<String>> saveMaps() {
        return storedMaps == null ? CompletableFuture.completedFuture(List.of()) : storedMaps.finish();
    }

    private int collectionsOutsideBackingStore() {
        return machine.state().quotas().collectionCount() - (storedMaps == null ? 0 : storedMaps.collectionCount());
    }

    private boolean isReady(Set<NodeHealth.Kind> faults) {
        return hasLoadedMaps() && readiness.isReady(faults);
    }

    /** Peers may reach the node during the setup, so events wait for its end and requests for their handlers. */
    void start(NodeConfig config, @Nullable EventLogger logger, Consumer<? super Grapevine> setup) {
        if (logger != null) logger.explainAlone(discovery::problems);
        discovery.expect(config.seeds());
        readiness.start(health, driver.executor());
        try {
            setup.accept(this);
        } catch (Throwable e) { // a callback in Kotlin may throw a checked exception
            kill();
            throw e;
        }
        rpc.onSetupEnded();
        listeners.open(driver);
        discovery.start();
        if (config.find(SettingTable.DATA_DIRECTORY).isPresent())
            LocalServiceRegistry.scheduleRestartCleanup(this::services, driver);
    }

    @Override
    public String name() {
        return name;
    }

    @Override
    public Address address() {
        return driver.address();
    }

    @Override
    public List<Member> members() {
        return members.all();
    }

    @Override
    public Optional<Member> member(String name) {
        return members.find(name);
    }

    @Override
    public int liveMembers() {
        return members.live();
    }

    @Override
    public void awaitMembers(int count, Duration timeout) {
        if (count < 0) throw new IllegalArgumentException("count must not be negative: " + count);
        if (!waitFor(() -> members.live() >= count, timeout)) {
            throw new ClusterTimeoutException(
                    name + " timed out after " + timeout.toMillis() + " ms waiting for "
                            + count + " live members; it sees " + members.live()
                            + health().reasons().stream()
                                    .findFirst()
                                    .map(reason -> ": " + reason.message())
                                    .orElse(""),
                    failedMembers());
        }
    }

    private List<String> failedMembers() {
        return members.failed().stream().map(Member::name).toList();
    }

    @Override
    public NodeHealth health() {
        return health.health();
    }

    @Override
    public Subscription onHealthCheck(NodeHealth.Check check) {
        return health.add(Objects.requireNonNull(check, "check must not be null"));
    }

    @Override
    public void awaitMembers(Predicate<? super List<Member>> condition, Duration timeout) {
        if (!waitFor(() -> condition.test(members()), timeout)) {
            throw new ClusterTimeoutException(
                    name + " timed out after " + timeout.toMillis() + " ms waiting for the condition; members: "
                            + members(),
                    failedMembers());
        }
    }

    private boolean waitFor(BooleanSupplier condition, Duration timeout) {
        Duration wait = Duration.ofNanos(Waits.toNanos(timeout));
        Waits.throwIfClosed(driver, "wait for members");
        if (!discovery.isStarted())
            discovery.start(); // the setup callback would wait for seeds that it has not contacted
        try {
            if (driver.await(condition, wait)) return true;
            Waits.throwIfClosed(driver, "wait for members");
            return false;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new ClusterTimeoutException(name + " was interrupted while waiting for members", List.of());
        }
    }

    @Override
    public CompletableFuture<Void> initialSync(Duration timeout) {
        long timeoutNanos = Waits.toNanos(timeout);
        discovery.start(); // otherwise a node that is still starting would wait for seeds that it has not contacted
        long startNanos = driver.nowNanos();
        CompletableFuture<Void> synced = driver.command(new SyncCommand.Await(timeoutNanos))
                .thenAccept(result -> Waits.throwIfTimedOut(
                        result, "the initial sync of " + name + discovery.problemsInParentheses(), timeout));
        StoredMaps maps = storedMaps;
        if (maps == null) return synced;
        return synced.thenCompose(
                done -> maps.whenLoaded(Math.max(0, timeoutNanos - (driver.nowNanos() - startNanos))));
    }

    @Override
    public <T> CompletableFuture<Void> gossip(Codec<T> codec, T value) {
        return rumors.publish(codec, value);
    }

    @Override
    public LocalServiceRegistry services() {
        synchronized (servicesLock) {
            if (services == null)
                services = new LocalServiceRegistry(
                        members, meters, driver, listeners, state, rpc, health, this::isClosed);
            return services;
        }
    }

    @Override
    public ReplicatedState state() {
        return state;
    }

    @Override
    public Rpc rpc() {
        return rpc;
    }

    @Override
    public List<Evidence> why(String member) {
        return members.why(member);
    }

    @Override
    public OptionalDouble phi(String member) {
        Arguments.memberName(member);
        return driver.read(() -> machine.membership().phi(member));
    }

    @Override
    public Subscription onEvent(Consumer<? super Event> listener) {
        Objects.requireNonNull(listener, "listener must not be null");
        return listeners.add("all events", event -> !(event instanceof ListenerRegistry.InternalEvent), listener);
    }

    @Override
    public <T> Subscription onRumor(Codec<T> codec, Consumer<? super Rumor<T>> listener, LongConsumer onLost) {
        return rumors.onRumor(codec, listener, onLost);
    }

    @Override
    public Subscription onMember(Consumer<? super MemberChanged> listener) {
        Objects.requireNonNull(listener, "listener must not be null");
        return listeners.addCoalescing(Coalescing.MEMBERS, change -> true, listener);
    }

    @Override
    public CompletableFuture<Void> join(String... seeds) {
        List<String> parsed = new ArrayList<>();
        for (String seed : seeds) parsed.addAll(SeedParser.parse(seed));
        return driver.perform(new MemberCommand.Join(parsed));
    }

    @Override
    public CompletableFuture<Void> setTags(Map<String, String> tags) {
        return driver.perform(new MemberCommand.SetTags(Arguments.tags(tags)));
    }

    @Override
    public CompletableFuture<Void> setAdvertised(Address address) {
        Objects.requireNonNull(address, "address must not be null");
        // Peers reject every packet with such an address as malformed.
        if (address.isWildcard() || address.port() == 0)
            throw new IllegalArgumentException("address must not be a wildcard or have port 0: " + address);
        return driver.perform(new MemberCommand.SetAddress(address));
    }

    @Override
    public Keyring keyring() {
        return keyring;
    }

    @Override
    public CompletableFuture<Void> forceLeave(String member) {
        return members.forceLeave(member);
    }

    @Override
    public CompletableFuture<LeaveResult> leave() {
        return gracefulLeave.start();
    }

    @Override
    public Aggregate aggregate(String name) {
        return new LocalAggregate(name, driver, listeners);
    }

    @Override
    public <T> Topic<T> topic(String name, Codec<T> codec, TopicOptions options) {
        return topics.open(name, codec, options);
    }

    @Override
    public <T> Subscription onMessage(String topic, Codec<T> codec, Consumer<? super Topic.Message<T>> listener) {
        return topics.onMessage(topic, codec, listener);
    }

    @Override
    public Subscription onDecodingFailure(Consumer<? super DecodingException> listener) {
        Objects.requireNonNull(listener, "listener must not be null");
        return decodingFailures.listen(listener);
    }

    @Override
    public <Q, R> Query<Q, R> query(String name, Codec<Q> requests, Codec<R> responses) {
        return new LocalQuery<>(
                driver,
                members,
                listeners,
                name,
                new CheckedCodec<>(requests, "query", name, decodingFailures),
                new CheckedCodec<>(responses, "query response", name, decodingFailures),
                Map.of(),
                Duration.ZERO);
    }

    @Override
    public Ring ring(String name, RingOptions options) {
        Objects.requireNonNull(options, "options must not be null");
        Arguments.ringName(name);
        members.requireFull("rings");
        return rings.open(name, options);
    }

    @Override
    public CompletableFuture<Duration> rtt(String from, String to) {
        return driver.command(new CoordinateCommand.RoundTrip(Arguments.memberName(from), Arguments.memberName(to)))
                .thenApply(nanos -> Duration.ofNanos((Long) nanos));
    }

    @Override
    public CompletableFuture<Coordinate> coordinate(String member) {
        return driver.command(new CoordinateCommand.Locate(Arguments.memberName(member)))
                .thenApply(Coordinate.class::cast);
    }

    @Override
    public Map<String, Long> metrics() {
        return NodeMetrics.flatten(meters);
    }

    @Override
    public LocalMeters meters() {
        return meters;
    }

    @Override
    public <T> T unwrap(Class<T> type) {
        if (!type.isInstance(extensionHost)) throw new IllegalArgumentException("a node has no " + type.getName());
        return type.cast(extensionHost);
    }

    @Override
    public void publishMBean() {
        resources.publishMBean(() -> new NodeBean(this));
    }

    @Override
    public Subscription every(Duration delay, Runnable task) {
        return PeriodicTask.start(driver, driver.listenerExecutor(), delay, task);
    }

    @Override
    public <T extends @Nullable Object> CompletableFuture<T> newFuture() {
        return driver.promise();
    }

    @Override
    public long startNanos() {
        return driver.startNanos();
    }

    @Override
    public boolean isClosed() {
        return closing.get() || driver.closed().isDone();
    }

    @Override
    public void close() {
        boolean isFirst = !closing.getAndSet(true);
        if (rings.waitsForThisThread()) {
            if (isFirst) driver.executor().execute(this::leaveAndStop);
            return;
        }
        if (isFirst || !driver.closed().isDone()) leaveAndStop();
        if (isFirst) resources.throwIfCloseFailed();
    }

    private void leaveAndStop() {
        if (suspension.resumeToLeave()) gracefulLeave.await();
        discovery.deregister(); // not before: the leave may need the providers to find a successor

        stop();
    }

    @Override
    public void kill() {
        closing.set(true);
        stop();
    }

    private void stop() {
        replica.writes().stopAccepting();
        driver.close();
        resources.release();
        resources.disconnect();
        meters.close();
        if (!isSimulated) SharedThreads.awaitEnd();
    }

    @Override
    public String toString() {
        return name + "@" + address();
    }
}
