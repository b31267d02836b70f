package dev.grapevine;

import dev.grapevine.coordinates.CoordinateCommand;
import dev.grapevine.core.Address;
import dev.grapevine.core.Command;
import dev.grapevine.core.Event;
import dev.grapevine.core.RejectedException;
import dev.grapevine.membership.Evidence;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent.MemberChanged;
import dev.grapevine.membership.Tags;
import dev.grapevine.query.QueryReceived;
import dev.grapevine.rpc.RequestReceived;
import dev.grapevine.rumor.PublishRumor;
import dev.grapevine.runtime.Driver;
import dev.grapevine.stack.InitialSync;
import dev.grapevine.stack.NodeCommand;
import dev.grapevine.stack.NodeEvent.InspectionRequested;
import dev.grapevine.stack.NodeMachine;
import dev.grapevine.swim.MemberCommand;
import dev.grapevine.wire.Wire;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A cluster node: SWIM membership and failure detection, pub/sub ({@link #topic}), replicated CRDTs ({@link #state}),
 * RPC ({@link #rpc}), sharding ({@link #ring}) and service discovery ({@link #services}).
 * <pre>{@code
 * try (Grapevine a = Grapevine.start("a"); Grapevine b = Grapevine.start("b", "127.0.0.1:" + a.port())) {
 *     b.onRumor(rumor -> System.out.println(rumor.asString()));
 *     b.awaitMembers(2, Duration.ofSeconds(5));
 *     a.gossip("Secret Code: 1234");
 * }
 * }</pre> <p>Thread-safe. Application code never runs on the event loop. Listeners are called one at a time and in order; they may block and may call the node. Methods named {@code await...} block; methods that return a future do not. A future fails with {@link RefusedException} if the node rejects the operation, with {@link IllegalArgumentException} if an argument exceeds a documented limit, and with {@link java.util.concurrent.RejectedExecutionException} if the node is closed or its command queue is full. <p>The node's threads are daemon threads and do not keep the JVM alive. Call {@link #close}, for example from a shutdown hook, to leave the cluster gracefully.
 */
public final class Grapevine implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Grapevine.class);
    private static final long GOODBYE_MILLIS = 2_000;

    private final String name;
    private final NodeMachine machine; // read only on the event loop, or after it has stopped
    private final Driver driver;
    private final Watch watch;
    private final Resources resources;
    private final Listeners listeners;
    private final Replica replica;
    private final Handlers handlers;
    private final Rings rings;
    private final AtomicBoolean closing = new AtomicBoolean();
    private @Nullable CompletableFuture<Void> leaving; // guarded by listeners
    private @Nullable Services services; // guarded by listeners
    private List<String> seeds = List.of(); // not joined yet; guarded by listeners
    private volatile Snapshot snapshot = new Snapshot(-1, List.of());

    /** The member list, sorted by name, and its version. */
    record Snapshot(long version, List<Member> members) {}

    Grapevine(
            String name,
            NodeMachine machine,
            Driver driver,
            Watch watch,
            Resources resources,
            Listeners listeners,
            boolean inspectable) {
        this.name = name;
        this.machine = machine;
        this.driver = driver;
        this.watch = watch;
        this.resources = resources;
        this.listeners = listeners;
        this.replica = new Replica(name, driver, machine::state, listeners);
        Lanes lanes = new Lanes(driver.work());
        this.rings = new Rings(this, driver, lanes);
        this.handlers = new Handlers(driver, rings);
        Inspections inspections = new Inspections(this, driver, lanes, inspectable);
        watch.onOwnEvent(event -> {
            if (event instanceof RequestReceived called) handlers.called(called);
            else if (event instanceof InspectionRequested question) inspections.asked(question);
            else rings.happened(event);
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
        return named(name).seeds(seeds).start();
    }

    /**
     * Returns a builder for a node.
     *
     * @param name unique in the cluster, 1 to 128 bytes of UTF-8
     */
    public static Builder named(String name) {
        return new Builder(name);
    }

    void willJoin(List<String> seeds) {
        synchronized (listeners) {
            this.seeds = List.copyOf(seeds);
        }
    }

    /** Called last during startup, so that the application can register its handlers before peers know the node. */
    void joinSeeds() {
        synchronized (listeners) {
            if (!seeds.isEmpty()) driver.command(new MemberCommand.Join(seeds));
            seeds = List.of();
        }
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
        return watch.version();
    }

    Snapshot snapshot() {
        Snapshot known = snapshot;
        if (known.version() == watch.version()) return known;
        Snapshot now = driver.read(() -> new Snapshot(
                machine.membership().version(),
                new ArrayList<>(machine.membership().members())));
        now.members().sort(Comparator.comparing(Member::name)); // sorted here to keep the work off the event loop
        Snapshot fresh = new Snapshot(now.version(), List.copyOf(now.members()));
        snapshot = fresh;
        return fresh;
    }

    /** Returns the member with this name; empty if it is unknown. */
    public Optional<Member> member(String name) {
        return members().stream().filter(each -> each.name().equals(name)).findFirst();
    }

    /** Returns the number of alive or suspect members, including this node. Does not block. */
    public int liveMembers() {
        return watch.live();
    }

    /**
     * Blocks until at least {@code count} members are live, including this node.
     *
     * @throws AwaitException on timeout or interrupt; the interrupt flag is preserved
     */
    public void awaitMembers(int count, Duration timeout) {
        if (!waitFor(() -> watch.live() >= count, timeout)) {
            throw new AwaitException(name + " waited " + timeout.toMillis() + " ms for " + count + " members and knows "
                    + watch.live() + " alive"
                    + problem().map(problem -> ": " + problem).orElse(""));
        }
    }

    /** Returns a description of the name conflict that keeps this node out of the cluster; empty if there is none. */
    public Optional<String> problem() {
        return driver.read(() -> Optional.ofNullable(machine.membership().conflictingMember())
                .map(holder -> "the node at " + holder.address() + " has the same name and keeps it"));
    }

    /**
     * Blocks until the member list satisfies a condition.
     *
     * @param wanted evaluated against {@link #members} after each change
     * @throws AwaitException on timeout or interrupt; the interrupt flag is preserved
     */
    public void await(Predicate<? super List<Member>> wanted, Duration timeout) {
        if (!waitFor(() -> wanted.test(members()), timeout)) {
            throw new AwaitException(name + " waited " + timeout.toMillis() + " ms in vain; it knows " + members());
        }
    }

    private boolean waitFor(BooleanSupplier condition, Duration timeout) {
        try {
            return driver.await(condition, timeout);
        } catch (InterruptedException stop) {
            Thread.currentThread().interrupt();
            throw new AwaitException(name + " was interrupted while it waited for members");
        }
    }

    /**
     * Returns a future that completes when this node has caught up with its peers as of this call: replicated state,
     * rumors and retained topic messages. Use it as a readiness check after startup. It completes at once on a node
     * without seeds; a node with seeds must first contact another member.
     *
     * @param timeout after which the future fails with a {@link RefusedException} that names what is missing
     */
    public CompletableFuture<Void> awaitCaughtUp(Duration timeout) {
        joinSeeds(); // otherwise a node that is still starting looks like one without seeds
        return driver.command(new InitialSync.Await(TimeUnit.NANOSECONDS.convert(timeout)))
                .thenAccept(done -> {});
    }

    /** Spreads a UTF-8 string as a rumor; see {@link #gossip(byte[])}. */
    public CompletableFuture<Void> gossip(String text) {
        return gossip(text.getBytes(StandardCharsets.UTF_8));
    }

    /**
     * Spreads a rumor to all members by epidemic dissemination. It is retained for a day, so members that were
     * unreachable or join later also receive it. Every node, including this one, delivers it once; see {@link
     * #onRumor}.
     *
     * @param payload up to 1 MiB
     * @return completes once this node has accepted the rumor
     */
    public CompletableFuture<Void> gossip(byte[] payload) {
        return driver.command(new PublishRumor(payload.clone())).thenAccept(id -> {});
    }

    /** Facts about nodes. Each node writes only its own. */
    public Facts facts() {
        return new Facts(replica);
    }

    /** A map that any node may write. It keeps concurrent values side by side. */
    public SharedMap shared(String map) {
        return new SharedMap(replica, map);
    }

    /** A map that any node may write. The last writer wins. */
    public LatestMap latest(String map) {
        return new LatestMap(replica, map);
    }

    /** A counter that any node may change. */
    public SharedCounter counter(String counter) {
        return new SharedCounter(replica, counter);
    }

    /** A set that any node may change. */
    public SharedSet set(String set) {
        return new SharedSet(replica, set);
    }

    /** Returns the service registry. */
    public Services services() {
        synchronized (listeners) {
            if (services == null) services = new Services(this, driver);
            return services;
        }
    }

    /** Returns the replicated state: CRDT maps, sets and counters, and per-node state. */
    public State state() {
        return new State(replica, this::stored);
    }

    /** Completes once all earlier changes with a completed future are on disk. */
    private CompletableFuture<Void> stored() {
        NodeStore kept = resources.store();
        if (kept == null)
            return CompletableFuture.failedFuture(
                    new IllegalStateException(name + " has no directory, so nothing of it is stored"));
        return driver.adopt(kept.flush());
    }

    /**
     * Returns the evidence for a member's current status, oldest first: which probes were sent, by whom, and their
     * outcomes.
     *
     * @return empty if the member is unknown
     */
    public List<Evidence> why(String member) {
        return driver.read(() -> List.copyOf(machine.membership().why(member)));
    }

    /**
     * Returns the member's suspicion level (phi), if {@link Builder#phiAccrual} is enabled. Higher means more likely to
     * have failed: at 1, one in ten acks from a live member takes this long; at 8, one in 100 million. It is 0 while no
     * ack is outstanding. Each member is monitored by three peers, so the value is only meaningful on those.
     */
    public double phi(String member) {
        return driver.read(() -> machine.membership().phi(member));
    }

    /** Returns {@link #why} as human-readable text, one line per item. */
    public String describe(String member) {
        return why(member).stream().map(Evidence::describe).collect(Collectors.joining("\n"));
    }

    /** Adds a listener for all protocol events. Intended for tools: most event types are not public API. */
    public Subscription listen(Consumer<? super Event> listener) {
        return listeners.add(listener);
    }

    /** Adds a listener for rumors, including this node's own. */
    public Subscription onRumor(Consumer<? super Rumor> listener) {
        return listen(event -> {
            if (event instanceof dev.grapevine.rumor.Rumor rumor)
                listener.accept(new Rumor(rumor.origin(), rumor.payload().clone(), driver.instant(rumor.atNanos())));
        });
    }

    /** Adds a listener for membership changes (join, leave, failure, update), each with its evidence. */
    public Subscription onMember(Consumer<? super MemberChanged> listener) {
        return listen(event -> {
            if (event instanceof MemberChanged change) listener.accept(change);
        });
    }

    /**
     * Adds seeds, in the format of {@link Builder#seeds}. The node retries them indefinitely.
     *
     * @return fails with {@link IllegalArgumentException} if a seed is malformed; the valid seeds are still used
     */
    public CompletableFuture<Void> join(String... seeds) {
        List<String> good = new ArrayList<>();
        IllegalArgumentException malformed = Seeds.parseAll(seeds, good);
        CompletableFuture<Void> joined = done(new MemberCommand.Join(good));
        return malformed == null ? joined : CompletableFuture.failedFuture(malformed);
    }

    /**
     * Replaces this node's tags, which are visible to all members.
     *
     * @throws IllegalArgumentException if they exceed {@link Tags#MAX_BYTES}, a key is empty, or the {@code weight} tag
     *     is not a valid {@link Ring} weight
     */
    public CompletableFuture<Void> setTags(Map<String, String> tags) {
        return done(new MemberCommand.SetTags(Participants.ownTags(tags)));
    }

    /** Changes this node's advertised address, for example after a port mapping changed. */
    public CompletableFuture<Void> setAdvertised(Address address) {
        return done(new MemberCommand.SetAddress(address));
    }

    /**
     * Also accepts packets sealed with this key of 32 bytes. This is the first step of a key rotation, on every node.
     */
    public CompletableFuture<Void> addKey(byte[] key) {
        return done(new NodeCommand.InstallKey(key.clone()));
    }

    /** Seals with this key from now on. This is the second step, once every node has the key. */
    public CompletableFuture<Void> useKey(byte[] key) {
        return done(new NodeCommand.UseKey(key.clone()));
    }

    /** Forgets a key. This is the last step, once no node seals with it. */
    public CompletableFuture<Void> removeKey(byte[] key) {
        return done(new NodeCommand.RemoveKey(key.clone()));
    }

    /** Removes a failed member from the member list of every node, without waiting for it to be reaped. */
    public CompletableFuture<Void> forget(String member) {
        return done(new MemberCommand.ForceLeave(member));
    }

    /**
     * Leaves the cluster gracefully: hands off this node's ring keys, then announces the leave. The future completes
     * once the announcement has been gossiped. The node sends nothing afterwards, but still needs {@link #close}.
     * Idempotent. The hand-off waits for ring listeners and {@link Rpc#requestOwner} handlers, so these must not wait
     * for the future.
     */
    public CompletableFuture<Void> leave() {
        synchronized (listeners) {
            CompletableFuture<Void> begun = leaving;
            if (begun == null || begun.isCompletedExceptionally())
                leaving = begun = rings.handOver().thenCompose(nothing -> done(new MemberCommand.Leave()));
            return begun.copy();
        }
    }

    /** Returns the cluster-wide aggregate (sum, mean, count, quantiles) with this name. */
    public Aggregate aggregate(String name) {
        return new Aggregate(name, driver, listeners);
    }

    /**
     * Returns a pub/sub topic. By default lost messages are retransmitted for one minute; see the topic's {@code with}
     * methods.
     */
    public Topic topic(String name) {
        return new Topic(listeners, driver, name);
    }

    /**
     * Returns a scatter-gather query to all members. Use the methods of {@link Query} to add a payload or a tag filter,
     * and to send it.
     */
    public Query query(String name) {
        return new Query(driver, name, new byte[0], Map.of(), Duration.ZERO);
    }

    /** Calls one member and waits up to 5 s for its answer; see {@link #ask(String, String, byte[], Duration)}. */
    public CompletableFuture<Query.Answer> ask(String member, String handler, byte[] bytes) {
        return ask(member, handler, bytes, Duration.ofSeconds(5));
    }

    /** Calls one member with a text; see {@link #ask(String, String, byte[])}. */
    public CompletableFuture<Query.Answer> ask(String member, String handler, String text) {
        return ask(member, handler, text.getBytes(StandardCharsets.UTF_8));
    }

    /**
     * Calls a handler of one member. This node's calls to one member arrive in order, each at most once.
     *
     * @param handler the name given to {@link #onCall} at that member, 1 to 128 bytes of UTF-8
     * @param bytes up to 16 MiB
     * @param timeout up to an hour
     * @return the answer. Fails with {@link CallException}, which has the reason, if there is none; otherwise like all
     *     futures here
     */
    public CompletableFuture<Query.Answer> ask(String member, String handler, byte[] bytes, Duration timeout) {
        return handlers.call(member, handler, "", bytes, timeout);
    }

    /** Calls a handler of one member with a text; see {@link #ask(String, String, byte[], Duration)}. */
    public CompletableFuture<Query.Answer> ask(String member, String handler, String text, Duration timeout) {
        return ask(member, handler, text.getBytes(StandardCharsets.UTF_8), timeout);
    }

    /**
     * Sends a message to one member and waits up to 5 s.
     *
     * @return completes when the member's handler has returned; fails like {@link #ask(String, String, byte[])}
     */
    public CompletableFuture<Void> send(String member, String handler, byte[] bytes) {
        return ask(member, handler, bytes).thenAccept(answer -> {});
    }

    /** Sends a message with another timeout, up to an hour; see {@link #send(String, String, byte[])}. */
    public CompletableFuture<Void> send(String member, String handler, byte[] bytes, Duration timeout) {
        return ask(member, handler, bytes, timeout).thenAccept(answer -> {});
    }

    /** Sends a text with another timeout, up to an hour; see {@link #send(String, String, byte[])}. */
    public CompletableFuture<Void> send(String member, String handler, String text, Duration timeout) {
        return send(member, handler, text.getBytes(StandardCharsets.UTF_8), timeout);
    }

    /** Sends a text to one member; see {@link #send(String, String, byte[])}. */
    public CompletableFuture<Void> send(String member, String handler, String text) {
        return send(member, handler, text.getBytes(StandardCharsets.UTF_8));
    }

    /**
     * Adds a handler for calls and messages from other members. The handler may block: the calls of one member run one
     * after another, and those of different members in parallel. If the handler returns without an answer, the answer
     * is empty. If it throws, the caller receives the error.
     *
     * <pre>{@code
     * node.onCall("price", call -> call.answer(prices.get(call.text())));
     * other.ask(node.name(), "price", "apple").thenAccept(price -> print(price.text()));
     * }</pre>
     *
     * @throws IllegalStateException if there is a handler with that name
     */
    public Subscription onCall(String handler, Consumer<? super Call> listener) {
        return handlers.handle(handler, listener);
    }

    /**
     * Returns the ring with this name, which shards keys across the members. The first call creates it.
     *
     * @throws IllegalStateException with a {@link Builder#partialView}, since a ring needs the full member list
     */
    public Ring ring(String name) {
        if (name.isEmpty()) throw new IllegalArgumentException("a ring needs a name");
        if (machine.membership().hasPartialView())
            throw new IllegalStateException("a ring needs to know all members, and a partial view has only some");
        return rings.ring(name);
    }

    /** Asks the owner of a key and waits up to 10 s; see {@link #askOwner(String, String, byte[], Duration)}. */
    public CompletableFuture<Query.Answer> askOwner(String ring, String key, byte[] bytes) {
        return askOwner(ring, key, bytes, Duration.ofSeconds(10));
    }

    /** Asks the owner of a key with a text; see {@link #askOwner(String, String, byte[], Duration)}. */
    public CompletableFuture<Query.Answer> askOwner(String ring, String key, String text) {
        return askOwner(ring, key, text.getBytes(StandardCharsets.UTF_8));
    }

    /** Asks the owner of a key with a text; see {@link #askOwner(String, String, byte[], Duration)}. */
    public CompletableFuture<Query.Answer> askOwner(String ring, String key, String text, Duration timeout) {
        return askOwner(ring, key, text.getBytes(StandardCharsets.UTF_8), timeout);
    }

    /**
     * Calls the owner of a key, and the next owner if that member goes or gives up the key. A member that goes may have
     * handled the call before.
     *
     * @param ring the name of a {@link #ring}, and of the handler that all its members add with {@link #onCall}. A
     *     member that has the ring itself only handles calls for keys that it {@link Ring#owns}
     * @param key 1 to 1024 bytes of UTF-8; the handler receives it as {@link Call#key}
     * @param bytes up to 16 MiB
     * @param timeout for all attempts together, up to an hour
     * @return the answer; fails like {@link #ask(String, String, byte[], Duration)}
     */
    public CompletableFuture<Query.Answer> askOwner(String ring, String key, byte[] bytes, Duration timeout) {
        if (key.isEmpty()) throw new IllegalArgumentException("a key must not be empty");
        // The owner would receive another key.
        if (!Wire.isValidUnicode(key))
            throw new IllegalArgumentException(
                    "a key is Unicode text: half of a surrogate pair stands alone in this one");
        if (!timeout.isPositive())
            return CompletableFuture.failedFuture(
                    new RejectedException("a call waits for more than 0, not " + timeout));
        long nanos = Math.min(TimeUnit.NANOSECONDS.convert(timeout), Long.MAX_VALUE / 2); // the call refuses that much
        return handlers.callOwner(ring(ring), key, bytes.clone(), driver.nowNanos() + nanos);
    }

    /** Adds a listener for queries with this name. */
    public Subscription onQuery(String name, Consumer<? super Query.Question> listener) {
        return onQuery(question -> {
            if (question.name().equals(name)) listener.accept(question);
        });
    }

    /** Adds a listener for all queries. */
    public Subscription onQuery(Consumer<? super Query.Question> listener) {
        return listen(event -> {
            if (event instanceof QueryReceived asked) listener.accept(new Query.Question(asked, driver));
        });
    }

    /**
     * Estimates the round-trip time between any two members from their Vivaldi network coordinates, which are
     * piggybacked on probes. Fails with {@link RefusedException} if a member is unknown or has no coordinate.
     */
    public CompletableFuture<Duration> rtt(String one, String other) {
        return driver.command(new CoordinateCommand.RoundTrip(one, other))
                .thenApply(nanos -> Duration.ofNanos((Long) nanos));
    }

    /**
     * Returns a snapshot of the node's counters and gauges by name, such as {@code udp_packets_out}, {@code
     * members_failed} and {@code local_health}. Intended to be polled by a metrics library.
     */
    public Map<String, Long> counters() {
        Map<String, Long> all = driver.counters();
        return driver.read(() -> {
            Counts.node(machine, all);
            return all;
        });
    }

    /**
     * Registers this node with JMX as {@code dev.grapevine:type=Node,name="..."} until it is closed. Requires the
     * {@code java.management} module.
     *
     * @throws IllegalStateException if a node with this name is already registered in this JVM
     */
    public void publishMBean() {
        resources.publishMBean(this);
    }

    /** Returns the {@link System#nanoTime} that the timestamps in this node's events are relative to. */
    public long startNanos() {
        return driver.startNanos();
    }

    /** Returns whether the node was closed or killed, or its event loop has terminated. */
    public boolean isClosed() {
        return closing.get() || driver.closed().isDone();
    }

    private CompletableFuture<Void> done(Command command) {
        return driver.command(command).thenAccept(nothing -> {});
    }

    /**
     * Leaves the cluster gracefully (see {@link #leave}) and releases the ports. Blocks for a few gossip rounds, at
     * most four seconds, plus up to a minute while {@link Ring#onLoss} listeners are running. Events published earlier
     * are still delivered. Concurrent callers block too.
     *
     * <p>When called from a ring listener or a {@link Rpc#requestOwner} handler, it returns immediately and the node
     * closes in the background, because the hand-off waits for that code.
     */
    @Override
    public void close() {
        boolean isFirst = !closing.getAndSet(true);
        if (rings.waitsForThisThread()) {
            if (isFirst) driver.work().execute(this::leaveAndStop);
            return;
        }
        if (isFirst || !driver.closed().isDone()) leaveAndStop();
        if (isFirst) resources.checkStored();
    }

    private void leaveAndStop() {
        try {
            rings.handOver().get();
            leave().get(GOODBYE_MILLIS, TimeUnit.MILLISECONDS);
        } catch (InterruptedException stop) {
            Thread.currentThread().interrupt();
        } catch (ExecutionException | TimeoutException failed) {
            LOG.info("{} is closed without its good-bye: {}", name, failed.toString());
        }
        stop();
    }

    /** Stops immediately without a graceful leave, so that peers see a crash. For tests and demos. */
    public void kill() {
        closing.set(true);
        stop();
    }

    private void stop() {
        driver.close();
        resources.release();
    }

    @Override
    public String toString() {
        return name + "@" + address();
    }
}
