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
 * A node of a cluster. It knows which members are alive and why, sends messages to them, and shares state with them.
 *
 * <pre>{@code
 * try (Grapevine a = Grapevine.start("a"); Grapevine b = Grapevine.start("b", "127.0.0.1:" + a.port())) {
 *     b.onRumor(rumor -> System.out.println(rumor.text()));
 *     b.awaitMembers(2, Duration.ofSeconds(5));
 *     a.gossip("Secret Code: 1234");
 * }
 * }</pre>
 *
 * <p>Thread-safe. Listeners run one at a time, in order, on a separate thread. They may block and may call the node.
 * Methods that return a future never block. The future fails with {@link RejectedException} if the node refuses, with
 * {@link IllegalArgumentException} if an argument exceeds a documented limit, and with {@link
 * java.util.concurrent.RejectedExecutionException} if the node is closed or too many calls wait.
 *
 * <p>A node's threads are daemons, so the node ends when the program's {@code main} returns. {@link #close} informs the
 * other members; call it in a shutdown hook or let a framework do so.
 */
public final class Grapevine implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Grapevine.class);
    private static final long GOODBYE_MILLIS = 2_000;

    private final String name;
    private final NodeMachine machine; // read only on its loop, or after it has stopped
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
    private List<String> seeds = List.of(); // still to be joined; guarded by listeners
    private volatile Snapshot snapshot = new Snapshot(-1, List.of());

    /** All members, by name, and the version of that list. */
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
        driver.closed().thenRun(resources::release); // for every way to stop, also the end of a shared loop
    }

    /**
     * Starts a node on a free port of 127.0.0.1, without encryption and with the settings for one data centre.
     *
     * @param name unique in the cluster
     * @param seeds members to join, {@code host:port}. The node never stops trying, so they may start later
     * @throws java.io.UncheckedIOException if no socket can be bound
     */
    public static Grapevine start(String name, String... seeds) {
        return named(name).seeds(seeds).start();
    }

    /**
     * Returns a builder for a node with other settings.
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

    /** The builder calls this last, so that the application can add its handlers before others know the node. */
    void joinSeeds() {
        synchronized (listeners) {
            if (!seeds.isEmpty()) driver.command(new MemberCommand.Join(seeds));
            seeds = List.of();
        }
    }

    /** This node's name. */
    public String name() {
        return name;
    }

    /** The address to which this node's sockets are bound. Others reach the node at its address in {@link #members}. */
    public Address address() {
        return driver.address();
    }

    /** The port for both datagrams and streams. */
    public int port() {
        return driver.address().port();
    }

    /**
     * All members that this node knows, itself included, in the order of their names: live, suspect and failed ones,
     * and for a while those that left. Immutable. The list is only built on a call after a change.
     */
    public List<Member> members() {
        return snapshot().members();
    }

    /** Changes whenever the result of {@link #members} changes. */
    long version() {
        return watch.version();
    }

    Snapshot snapshot() {
        Snapshot known = snapshot;
        if (known.version() == watch.version()) return known;
        Snapshot now = driver.read(() -> new Snapshot(
                machine.membership().version(),
                new ArrayList<>(machine.membership().members())));
        now.members().sort(Comparator.comparing(Member::name)); // here, to save time on the loop
        Snapshot fresh = new Snapshot(now.version(), List.copyOf(now.members()));
        snapshot = fresh;
        return fresh;
    }

    /** The member with that name; empty if this node does not know it. */
    public Optional<Member> member(String name) {
        return members().stream().filter(each -> each.name().equals(name)).findFirst();
    }

    /** Number of members that are alive or suspect, this node included. This call is cheap. */
    public int liveMembers() {
        return watch.live();
    }

    /**
     * Waits until at least {@code count} members are alive, this node included.
     *
     * @throws AwaitException after {@code timeout}, or on an interrupt; the thread then stays interrupted
     */
    public void awaitMembers(int count, Duration timeout) {
        if (!waitFor(() -> watch.live() >= count, timeout)) {
            throw new AwaitException(name + " waited " + timeout.toMillis() + " ms for " + count + " members and knows "
                    + watch.live() + " alive"
                    + problem().map(problem -> ": " + problem).orElse(""));
        }
    }

    /** The reason why this node is kept out of the cluster, as a sentence; empty if it is not. */
    public Optional<String> problem() {
        return driver.read(() -> Optional.ofNullable(machine.membership().conflictingMember())
                .map(holder -> "the node at " + holder.address() + " has the same name and keeps it"));
    }

    /**
     * Waits until a condition on the members holds.
     *
     * @param wanted tested with the result of {@link #members} after each change
     * @throws AwaitException after {@code timeout}, or on an interrupt; the thread then stays interrupted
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
     * Completes when this node has everything that the others had at this moment: replicated state, rumors, and the
     * messages of topics that are still kept. So a node that has just started is ready to serve. A node without seeds is
     * ready at once. One with seeds first waits until it has met another member.
     *
     * @param timeout after which the future fails with a {@link RejectedException} that says what is missing
     */
    public CompletableFuture<Void> awaitCaughtUp(Duration timeout) {
        joinSeeds(); // a node that is still being started would look like one without seeds
        return driver.command(new InitialSync.Await(TimeUnit.NANOSECONDS.convert(timeout)))
                .thenAccept(done -> {});
    }

    /** Spreads a text to all members; see {@link #gossip(byte[])}. */
    public CompletableFuture<Void> gossip(String text) {
        return gossip(text.getBytes(StandardCharsets.UTF_8));
    }

    /**
     * Spreads a rumor to all members by exchanges with random peers. For a day, members that were away or join later
     * still receive it. Each node, this one included, receives it once; see {@link #onRumor}.
     *
     * @param payload up to 1 MiB
     * @return completes once the rumor is on its way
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

    /** The services that members offer. */
    public Services services() {
        synchronized (listeners) {
            if (services == null) services = new Services(this, driver);
            return services;
        }
    }

    /** The state of replication at this node. */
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
     * The evidence for a member's present status, oldest first.
     *
     * @return empty if this node does not know the member
     */
    public List<Evidence> why(String member) {
        return driver.read(() -> List.copyOf(machine.membership().why(member)));
    }

    /**
     * How unlikely it is that a live member is as silent as this one now, with {@link Builder#phiAccrual}: at 1, one
     * answer in ten is later; at 8, one in 100 million. 0 while the member owes this node no answer. Each member is
     * watched by three others, and only these know more.
     */
    public double phi(String member) {
        return driver.read(() -> machine.membership().phi(member));
    }

    /** The chain behind a member's present status in sentences, one a line, oldest first; see {@link #why}. */
    public String describe(String member) {
        return why(member).stream().map(Evidence::describe).collect(Collectors.joining("\n"));
    }

    /**
     * Adds a listener for all events of the protocols. This is for tools: most event types are not part of this
     * library's API.
     */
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

    /** Adds a listener for members that join, leave, fail or change, with the evidence. */
    public Subscription onMember(Consumer<? super MemberChanged> listener) {
        return listen(event -> {
            if (event instanceof MemberChanged change) listener.accept(change);
        });
    }

    /**
     * Joins through further seeds, written as for {@link Builder#seeds}. The node never stops trying them.
     *
     * @return fails with {@link IllegalArgumentException} if a seed is malformed; the node still joins through the
     *     others
     */
    public CompletableFuture<Void> join(String... seeds) {
        List<String> good = new ArrayList<>();
        IllegalArgumentException malformed = Seeds.parseAll(seeds, good);
        CompletableFuture<Void> joined = done(new MemberCommand.Join(good));
        return malformed == null ? joined : CompletableFuture.failedFuture(malformed);
    }

    /**
     * Replaces this node's tags, which all members see.
     *
     * @throws IllegalArgumentException if they exceed {@link Tags#MAX_BYTES}, a key is empty, or the tag {@code
     *     weight} is no weight for a {@link Ring}
     */
    public CompletableFuture<Void> setTags(Map<String, String> tags) {
        return done(new MemberCommand.SetTags(Participants.ownTags(tags)));
    }

    /** Announces another address of this node, for example after a new port mapping. */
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

    /** Removes a failed member from the whole cluster. */
    public CompletableFuture<Void> forget(String member) {
        return done(new MemberCommand.ForceLeave(member));
    }

    /**
     * Hands the keys of rings over and leaves the cluster; completes once the news has spread. The node sends nothing
     * afterwards; call {@link #close}. A second call waits for the same result. The hand-over waits for the listeners
     * of rings and the handlers of {@link #askOwner}, so these must not wait for the result.
     */
    public CompletableFuture<Void> leave() {
        synchronized (listeners) {
            CompletableFuture<Void> begun = leaving;
            if (begun == null || begun.isCompletedExceptionally())
                leaving = begun = rings.handOver().thenCompose(nothing -> done(new MemberCommand.Leave()));
            return begun.copy();
        }
    }

    /** Statistics over a number that each node may have: its mean, sum, count and quantiles over the whole cluster. */
    public Aggregate aggregate(String name) {
        return new Aggregate(name, driver, listeners);
    }

    /**
     * A topic, which sends messages to all members over a spanning tree. For a minute, members repair losses; the
     * topic's {@code with} methods change that.
     */
    public Topic topic(String name) {
        return new Topic(listeners, driver, name);
    }

    /** A query with that name to all members. {@link Query} can add a payload and select members. */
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
     * A ring, which divides keys among the members: for each key it names the one that does the work. Later calls return
     * the same ring.
     *
     * @throws IllegalStateException on a node with a {@link Builder#partialView}, which does not know all members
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

    /** Adds a listener for queries with one name. */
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
     * Estimates the round trip between two members, this one or others, from their network coordinates. The coordinates
     * come from normal probes. Fails with {@link RejectedException} if a member is unknown or does not send its
     * coordinate.
     */
    public CompletableFuture<Duration> rtt(String one, String other) {
        return driver.command(new CoordinateCommand.RoundTrip(one, other))
                .thenApply(nanos -> Duration.ofNanos((Long) nanos));
    }

    /**
     * Counters since the start, and some present values: {@code datagrams_out}, {@code members_failed}, {@code
     * local_health}, {@code bad_packets_unknown_key} and so on. Meant for a metrics library that reads them now and
     * then.
     */
    public Map<String, Long> counters() {
        Map<String, Long> all = driver.counters();
        return driver.read(() -> {
            Counts.node(machine, all);
            return all;
        });
    }

    /**
     * Shows this node to JMX tools such as JConsole, until it is closed: as {@code dev.grapevine:type=Node,name="..."}.
     * This needs the module {@code java.management}.
     *
     * @throws IllegalStateException if it is shown already, or another node of this process has the same name
     */
    public void publishMBean() {
        resources.publishMBean(this);
    }

    /** The {@link System#nanoTime} at which the times in this node's events begin. */
    public long startNanos() {
        return driver.startNanos();
    }

    /** Whether the node was closed with {@link #close} or {@link #kill}, or its loop has ended. */
    public boolean isClosed() {
        return closing.get() || driver.closed().isDone();
    }

    private CompletableFuture<Void> done(Command command) {
        return driver.command(command).thenAccept(nothing -> {});
    }

    /**
     * Hands the keys of rings over, leaves the cluster and frees the ports. This takes a few gossip rounds, at most four
     * seconds; and up to a minute while {@link Ring#onLoss} listeners run. Listeners still receive all events published
     * before. A second caller waits as well.
     *
     * <p>In a listener of a ring or a handler of {@link #askOwner}, this method returns at once, since the hand-over
     * waits for that code. The node closes afterwards.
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

    /** Stops at once without informing the other members, like a crash. For tests and demonstrations. */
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
