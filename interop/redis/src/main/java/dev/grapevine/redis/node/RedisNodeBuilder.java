package dev.grapevine.redis.node;

import dev.grapevine.core.Address;
import dev.grapevine.redis.RedisEvent;
import dev.grapevine.redis.engine.RedisSettings;
import dev.grapevine.runtime.EventLoop;
import dev.grapevine.runtime.Sockets;
import dev.grapevine.store.DirectoryLock;
import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Builds a {@link RedisNode}. Not thread-safe. */
public final class RedisNodeBuilder {
    private static final Logger LOG = LoggerFactory.getLogger(RedisNodeBuilder.class);
    private static final int BUS_OFFSET = 10_000;
    private static final int MAX_PORT = 0xFFFF;
    private static final int DEFAULT_PORT = 6379;

    private final List<Consumer<? super RedisEvent>> listeners = new ArrayList<>();
    private Address bind = Address.ipv4(0, 0);
    private String announced = "";
    private @Nullable Path dataDirectory;
    private @Nullable SSLContext tls;
    private List<String> credentials = List.of();
    private List<String> seeds = List.of();
    private Duration nodeTimeout = Duration.ofMillis(RedisSettings.DEFAULT_TIMEOUT_MILLIS);

    RedisNodeBuilder() {}

    /** Sets the bus address, which the servers connect to. Defaults to all addresses and a free port. */
    public RedisNodeBuilder bind(Address bind) {
        this.bind = bind;
        return this;
    }

    /** Sets the IP address to announce. Defaults to the one that peers see. */
    public RedisNodeBuilder announce(String ip) {
        this.announced = ip;
        return this;
    }

    /**
     * Persists the node's id and table in nodes.conf in this directory, so that it keeps its identity across restarts.
     * The directory belongs to one process and one cluster.
     */
    public RedisNodeBuilder dataDirectory(Path dataDirectory) {
        this.dataDirectory = dataDirectory;
        return this;
    }

    /**
     * Sets the nodes to join: {@code host:port} with the client port, or {@code host:port@busPort} if the bus port is
     * not 10,000 higher. A seed whose name does not resolve is logged and skipped, unless none resolves.
     */
    public RedisNodeBuilder seeds(List<String> seeds) {
        this.seeds = List.copyOf(seeds);
        return this;
    }

    /** Sets the cluster's {@code cluster-node-timeout}. */
    public RedisNodeBuilder nodeTimeout(Duration nodeTimeout) {
        this.nodeTimeout = nodeTimeout;
        return this;
    }

    /**
     * Enables TLS on the bus and for {@link RedisNode#leave}, for clusters with {@code tls-cluster}. The other nodes must trust the
     * certificate for both client and server authentication.
     */
    public RedisNodeBuilder tls(SSLContext tls) {
        this.tls = tls;
        return this;
    }

    /**
     * Sets the user and password for {@link RedisNode#leave}; the user needs only {@code CLUSTER FORGET}. They are sent
     * to every server known from the bus, which is unauthenticated without {@link #tls}.
     *
     * @param user {@code default} for {@code requirepass}
     */
    public RedisNodeBuilder credentials(String user, String password) {
        this.credentials = List.of(user, password);
        return this;
    }

    /** Adds a listener that receives all events from startup on. */
    public RedisNodeBuilder onEvent(Consumer<? super RedisEvent> listener) {
        listeners.add(listener);
        return this;
    }

    /**
     * Starts the node and joins the cluster.
     *
     * @throws IOException if a port is in use, the directory is unusable or in use, no seed responds, or a seed belongs to
     *     another cluster than the directory
     * @throws IllegalArgumentException if a seed is malformed
     */
    public RedisNode start() throws IOException {
        List<Address> targets = buses(seeds);
        // IPv6 nodes cannot reach an IPv4-only socket.
        if (bind.isWildcard() && targets.stream().anyMatch(Address::v6)) bind = new Address(0, 0, bind.port(), true);
        DirectoryLock lock = dataDirectory == null ? null : DirectoryLock.acquire(dataDirectory);
        Sockets bus = null;
        RedisNode node;
        try {
            bus = Sockets.bind(bind);
            node = start(bus, lock);
        } catch (IOException | RuntimeException e) {
            if (bus != null) bus.close();
            if (lock != null) lock.close();
            throw e;
        }
        try {
            if (!seeds.isEmpty()) node.meetAt(targets);
            return node;
        } catch (IOException | RuntimeException e) {
            node.close();
            throw e;
        }
    }

    private RedisNode start(Sockets bus, @Nullable DirectoryLock lock) throws IOException {
        RandomGenerator random = new SplittableRandom(new SecureRandom().nextLong());
        Path file = dataDirectory == null ? null : dataDirectory.resolve("nodes.conf");
        String stored = file != null && Files.exists(file) ? Files.readString(file) : "";
        RedisSettings settings = new RedisSettings(
                stored.isBlank() ? RedisSettings.randomId(random) : RedisSettings.idIn(stored),
                !announced.isEmpty() || bind.isWildcard() ? announced : bind.host(),
                0,
                bus.address().port(),
                nodeTimeout.toMillis(),
                true);
        EventLoop loop = EventLoop.start("redis-" + settings.busPort());
        try {
            Departure departure = new Departure(credentials, tls);
            return new RedisNode(settings, stored, file, lock, loop, bus, departure, tls, random, listeners);
        } catch (RuntimeException e) {
            loop.close();
            throw e;
        }
    }

    /**
     * Returns the bus addresses of the seeds whose names resolve. The name of a server that is down often does not.
     *
     * @throws UnknownHostException if there are seeds, and none resolves
     */
    static List<Address> buses(List<String> seeds) throws UnknownHostException {
        List<Address> buses = new ArrayList<>();
        List<String> unresolved = new ArrayList<>();
        for (String seed : seeds) {
            try {
                buses.add(bus(seed));
            } catch (UnknownHostException e) {
                unresolved.add(seed);
            }
        }
        if (unresolved.isEmpty()) return buses;
        if (buses.isEmpty()) throw new UnknownHostException("cannot resolve any of the seeds " + unresolved);
        LOG.warn("cannot resolve the seeds {}; joining through the others", unresolved);
        return buses;
    }

    private static Address bus(String seed) throws UnknownHostException {
        if (!seed.matches("[^@/]*(@\\d+)?")) // never repeated, since it may hold a password
        throw new IllegalArgumentException("give a seed as host:port, without a scheme, user or password");
        int at = seed.indexOf('@');
        String client = at < 0 ? seed : seed.substring(0, at);
        Address literal = Address.parse(client, DEFAULT_PORT);
        int colon = client.lastIndexOf(':');
        int port = literal != null ? literal.port() : colon < 0 ? DEFAULT_PORT : port(client.substring(colon + 1));
        int busPort = at < 0 ? port + BUS_OFFSET : port(seed.substring(at + 1));
        if (busPort > MAX_PORT)
            throw new IllegalArgumentException(seed + ": specify the bus port, as in 10.0.0.5:60000@61000");
        if (literal != null) return literal.withPort(busPort);
        String host = colon < 0 ? client : client.substring(0, colon);
        return Address.of(InetAddress.getByName(host).getAddress(), busPort);
    }

    // The text is not repeated, since what follows a colon may be a password.
    private static int port(String text) {
        if (!text.matches("\\d{1,5}") || Integer.parseInt(text) > MAX_PORT)
            throw new IllegalArgumentException("give a seed as host:port, where a port is a number up to " + MAX_PORT);
        return Integer.parseInt(text);
    }
}
