package dev.grapevine.redis.node;

import dev.grapevine.RejectedException;
import dev.grapevine.Subscription;
import dev.grapevine.core.Address;
import dev.grapevine.core.Event;
import dev.grapevine.core.Machine;
import dev.grapevine.core.RejectionReason;
import dev.grapevine.redis.RedisEvent;
import dev.grapevine.redis.RedisMember;
import dev.grapevine.redis.engine.ConfigChanged;
import dev.grapevine.redis.engine.RedisCommand;
import dev.grapevine.redis.engine.RedisMachine;
import dev.grapevine.redis.engine.RedisSettings;
import dev.grapevine.redis.engine.SeedChecked;
import dev.grapevine.redis.engine.Slots;
import dev.grapevine.runtime.DriverSettings;
import dev.grapevine.runtime.EventLoop;
import dev.grapevine.runtime.ListenerCalls;
import dev.grapevine.runtime.SocketDriver;
import dev.grapevine.runtime.Sockets;
import dev.grapevine.store.DirectoryLock;
import dev.grapevine.store.PrivateFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * An observer inside a Redis or Valkey cluster. It joins as a member without data: it owns no slots, never votes, and
 * sends no gossip entries or failure reports. From there it sees bus traffic that no client command exposes.
 * <pre>{@code
 * try (RedisNode node = RedisNode.join("10.0.0.5:6379")) {
 *     node.onEvent(event -> System.out.println(event.message() + " " + event.evidence()));
 *     node.ownerOf("user:1000").ifPresent(owner -> System.out.println(owner.name()));
 * }
 * }</pre>
 *
 * <p>It has no client port, and the servers list it as a replica of no master, so clients and {@code redis-cli} skip it.
 * The protocol has no graceful leave: see {@link #close}.
 *
 * <p>Thread-safe. Listeners are called in order, one event at a time, on a worker thread; they may block and may call
 * the node.
 */
public final class RedisNode implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(RedisNode.class);
    private static final int MAX_STREAMS = 8_192;
    private static final int MEET_ATTEMPTS = 3;
    private static final long MIN_MEET_TIMEOUT_MILLIS = 3_000;
    private static final Duration IDLE_TIMEOUT = Duration.ofDays(1); // the machine closes broken links itself

    private final RedisSettings settings;
    private final @Nullable Path file;
    private final @Nullable DirectoryLock lock;
    private final CopyOnWriteArrayList<Consumer<? super RedisEvent>> listeners;
    private final CountDownLatch accepted = new CountDownLatch(1);
    private final EventLoop loop;
    private final SocketDriver host;
    private final Departure departure;
    private final AtomicBoolean isStopped = new AtomicBoolean();
    private volatile CompletableFuture<SeedChecked> seedChecked = new CompletableFuture<>();

    RedisNode(
            RedisSettings settings,
            String nodesConf,
            @Nullable Path file,
            @Nullable DirectoryLock lock,
            EventLoop loop,
            Sockets bus,
            Departure departure,
            @Nullable SSLContext tls,
            RandomGenerator random,
            List<Consumer<? super RedisEvent>> listeners) {
        this.settings = settings;
        this.file = file;
        this.lock = lock;
        this.loop = loop;
        this.departure = departure;
        this.listeners = new CopyOnWriteArrayList<>(listeners);
        DriverSettings limits = DriverSettings.named("redis-" + settings.busPort())
                .tls(tls == null ? null : tls::createSSLEngine)
                .maxStreams(MAX_STREAMS, MAX_STREAMS)
                .streamIdle(IDLE_TIMEOUT);
        Machine machine = new RedisMachine(settings, nodesConf, random);
        this.host = loop.start(machine, bus, limits, this::onEvent);
    }

    /**
     * Joins a cluster through any of the seeds, from a free local port.
     *
     * @param seeds client addresses such as {@code 10.0.0.5:6379}; see {@link RedisNodeBuilder#seeds}
     * @throws IOException if no seed responds
     */
    public static RedisNode join(String... seeds) throws IOException {
        return builder().seeds(List.of(seeds)).start();
    }

    /** Returns a builder for a node with custom settings. */
    public static RedisNodeBuilder builder() {
        return new RedisNodeBuilder();
    }

    /** Returns this node's id. */
    public String id() {
        return settings.id();
    }

    /** Returns the address of the cluster bus. */
    public Address bus() {
        return host.address();
    }

    /** Returns all nodes, the local one first. */
    @SuppressWarnings("unchecked")
    public List<RedisMember> members() {
        return (List<RedisMember>) host.call(new RedisCommand.Members());
    }

    /** Returns warnings for an operator, such as uncovered slots. */
    @SuppressWarnings("unchecked")
    public List<String> warnings() {
        return (List<String>) host.call(new RedisCommand.Warnings());
    }

    /**
     * Returns a node's event history with evidence, oldest first.
     *
     * @param node its name or id
     * @throws dev.grapevine.RejectedException if there is no such node
     */
    @SuppressWarnings("unchecked")
    public List<RedisEvent.ClusterEvent> why(String node) {
        return (List<RedisEvent.ClusterEvent>) host.call(new RedisCommand.Why(node));
    }

    /** Returns the master that owns a key; empty if its slot is unassigned. */
    @SuppressWarnings("unchecked")
    public Optional<RedisMember> ownerOf(String key) {
        return (Optional<RedisMember>) host.call(new RedisCommand.OwnerOf(Slots.of(key)));
    }

    /** Returns the counters of sent, received and invalid messages. */
    @SuppressWarnings("unchecked")
    public Map<String, Long> metrics() {
        return (Map<String, Long>) host.call(new RedisCommand.Metrics());
    }

    /** Publishes a message to a channel's subscribers on all nodes, without acknowledgement. */
    public void publish(String channel, String message) {
        host.call(new RedisCommand.Publish(
                ByteBuffer.wrap(channel.getBytes(StandardCharsets.UTF_8)),
                ByteBuffer.wrap(message.getBytes(StandardCharsets.UTF_8))));
    }

    /** Adds a listener for cluster events. */
    public Subscription onEvent(Consumer<RedisEvent.ClusterEvent> listener) {
        return addListener(event -> {
            if (event instanceof RedisEvent.ClusterEvent clusterEvent) listener.accept(clusterEvent);
        });
    }

    /** Adds a listener for messages published on any node. Messages over 1 MiB are skipped. */
    public Subscription onPublished(Consumer<RedisEvent.Published> listener) {
        return addListener(event -> {
            if (event instanceof RedisEvent.Published published) listener.accept(published);
        });
    }

    private Subscription addListener(Consumer<RedisEvent> listener) {
        listeners.add(listener);
        return () -> listeners.remove(listener);
    }

    /**
     * Joins a cluster through any of the seeds. A node that has a cluster never joins another.
     *
     * @param seeds see {@link RedisNodeBuilder#seeds}
     * @throws IOException if no seed accepts this node, or the first one to respond belongs to another cluster
     */
    public void meet(List<String> seeds) throws IOException {
        meetAt(RedisNodeBuilder.buses(seeds));
    }

    void meetAt(List<Address> targets) throws IOException {
        long timeoutMillis = Math.max(MIN_MEET_TIMEOUT_MILLIS, settings.timeoutMillis() / 2);
        boolean hasCluster = members().size() > 1;
        seedChecked = new CompletableFuture<>();
        try {
            // Retry: a handshake that exceeds the node timeout fails silently.
            for (int i = 0; i < MEET_ATTEMPTS; i++) {
                for (Address target : targets) host.post(new RedisCommand.Meet(target));
                if (hasCluster) checkSeed(timeoutMillis);
                if (accepted.await(timeoutMillis, TimeUnit.MILLISECONDS)) return;
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        throw new IOException(
                "the cluster's bus at " + targets + " has not accepted this node; check that both sides can connect,"
                        + " including to local port " + bus().port());
    }

    private void checkSeed(long timeoutMillis) throws IOException, InterruptedException {
        try {
            SeedChecked seed = seedChecked.get(timeoutMillis, TimeUnit.MILLISECONDS);
            if (!seed.isSameCluster())
                throw new IOException("the bus at " + seed.bus() + " belongs to another cluster than this node;"
                        + " use a new node with an empty data directory for each cluster");
        } catch (TimeoutException | ExecutionException e) {
            // No seed responds, but the members known from before may.
        }
    }

    private void onEvent(Event event) {
        if (event instanceof SeedChecked seed) seedChecked.complete(seed);
        if (event instanceof ConfigChanged(String nodesConf) && file != null)
            try {
                PrivateFile.write(file, nodesConf);
                host.reportDiskError(null);
            } catch (IOException e) {
                host.reportDiskError(e);
            }
        if (!(event instanceof RedisEvent published)) return;
        if (published instanceof RedisEvent.ClusterEvent clusterEvent
                && clusterEvent.kind() == RedisEvent.Kind.ACCEPTED) accepted.countDown();
        ListenerCalls.deliver(published, listeners);
    }

    /**
     * Stops, and sends {@code CLUSTER FORGET} to every server with the {@linkplain RedisNodeBuilder#credentials
     * credentials}. An unreachable server delays this by a few seconds.
     *
     * @return the reason for each server that may still list this node, by its address; empty if there is none
     * @throws RejectedException if the node has already stopped
     */
    public Map<String, String> leave() {
        if (isStopped.get()) throw new RejectedException(RejectionReason.CLOSED, "the node has already stopped");
        List<Address> servers = members().stream()
                .map(member -> Address.parse(member.name(), 0))
                .filter(Objects::nonNull)
                .filter(address -> address.port() != 0)
                .toList();
        // First while running, so that no server sees this node fail; then for handshakes that were under way.
        Map<String, String> failures = new TreeMap<>(departure.forget(servers, id()));
        stop();
        failures.putAll(departure.forget(
                servers.stream()
                        .filter(server -> !failures.containsKey(server.toString()))
                        .toList(),
                id()));
        return failures;
    }

    /** Stops immediately. The servers list this node as failed until it returns or they get {@code CLUSTER FORGET}. */
    public void stop() {
        if (isStopped.getAndSet(true)) return;
        host.close();
        loop.close();
        try {
            if (lock != null) lock.close();
        } catch (IOException e) {
            LOG.warn("cannot release the lock beside {}: {}", file, e.toString());
        }
    }

    /**
     * {@linkplain #leave Leaves} the cluster, and logs the servers that may still list this node with the command that
     * cleans up. A node with a {@linkplain RedisNodeBuilder#dataDirectory data directory} is expected to return, so it
     * only {@linkplain #stop stops}.
     */
    @Override
    public synchronized void close() {
        try {
            if (isStopped.get() || file != null) return;
            Map<String, String> failures = leave();
            if (!failures.isEmpty())
                LOG.warn(
                        "the observer may still be listed by {}; once all servers respond, run:"
                                + " redis-cli --cluster call {} CLUSTER FORGET {}",
                        failures,
                        failures.keySet().iterator().next(),
                        id());
        } finally {
            stop();
        }
    }
}
