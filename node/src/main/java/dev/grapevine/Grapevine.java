package dev.grapevine;

import dev.grapevine.coordinates.Coordinate;
import dev.grapevine.coordinates.engine.CoordinateCommand;
import dev.grapevine.core.Address;
import dev.grapevine.core.Command;
import dev.grapevine.core.Event;
import dev.grapevine.core.GossipMode;
import dev.grapevine.core.RejectionReason;
import dev.grapevine.internal.CommandRejectedException;
import dev.grapevine.management.Management;
import dev.grapevine.membership.Evidence;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent.MemberChanged;
import dev.grapevine.membership.Profile;
import dev.grapevine.membership.Status;
import dev.grapevine.membership.Tags;
import dev.grapevine.protocol.SortedList;
import dev.grapevine.recorder.RecorderSettings;
import dev.grapevine.ring.RingEvent;
import dev.grapevine.rpc.RequestReceived;
import dev.grapevine.rpc.RpcProtocol;
import dev.grapevine.rumor.PublishRumor;
import dev.grapevine.rumor.RumorProtocol;
import dev.grapevine.rumor.RumorSettings;
import dev.grapevine.runtime.Driver;
import dev.grapevine.runtime.ExtensionHost;
import dev.grapevine.runtime.Spans;
import dev.grapevine.stack.NodeEvent.InspectionRequested;
import dev.grapevine.stack.NodeMachine;
import dev.grapevine.stack.SyncCommand;
import dev.grapevine.swim.MemberCommand;
import dev.grapevine.tracing.Tracing;
import dev.grapevine.transport.EncryptionMode;
import dev.grapevine.transport.TransportMode;
import dev.grapevine.wire.EncryptionKeys;
import dev.grapevine.wire.Wire;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A cluster node: SWIM membership and failure detection, pub/sub ({@link #topic}), replicated CRDTs ({@link #state}),
 * RPC ({@link #rpc}), sharding ({@link #ring}) and service discovery ({@link #services}).
 * <pre>{@code
 * try (Grapevine a = Grapevine.start("a"); Grapevine b = Grapevine.start("b", "127.0.0.1:" + a.port())) {
 *     b.onRumor(Codec.STRING, rumor -> System.out.println(rumor.value()));
 *     b.awaitMembers(2, Duration.ofSeconds(5));
 *     a.gossip(Codec.STRING, "Secret Code: 1234");
 * }
 * }</pre>
 *
 * <p>Thread-safe. Application code never runs on the event loop. Each listener has its own bounded queue and is called
 * in order, one event at a time; different listeners run concurrently. They may block and may call the node.
 * Methods named {@code await...} block; methods that return a future do not.
 *
 * <p><b>Errors.</b> One rule holds for this class and everything that it returns. An argument that is wrong whatever the
 * state of the cluster (an empty or oversized name, an oversized key or tags, a malformed seed, a negative
 * duration, a value that the codec cannot encode) throws {@link IllegalArgumentException}, or {@link
 * NullPointerException} for null, from the call, and changes nothing. Everything that depends on the state of the node or
 * the cluster is a {@link GrapevineException}, which fails the future if the method returns one and is thrown otherwise.
 * So is an oversized value or payload, as {@code TOO_LARGE}.
 * A closed node rejects what needs the cluster with {@link RejectionReason#CLOSED}, including new rings, topics and
 * request handlers; its last state can still be read.
 *
 * <p>The node's threads are daemon threads and do not keep the JVM alive. Call {@link #close}, for example from a
 * shutdown hook, to leave the cluster gracefully.
 */
public final class Grapevine implements AutoCloseable {
    private final String name;
    private final NodeMachine machine; // read only on the event loop, or after it has stopped
    private final Driver driver;
    private final EventRouter router;
    private final NodeResources resources;
    private final ListenerRegistry listeners;
    private final PublishBuffer topics;
    private final OpenTopics openTopics = new OpenTopics();
    private final Replica replica;
    private final ReplicatedState state;
    private final Rpc rpc;
    private final DecodingFailures decodingFailures;
    private final RingRegistry rings;
    private final Extensions extensions;
    private final Suspension suspension;
    private final LocalManagement management;
    private final SeedDiscovery discovery;
    private final Meters meters;
    private final Spans spans;
    final HealthMonitor health;
    private final Object lock = new Object();
    private final GracefulLeave gracefulLeave;
    private final AtomicBoolean closing = new AtomicBoolean();
    private @Nullable ServiceRegistry services; // guarded by lock
    private List<String> pendingSeeds = List.of(); // not joined yet; guarded by lock
    private volatile Snapshot snapshot = new Snapshot(-1, List.of());

    /** The member list, sorted by name, and its version. */
    record Snapshot(long version, List<Member> members) {
        /** Returns the member with this name; null if there is none. */
        @Nullable
        Member find(String name) {
            int index = SortedList.indexOf(members, member -> member.name().compareTo(name));
            return index < 0 ? null : members.get(index);
        }
    }

    Grapevine(
            String name,
            NodeMachine machine,
            Driver driver,
            EventRouter router,
            NodeResources resources,
            ListenerRegistry listeners,
            SeedDiscovery discovery,
            Meters meters,
            NodeConfig config,
            long heapBytes) {
        this.discovery = discovery;
        this.meters = meters;
        this.spans = new Spans(name, driver, config.tracing);
        this.name = name;
        this.machine = machine;
        this.driver = driver;
        this.router = router;
        this.resources = resources;
        this.listeners = listeners;
        this.decodingFailures = new DecodingFailures(name, driver, listeners, this::members);
        FailingOperations operations = new FailingOperations(driver::machineNanos);
        router.reportOutcomesTo(operations);
        this.replica = new Replica(
                name, driver, machine.state(), listeners, new WriteBuffer(driver, machine.state(), meters, operations));
        this.state = new ReplicatedState(replica, resources.store(), decodingFailures);
        KeyedExecutor executor = new KeyedExecutor(driver.executor());
        this.rings = new RingRegistry(
                name,
                driver,
                resources.store(),
                config.arbiter == null
                        ? null
                        : new ArbiterCalls(config.arbiter, config.cluster, driver, discovery.blocking(), meters),
                operations);

        RpcDispatcher handlers = new RpcDispatcher(
                driver,
                rings,
                meters,
                spans,
                operations,
                machine.settings().protocols().bufferBytes());
        this.topics = new PublishBuffer(
                name,
                driver,
                router,
                meters,
                operations,
                machine.settings().protocols().bufferBytes());
        this.suspension = new Suspension(config, driver, resources);
        this.extensions = new Extensions(
                config, driver, machine.settings().knownPeers(), spans, rings, router.health(), suspension, heapBytes);
        this.gracefulLeave = new GracefulLeave(
                name,
                driver,
                listeners,
                () -> extensions
                        .finish()
                        .thenCompose(done -> rings.handOff())
                        .thenRun(topics::beforeDrain)
                        .thenRun(replica.writes()::stopAccepting),
                config.drainTimeout,
                () -> resources.store() == null ? machine.state().quotas().collectionCount() : 0);

        this.rpc = new Rpc(
                handlers, new OwnerRequests(driver, handlers, rings, this::snapshot, operations), decodingFailures);
        this.health = new HealthMonitor(
                this, config.cluster, driver, router.health(), new Readiness(this, rpc, discovery), discovery.log());
        List.of(operations, rings, listeners, discovery, decodingFailures.recent)
                .forEach(health::add);

        this.management = new LocalManagement(this, machine, replica, rings, topics, extensions, config);
        InspectionHandler inspections =
                new InspectionHandler(this, driver, executor, management, machine.settings(), config.inspectable);

        meters.add(new NodeMetrics(this, driver, listeners, router.health(), decodingFailures));
        meters.add(samples -> rings.addMetrics(meters.downMembers(), samples));
        router.setInternalHandler(event -> {
            if (event instanceof RequestReceived received && received.handler().equals(RpcProtocol.MANAGEMENT_HANDLER))
                inspections.onPeerRequest(received);
            else if (event instanceof RequestReceived received)
                handlers.onRequestReceived(
                        received.session() == 0
                                ? received.withIdentity(router.health().identity())
                                : received);
            else if (event instanceof InspectionRequested request) inspections.onRequest(request);
            else if (event instanceof RingEvent ringEvent) rings.onEvent(ringEvent);
        });
        driver.closed()
                .thenRun(resources::release); // covers every way of stopping, including the end of a shared event loop
    }

    /**
     * Starts an unencrypted node on an ephemeral port of 127.0.0.1, with the LAN profile.
     *
     * @param name unique in the cluster
     * @param seeds members to join, as {@code host:port}; retried indefinitely, so they may start later
     * @throws java.io.UncheckedIOException if no socket can be bound
     */
    public static Grapevine start(String name, String... seeds) {
        return builder(name).seeds(seeds).start();
    }

    /**
     * Returns a builder for a node.
     *
     * @param name unique in the cluster, 1 to 128 bytes of UTF-8
     */
    public static Builder builder(String name) {
        return new Builder(checkMemberName(name));
    }

    void setPendingSeeds(List<String> seeds, Duration coldStartTimeout) {
        synchronized (lock) {
            this.pendingSeeds = List.copyOf(seeds);
            if (!seeds.isEmpty())
                driver.command(new MemberCommand.ExpectSeeds(TimeUnit.NANOSECONDS.convert(coldStartTimeout)));
        }
    }

    /** Called last during startup, so that the application can register its handlers before peers know the node. */
    void joinSeeds() {
        synchronized (lock) {
            if (!pendingSeeds.isEmpty()) driver.command(new MemberCommand.Join(pendingSeeds));
            pendingSeeds = List.of();
            driver.command(new SyncCommand.Start());
        }
        discovery.start();
    }

    /** Returns this node's name. */
    public String name() {
        return name;
    }

    /** Returns the bind address. The advertised address is in this node's entry of {@link #members}. */
    public Address address() {
        return driver.address();
    }

    /** Returns the bound port, which is the same for UDP and TCP. */
    public int port() {
        return driver.address().port();
    }

    /**
     * Returns an immutable snapshot of the member list, sorted by name and including this node. It contains alive,
     * suspect and failed members, and those that left recently. The snapshot is cached until the membership changes.
     */
    public List<Member> members() {
        return snapshot().members();
    }

    /** Returns a version number that changes whenever {@link #members} does. */
    long version() {
        return router.version();
    }

    Snapshot snapshot() {
        Snapshot cached = snapshot;
        if (cached.version() == router.version()) return cached;
        Snapshot now = driver.read(() -> new Snapshot(
                machine.membership().version(),
                new ArrayList<>(machine.membership().members())));
        now.members().sort(Comparator.comparing(Member::name)); // sorted here to keep the work off the event loop
        Snapshot fresh = new Snapshot(now.version(), List.copyOf(now.members()));
        snapshot = fresh;
        return fresh;
    }

    /** Returns the member with this name; empty if it is unknown. Check untrusted input with {@link Member#isValidName}. */
    public Optional<Member> member(String name) {
        checkMemberName(name);
        Snapshot cached = snapshot;
        return Optional.ofNullable(
                cached.version() == router.version()
                        ? cached.find(name)
                        : driver.read(() -> machine.membership().member(name)));
    }

    /** Returns the number of alive or suspect members, including this node. Does not block. */
    public int liveMembers() {
        return router.live();
    }

    /** Like {@link #awaitMembers(int, Duration)}, with a timeout of 30 s. */
    public void awaitMembers(int count) {
        awaitMembers(count, Waits.DEFAULT_TIMEOUT);
    }

    /**
     * Blocks until at least {@code count} members are live, including this node.
     *
     * @throws ClusterTimeoutException on timeout or interrupt; the interrupt flag is preserved
     */
    public void awaitMembers(int count, Duration timeout) {
        if (count < 0) throw new IllegalArgumentException("count must not be negative: " + count);
        if (!waitFor(() -> router.live() >= count, timeout)) {
            throw new ClusterTimeoutException(
                    name + " timed out after " + timeout.toMillis() + " ms waiting for "
                            + count + " live members; it sees " + router.live()
                            + health().reasons().stream()
                                    .findFirst()
                                    .map(reason -> ": " + reason.message())
                                    .orElse(""),
                    failedMembers());
        }
    }

    private List<String> failedMembers() {
        return members().stream()
                .filter(member -> member.status() == Status.FAILED)
                .map(Member::name)
                .toList();
    }

    /**
     * Returns how well this node works, with the reasons and remedies if it is degraded. Cheap enough to call for every
     * request: it does not block, and does not wait for the event loop.
     */
    public NodeHealth health() {
        return health.health();
    }

    /** Adds the check of a feature that is built on this node to its {@link #health}. */
    public Subscription onHealthCheck(NodeHealth.Check check) {
        return health.add(Objects.requireNonNull(check, "check must not be null"));
    }

    /**
     * Blocks until the member list satisfies a condition.
     *
     * @param condition evaluated against {@link #members} after each change
     * @throws ClusterTimeoutException on timeout or interrupt; the interrupt flag is preserved
     */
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
        RejectedException.throwIfClosed(driver, "wait for members");
        try {
            if (driver.await(condition, wait)) return true;
            RejectedException.throwIfClosed(driver, "wait for members");
            return false;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new ClusterTimeoutException(name + " was interrupted while waiting for members");
        }
    }

    /** Like {@link #initialSync(Duration)}, with a timeout of 30 s. */
    public CompletableFuture<Void> initialSync() {
        return initialSync(Waits.DEFAULT_TIMEOUT);
    }

    /**
     * Returns a future that completes when this node has caught up with its peers as of this call: replicated state,
     * rumors and retained topic messages. Use it as a readiness check after startup. Only a member that has itself
     * caught up can confirm that; if all such members become unreachable, this node keeps waiting for them.
     *
     * <p>At a cold start nobody has caught up. The future then completes when this node has the data of all live
     * members, and every seed has responded, is this node, or has been silent for the {@link Builder#coldStartTimeout}.
     * It completes at once on a lone node without seeds.
     *
     * @param timeout after which the future fails with a {@link ClusterTimeoutException}; the sync itself continues
     */
    public CompletableFuture<Void> initialSync(Duration timeout) {
        long timeoutNanos = Waits.toNanos(timeout);
        joinSeeds(); // otherwise a node that is still starting would wait for seeds that it has not contacted
        return driver.command(new SyncCommand.Await(timeoutNanos))
                .thenAccept(result -> Waits.throwIfTimedOut(
                        result, "the initial sync of " + name + discovery.problemsInParentheses(), timeout));
    }

    /**
     * Spreads a rumor to all members by epidemic dissemination. It is retained for a day, so members that were
     * unreachable or join later also receive it. Every node, including this one, delivers it once; see {@link
     * #onRumor}.
     *
     * @param value up to 1 MiB when encoded; a larger one is rejected as {@code TOO_LARGE}
     * @return completes once this node has accepted the rumor
     */
    public <T> CompletableFuture<Void> gossip(Codec<T> codec, T value) {
        byte[] payload = rumorCodec(codec).encode(null, value);
        try {
            RumorProtocol.checkPayload(payload);
        } catch (CommandRejectedException e) {
            return driver.failed(new RejectedException(e));
        }
        return driver.command(new PublishRumor(payload.clone())).thenAccept(id -> {});
    }

    private <T> CheckedCodec<T> rumorCodec(Codec<T> codec) {
        return new CheckedCodec<>(codec, "broadcast", "rumors", decodingFailures);
    }

    /** Returns the service registry. */
    public ServiceRegistry services() {
        synchronized (lock) {
            if (services == null) services = new ServiceRegistry(this, driver, listeners);
            return services;
        }
    }

    /** Returns the replicated state: CRDT maps, sets and counters, and per-node state. */
    public ReplicatedState state() {
        return state;
    }

    /** Returns the RPC API: requests to one member, or to the owner of a key. */
    public Rpc rpc() {
        return rpc;
    }

    /**
     * Returns the evidence for a member's current status, oldest first: which probes were sent, by whom, and their
     * outcomes. Of the members that are alive, only the 64 that changed last keep more than when this node learned so.
     *
     * @return empty if the member is unknown
     */
    public List<Evidence> why(String member) {
        checkMemberName(member);
        return driver.read(() -> List.copyOf(machine.membership().why(member)));
    }

    /**
     * Returns the member's suspicion level (phi), if {@link Builder#phiAccrual} is enabled. Higher means more likely to
     * have failed: at 1, one in ten acks from a live member takes this long; at 8, one in 100 million. It is 0 while no
     * ack is outstanding. Each member is monitored by three peers, so the value is only meaningful on those.
     *
     * @return empty if the member is unknown, or this node keeps no such statistics of it
     */
    public OptionalDouble phi(String member) {
        checkMemberName(member);
        return driver.read(() -> machine.membership().phi(member));
    }

    /** Returns {@link #why} as human-readable text, one line per item. */
    public String describe(String member) {
        return why(member).stream().map(Evidence::describe).collect(Collectors.joining("\n"));
    }

    /** Adds a listener for all protocol events. Intended for tools: most event types are not public API. */
    public Subscription onEvent(Consumer<? super Event> listener) {
        Objects.requireNonNull(listener, "listener must not be null");
        return listeners.add("all events", event -> !(event instanceof ListenerRegistry.InternalEvent), listener);
    }

    /**
     * Adds a listener for all rumors, including this node's own. One that the codec cannot decode is skipped, and reported to
     * {@link #onDecodingFailure}.
     */
    public <T> Subscription onRumor(Codec<T> codec, Consumer<? super Rumor<T>> listener) {
        return onRumor(codec, listener, count -> {});
    }

    /** Like {@link #onRumor(Codec, Consumer)}; {@code onLost} gets the number of rumors that its full queue dropped. */
    public <T> Subscription onRumor(Codec<T> codec, Consumer<? super Rumor<T>> listener, LongConsumer onLost) {
        Objects.requireNonNull(listener, "listener must not be null");
        Objects.requireNonNull(onLost, "onLost must not be null");
        CheckedCodec<T> checked = rumorCodec(codec);
        return listeners.add(
                dev.grapevine.rumor.Rumor.class,
                rumor -> true,
                rumor -> CheckedCodec.skippingFailure(
                                () -> checked.decode(rumor.payload().clone(), null, rumor::origin))
                        .map(value -> new Rumor<>(rumor.origin(), value, driver.instant(rumor.atNanos())))
                        .ifPresent(listener),
                onLost);
    }

    /**
     * Adds a listener for membership changes (join, leave, failure, update), each with its evidence. If it falls
     * behind, it gets the latest change of each member, whose {@code before} is what it last saw.
     */
    public Subscription onMember(Consumer<? super MemberChanged> listener) {
        Objects.requireNonNull(listener, "listener must not be null");
        return listeners.addCoalescing(Coalescing.MEMBERS, change -> true, listener);
    }

    /**
     * Adds seeds, in the format of {@link Builder#seeds}. The node retries them indefinitely.
     *
     * @throws IllegalArgumentException if a seed is malformed; none is added then
     */
    public CompletableFuture<Void> join(String... seeds) {
        List<String> parsed = new ArrayList<>();
        for (String seed : seeds) parsed.addAll(SeedParser.parse(seed));
        return execute(new MemberCommand.Join(parsed));
    }

    /**
     * Replaces this node's tags, which are visible to all members.
     *
     * @throws IllegalArgumentException if they exceed {@link Tags#MAX_BYTES}, a key is empty, or the {@code weight} tag
     *     is not a valid {@link Ring} weight
     */
    public CompletableFuture<Void> setTags(Map<String, String> tags) {
        return execute(new MemberCommand.SetTags(RingRegistry.validateTags(tags)));
    }

    /** Changes this node's advertised address, for example after a port mapping changed. */
    public CompletableFuture<Void> setAdvertised(Address address) {
        return execute(new MemberCommand.SetAddress(Objects.requireNonNull(address, "address must not be null")));
    }

    /** Returns the encryption keys, for rotating them without downtime. */
    public Keyring keyring() {
        return new Keyring(driver, machine);
    }

    /**
     * Returns what the CLI can ask this node, for Grapevine's own tools in this process. Writes are logged with {@code caller}.
     *
     * @hidden
     */
    @SuppressWarnings("exports")
    public Management management(String caller) {
        return management.as(
                new LocalManagement.Caller(Objects.requireNonNull(caller, "caller must not be null"), true));
    }

    /**
     * Removes a failed member from the member list of every node, without waiting for it to be reaped. It also declares
     * the member dead to rings that wait for it, even if it was reaped already; see {@link Ring#unavailableReason}. Be
     * sure that its process has ended: if it is only partitioned, a key can get a second owner.
     */
    public CompletableFuture<Void> forceLeave(String member) {
        return execute(new MemberCommand.ForceLeave(checkMemberName(member)));
    }

    /**
     * Leaves the cluster gracefully: hands off this node's ring keys, waits up to {@link Builder#drainTimeout} until
     * other members hold the writes, reliable topic messages and rumors that it has acknowledged, and announces the
     * leave. From the drain on, new ones are rejected. The node sends nothing afterwards, but still needs {@link #close}.
     * Idempotent, also after {@code close}. The hand-off waits for ring listeners and {@link RpcMethod#requestOwner} handlers,
     * so these must not wait for the future.
     *
     * @return what could not be handed over, once the announcement has been gossiped
     */
    public CompletableFuture<LeaveResult> leave() {
        return gracefulLeave.start();
    }

    /** Returns the cluster-wide aggregate (sum, mean, count, quantiles) with this name. */
    public Aggregate aggregate(String name) {
        return new Aggregate(name, driver, listeners);
    }

    /** Like {@link #topic(String, Codec, TopicOptions)}, with {@link TopicOptions#DEFAULT}. */
    public <T> Topic<T> topic(String name, Codec<T> codec) {
        return topic(name, codec, TopicOptions.DEFAULT);
    }

    /**
     * Opens a pub/sub topic. It may be opened again, with any codec but only with equal options. A node that has more than
     * 1,024 topics forgets the options of those to which no {@link Topic} or listener refers any longer.
     *
     * @param name 1 to 128 bytes of UTF-8
     * @throws RejectedException if this node has opened it with other options
     */
    public <T> Topic<T> topic(String name, Codec<T> codec, TopicOptions options) {
        Objects.requireNonNull(options, "options must not be null");
        CheckedCodec<T> checked = new CheckedCodec<>(codec, "topic", name, decodingFailures);
        if (!openTopics.isOpen(name)) {
            TopicId.checkName(name);
            RejectedException.throwIfClosed(driver, "open topic " + name);
        }
        return new Topic<>(driver, listeners, meters, spans, topics, openTopics.open(name, options), checked);
    }

    /**
     * Like {@link Topic#onMessage}, but does not open the topic. It is for frameworks, which cannot know the options that the
     * application opens the topic with.
     */
    public <T> Subscription onMessage(String topic, Codec<T> codec, Consumer<? super Topic.Message<T>> listener) {
        Objects.requireNonNull(listener, "listener must not be null");
        TopicId id = new TopicId(topic, TopicOptions.DEFAULT);
        CheckedCodec<T> checked = new CheckedCodec<>(codec, "topic", topic, decodingFailures);
        return new Topic<>(driver, listeners, meters, spans, topics, id, checked).onMessage(listener);
    }

    /**
     * Adds a listener for the values that a {@link Codec} on this node rejects, called for each attempt to decode one.
     * They are also counted in the metric {@code decoding_failures}, and logged at most every ten seconds.
     */
    public Subscription onDecodingFailure(Consumer<? super DecodingException> listener) {
        Objects.requireNonNull(listener, "listener must not be null");
        return decodingFailures.listen(listener);
    }

    /** Returns the scatter-gather query with this name, to respond to it or to send it to all members. */
    public <Q, R> Query<Q, R> query(String name, Codec<Q> requests, Codec<R> responses) {
        return new Query<>(
                driver,
                listeners,
                name,
                new CheckedCodec<>(requests, "query", name, decodingFailures),
                new CheckedCodec<>(responses, "query response", name, decodingFailures));
    }

    /** Like {@link #ring(String, RingOptions)}, with {@link RingOptions#DEFAULT}: the ring is not exclusive. */
    public Ring ring(String name) {
        return ring(name, RingOptions.DEFAULT);
    }

    /**
     * Returns the ring with this name, which shards keys across the members. The first call opens it, and from then on this
     * node takes part in it. To only send requests to its owners, use {@link RpcMethod#requestOwner} without opening it.
     *
     * @param name 1 to 128 bytes of UTF-8
     * @throws RejectedException if this node has opened it with other options, if 64 rings are open, or with a {@link
     *     Builder#partialView}, since a ring needs the full member list
     */
    public Ring ring(String name, RingOptions options) {
        Objects.requireNonNull(options, "options must not be null");
        Ring.checkName(name);
        if (machine.membership().hasPartialView())
            throw new RejectedException(
                    RejectionReason.UNSUPPORTED, "rings need the full member list and cannot be used with partialView");
        return rings.open(name, options);
    }

    /**
     * Estimates the round-trip time between any two members from their Vivaldi network coordinates, which are
     * piggybacked on probes. Fails with {@link RejectedException} if a member is unknown or has no coordinate.
     */
    public CompletableFuture<Duration> rtt(String from, String to) {
        return driver.command(new CoordinateCommand.RoundTrip(checkMemberName(from), checkMemberName(to)))
                .thenApply(nanos -> Duration.ofNanos((Long) nanos));
    }

    /** Asks a member for its Vivaldi network coordinate. Fails like {@link #rtt}. */
    public CompletableFuture<Coordinate> coordinate(String member) {
        return driver.command(new CoordinateCommand.Locate(checkMemberName(member)))
                .thenApply(Coordinate.class::cast);
    }

    /**
     * Returns a snapshot of the node's counters and gauges by name, such as {@code udp_packets_out}, {@code
     * members_failed} and {@code local_health}. Latencies, and values by ring, method and so on, are only in {@link #meters}.
     */
    public Map<String, Long> metrics() {
        return NodeMetrics.flatten(meters);
    }

    /** Returns all metrics with their tags, for a metrics library. */
    public Meters meters() {
        return meters;
    }

    /**
     * For Grapevine's own modules; not part of the API.
     *
     * @hidden
     */
    @SuppressWarnings("exports")
    public ExtensionHost extensions() {
        return extensions;
    }

    /**
     * Registers this node with JMX as {@code dev.grapevine:type=Node,name="..."} until it is closed. Requires the
     * {@code java.management} module.
     *
     * @throws RejectedException if a node with this name is already registered in this JVM
     */
    public void publishMBean() {
        resources.publishMBean(this);
    }

    /**
     * Runs a task repeatedly until the subscription or this node is closed; in the testkit, in virtual time. The task runs
     * like a listener: it may block, and an exception is reported and does not end the repetition.
     *
     * @param delay before the first run, and from the end of each run to the next; positive
     */
    public Subscription every(Duration delay, Runnable task) {
        return PeriodicTask.start(driver, driver.listenerExecutor(), delay, task);
    }

    /**
     * Returns an incomplete future for combining this node's futures, for example into the first two of three responses.
     * In the testkit it waits in virtual time, where a plain {@link CompletableFuture} would block forever.
     */
    public <T> CompletableFuture<T> newFuture() {
        return driver.promise();
    }

    /** Returns the {@link System#nanoTime} that the timestamps in this node's events are relative to. */
    public long startNanos() {
        return driver.startNanos();
    }

    /** Returns whether the node was closed or killed, or its event loop has terminated. */
    public boolean isClosed() {
        return closing.get() || driver.closed().isDone();
    }

    /** Returns the name, or throws {@link IllegalArgumentException} if no member can have it. */
    static String checkMemberName(String name) {
        Wire.checkName("member name", name, Member.MAX_NAME_BYTES);
        return name;
    }

    private CompletableFuture<Void> execute(Command command) {
        return driver.command(command).thenAccept(result -> {});
    }

    /**
     * Leaves the cluster gracefully (see {@link #leave}) and releases the ports. Blocks for a few gossip rounds, at
     * most {@link Builder#drainTimeout} and four seconds, plus up to a minute while {@link Ring#onRevoked} listeners are
     * running. What could not be handed over is logged. Events published earlier are still delivered. Concurrent callers block too.
     *
     * <p>When called from a ring listener or a {@link RpcMethod#requestOwner} handler, it returns immediately and the node
     * closes in the background, because the hand-off waits for that code.
     *
     * @throws RejectedException with {@link RejectionReason#STORAGE} if the last changes could not be written; the node is
     *     closed all the same
     */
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

    /** Stops immediately without a graceful leave, so that peers see a crash. For tests and demos. */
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
    }

    @Override
    public String toString() {
        return name + "@" + address();
    }

    /** Configures and starts a node. The defaults suit a single data center. Not thread-safe. */
    public static final class Builder {
        private static final int DEFAULT_PORT = 7946;

        private final NodeConfig config;

        private Builder(String name) {
            config = new NodeConfig(name);
        }

        /**
         * Sets the cluster name; the default is {@code default}. Packets from other clusters are dropped before they are
         * decoded.
         */
        public Builder cluster(String cluster) {
            if (cluster.isBlank()) throw new IllegalArgumentException("cluster must not be blank");
            config.cluster = cluster;
            return this;
        }

        /** Selects the timeouts for a kind of network: {@code LOCAL}, {@code LAN} (the default) or {@code WAN}. */
        public Builder profile(Profile profile) {
            config.profile = Objects.requireNonNull(profile, "profile must not be null");
            return this;
        }

        /**
         * Sets the failure detector's probe interval; the default comes from the profile (LAN: 1 s). A longer interval
         * sends less traffic and detects crashes later; {@code grapevine sim sweep} quantifies the trade-off.
         */
        public Builder probeInterval(Duration interval) {
            config.probeInterval = period("probeInterval", interval);
            return this;
        }

        /**
         * Sets how long a suspect has to refute before it is declared failed, in a cluster of ten; the timeout grows with
         * the cluster size. The default comes from the profile (LAN: 400 ms). A longer timeout tolerates longer pauses and
         * detects crashes later.
         */
        public Builder suspicionTimeout(Duration duration) {
            config.suspicionTimeout = period("suspicionTimeout", duration);
            return this;
        }

        /**
         * Enables the phi accrual failure detector (Hayashibara et al., 2004), which adapts the time until a suspicion to
         * the delays observed for each member. Without it, a member has half a {@link #probeInterval} to respond.
         *
         * @param threshold {@code > 0}, typically 8; the time until a suspicion is proportional to it
         */
        public Builder phiAccrual(double threshold) {
            if (!(threshold > 0))
                throw new IllegalArgumentException("phiAccrual threshold must be positive: " + threshold);
            config.phiThreshold = threshold;
            return this;
        }

        /** Checks a duration that the node multiplies and adds to its clock, which overflows after 292 years. */
        private static Duration period(String setting, Duration duration) {
            if (duration.compareTo(ChronoUnit.DECADES.getDuration()) > 0)
                throw new IllegalArgumentException(setting + " must be at most ten years: " + duration);
            return positive(setting, duration);
        }

        private static Duration positive(String setting, Duration duration) {
            if (!duration.isPositive()) throw new IllegalArgumentException(setting + " must be positive: " + duration);
            return duration;
        }

        /**
         * Sets how long a member stays failed before it is reaped; the default is three days. As with {@link
         * Grapevine#forceLeave}, its status then becomes {@code LEFT} and its node state is deleted; later it is
         * dropped from the member list. The shortest setting in the cluster applies.
         */
        public Builder reapFailedAfter(Duration duration) {
            config.reapFailedAfter = period("reapFailedAfter", duration);
            return this;
        }

        /**
         * Keeps a partial view (HyParView) instead of the full member list, for very large clusters. All nodes of the
         * cluster must use it. Rumors, topics and aggregates still reach every member; features that need the full member
         * list are rejected.
         */
        public Builder partialView() {
            config.partialView = true;
            return this;
        }

        /**
         * Sets the address to bind for both UDP and TCP. The default is {@code 127.0.0.1:0}: loopback only, on an ephemeral
         * port. Either wildcard, {@code 0.0.0.0} or {@code [::]}, serves IPv4 and IPv6, as far as the host has them.
         *
         * @param address {@code 10.0.0.5} or {@code [::]:7946}; the default port is 7946, and port 0 picks a free one
         * @throws IllegalArgumentException if it is not an IP literal
         */
        public Builder bind(String address) {
            config.bind = NodeLauncher.parseBindAddress(address, DEFAULT_PORT);
            return this;
        }

        /**
         * Sets the address advertised to other members, if it differs from the bind address. By default a node bound to a
         * wildcard advertises the address that reaches its seeds, and switches to the one that a peer observes.
         *
         * @param address {@code 10.0.0.5:7946}, an interface name such as {@code eth0}, or {@code host:7946}, which is
         *     re-resolved periodically and need not resolve yet; the default port is the bound port
         * @throws IllegalArgumentException if it is none of these
         */
        public Builder advertise(String address) {
            String error = Address.parse(address, 0) == null ? SeedParser.validate(address) : null;
            if (error != null)
                throw new IllegalArgumentException("invalid advertise address \"" + address + "\": " + error);
            config.advertised = address;
            return this;
        }

        /** Selects the IP protocols: UDP and TCP (the default), or TCP only, in which case no UDP socket is opened. */
        public Builder transport(TransportMode mode) {
            config.transport = config.transport.withMode(Objects.requireNonNull(mode, "transport must not be null"));
            return this;
        }

        /** Caps path MTU discovery at this UDP payload, {@code 548..8952} bytes; the default is 1,400. */
        public Builder maxPacketBytes(int bytes) {
            config.transport = config.transport.withMaxPacketBytes(bytes);
            return this;
        }

        /**
         * Adds seeds to join through, as {@code host:port} or {@code [v6]:port}; one string may hold a comma-separated
         * list. The default port is this node's own. The node re-resolves host names and retries indefinitely.
         *
         * @throws IllegalArgumentException if a seed is malformed or empty
         */
        public Builder seeds(String... seeds) {
            for (String seed : seeds)
                config.seeds.addAll(SeedParser.parse(Objects.requireNonNull(seed, "seeds must not contain null")));
            return this;
        }

        /**
         * Adds a source of seeds that is polled for as long as the node runs, beside {@link #seeds} and other providers. A
         * node that is alone is not ready and owns no ring keys until each provider has answered; the {@link
         * #coldStartTimeout} starts then. Failures are logged and retried, and do not affect a node that has joined.
         *
         * @throws IllegalArgumentException if its {@link SeedProvider#pollInterval} is not positive
         */
        public Builder seedProvider(SeedProvider provider) {
            Objects.requireNonNull(provider, "seedProvider must not be null");
            positive("the pollInterval of a seedProvider", provider.pollInterval());
            config.seedProviders.add(provider);
            return this;
        }

        /**
         * Sets the arbiter of this node's exclusive rings, the same on every member; there is none by default. With one,
         * a ring resumes after it has lost its majority, shrinks down to one member, and keeps its fencing tokens growing
         * across a full stop. In return it depends on the arbiter while a member is missing, or all run on one host.
         */
        public Builder arbiter(Arbiter arbiter) {
            config.arbiter = Objects.requireNonNull(arbiter, "arbiter must not be null");
            return this;
        }

        /** Traces RPC requests, topic messages and jobs; by default nothing is traced. */
        public Builder tracing(Tracing tracing) {
            config.tracing = Objects.requireNonNull(tracing, "tracing must not be null");
            return this;
        }

        /**
         * Sets how long the {@link #seeds} may stay silent before this node assumes that no cluster is running yet and
         * becomes ready without them; the default is 20 s. A node cannot tell that from a partition, so choose a long
         * timeout if starting empty is worse than starting late. Seeds that are this node itself are not waited for. There is
         * no cold start while a seed has another key, certificate or cluster name, or a provider lists one as ready.
         */
        public Builder coldStartTimeout(Duration timeout) {
            config.coldStartTimeout = positive("coldStartTimeout", timeout);
            return this;
        }

        /**
         * Sets this node's tags, which are visible to all members.
         *
         * @throws IllegalArgumentException if they exceed {@link Tags#MAX_BYTES}, a key is empty, or the {@code weight} tag
         *     is not a valid {@link Ring} weight
         */
        public Builder tags(Map<String, String> tags) {
            config.tags = RingRegistry.validateTags(tags);
            return this;
        }

        /**
         * Encrypts all traffic with AES-256-GCM. All nodes of a cluster need the same key.
         *
         * @param key 32 bytes
         */
        public Builder encryptionKey(byte[] key) {
            config.keys = EncryptionKeys.of(key);
            return this;
        }

        /**
         * Like {@link #encryptionKey(byte[])}, with a Base64 key as printed by {@code grapevine keygen}.
         *
         * @param text 32 bytes in Base64, or 64 hexadecimal digits. Up to seven further keys may follow after commas; they only decrypt
         * @throws IllegalArgumentException if it is null, empty or invalid; the message does not include the key
         */
        public Builder encryptionKey(String text) {
            config.keys = NodeConfig.parseKeys(text);
            return this;
        }

        /**
         * Uses mutual TLS 1.3 between members, in place of an encryption key. Each member needs a certificate that is valid for
         * both clients and servers, and TCP to the others. {@link #start} throws {@link IllegalArgumentException} if there is no
         * certificate. A node whose certificate is invalid starts, says so in its health, and waits for a new one.
         */
        public Builder tls(TlsOptions options) {
            config.tls = Objects.requireNonNull(options, "tls must not be null");
            return this;
        }

        /** Sets the stage of switching encryption on or off, or of moving from a key to TLS; the default is {@code REQUIRE}. */
        public Builder encryptionMode(EncryptionMode mode) {
            config.transport =
                    config.transport.withEncryption(Objects.requireNonNull(mode, "encryptionMode must not be null"));
            return this;
        }

        /**
         * Allows unencrypted traffic on a non-loopback address, where anyone on the network can read and forge packets.
         * Without this, such a node fails to start unless it has an encryption key.
         */
        public Builder allowPlaintext() {
            config.allowPlaintext = true;
            return this;
        }

        /**
         * Persists the node's generation, peer addresses and replicated state in this directory, across restarts. By
         * default nothing is persisted. Each node needs its own directory.
         */
        public Builder dataDirectory(Path directory) {
            config.dataDirectory = Objects.requireNonNull(directory, "dataDirectory must not be null");
            return this;
        }

        /**
         * Sets the maximum delay between a write and its fsync in the {@link #dataDirectory}; the default is one second. Zero
         * syncs every batch of writes at once. This bounds what a power failure can lose; a process crash loses nothing
         * that was handed to the operating system. To wait for the fsync, use {@link ReplicatedState#flush}.
         */
        public Builder fsyncInterval(Duration interval) {
            if (interval.isNegative())
                throw new IllegalArgumentException("fsyncInterval must not be negative: " + interval);
            config.fsyncInterval = interval.isZero() ? interval : period("fsyncInterval", interval);
            return this;
        }

        /**
         * Sets how long {@link Grapevine#leave} and {@link Grapevine#close} wait for other members to confirm this node's
         * acknowledged writes; the default is 20 seconds. A {@link #stateBytesPerSecond} slows that down.
         */
        public Builder drainTimeout(Duration timeout) {
            config.drainTimeout = positive("drainTimeout", timeout);
            return this;
        }

        /** Sets how rumors are exchanged: push, pull or push-pull (the default). */
        public Builder gossipMode(GossipMode mode) {
            config.gossipMode = Objects.requireNonNull(mode, "gossipMode must not be null");
            return this;
        }

        /** Sets the number of random peers contacted in each rumor round, {@code 1..32}; the default is 1. */
        public Builder fanout(int fanout) {
            RumorSettings.checkFanout(fanout);
            config.fanout = fanout;
            return this;
        }

        /** Sets the interval between rumor rounds, {@code > 0}; the default comes from the profile (LAN: 200 ms). */
        public Builder gossipInterval(Duration interval) {
            config.gossipInterval = period("gossipInterval", interval);
            return this;
        }

        /**
         * Sets the executor for listeners; the default is a worker thread. The event loop never calls it directly, so it
         * may block or run tasks on the calling thread. A listener that blocks holds one of its threads.
         */
        public Builder executor(Executor executor) {
            config.executor = Objects.requireNonNull(executor, "executor must not be null");
            return this;
        }

        /**
         * Sets the heap size that the node's queues and buffers are sized for; the default is the JVM's maximum heap, and
         * 1 GiB in the testkit. Each listener's queue holds a sixteenth of it, between 4 and 64 MiB; {@code
         * docs/explanation/runtime.md} lists the other limits. Set it if several nodes share a JVM.
         */
        public Builder heapBytes(long bytes) {
            if (bytes <= 0) throw new IllegalArgumentException("heapBytes must be positive: " + bytes);
            config.heapBytes = bytes;
            return this;
        }

        /**
         * Limits the memory for topic messages retained for retransmission; the default is 1/32 of {@link #heapBytes},
         * between 2 and 32 MiB.
         *
         * @throws IllegalArgumentException if less than 2 MiB
         */
        public Builder topicBufferBytes(long bytes) {
            config.topicBufferBytes =
                    config.protocols.withTopicBufferBytes(bytes).topicBufferBytes(); // validates it
            return this;
        }

        /**
         * Limits the average bandwidth of state replication, to protect a shared or metered link. By default only the
         * network and the receivers set the pace. Small writes have priority, with up to half of the limit.
         *
         * @throws IllegalArgumentException if less than 1024
         */
        public Builder stateBytesPerSecond(long bytes) {
            config.protocols = config.protocols.withStateBytesPerSecond(bytes);
            return this;
        }

        /**
         * Rejects inspection requests from tools such as {@code grapevine members} and {@code doctor}. By default the node responds to
         * any client that has the encryption key, or to any client at all in an unencrypted cluster.
         */
        public Builder disableInspection() {
            config.inspectable = false;
            return this;
        }

        /**
         * Lets the CLI change the cluster through this node: {@code grapevine force-leave}, {@code state delete}, {@code state quota} and
         * {@code keyring}. The caller needs the encryption key or an admitted certificate; in an unencrypted cluster it must be on this host.
         * Each write is logged with its caller.
         */
        public Builder allowManagementWrites() {
            config.allowManagementWrites = true;
            return this;
        }

        /**
         * Records all inputs of this node, up to 64 MiB, so that {@code grapevine replay} can reproduce the run exactly.
         */
        public Builder record(Path directory) {
            config.recording = RecorderSettings.in(directory);
            return this;
        }

        /**
         * Like {@link #record(Path)}, with a size limit of at least 1 MiB. Beyond the limit the oldest segment is deleted,
         * and exact replay is no longer possible.
         */
        public Builder record(Path directory, long maxBytes) {
            config.recording = RecorderSettings.in(directory).withMaxBytes(maxBytes);
            return this;
        }

        /**
         * Binds the sockets and starts the node.
         *
         * @throws UncheckedIOException if the address cannot be bound or the data directory is unusable
         * @throws IllegalArgumentException if settings conflict or exceed a limit
         */
        public Grapevine start() {
            return new NodeLauncher(config).start(null);
        }

        /**
         * Like {@link #start()}, with a callback for registering listeners and handlers.
         *
         * @param setup called with the node before any event is delivered, so the listeners it adds miss nothing
         */
        public Grapevine start(Consumer<? super Grapevine> setup) {
            return new NodeLauncher(config).start(Objects.requireNonNull(setup, "setup must not be null"));
        }
    }
}
