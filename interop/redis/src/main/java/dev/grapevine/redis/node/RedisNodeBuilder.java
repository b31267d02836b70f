package dev.grapevine.redis.node;

import dev.grapevine.core.Address;
import dev.grapevine.redis.RedisEvent;
import dev.grapevine.redis.RedisSettings;
import dev.grapevine.runtime.EventLoop;
import dev.grapevine.runtime.Sockets;
import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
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

/** The settings of a {@link RedisNode}. Each method changes this object and returns it. */
public final class RedisNodeBuilder {
    private static final int BUS_OFFSET = 10_000;
    private static final int MOST_PORT = 0xFFFF;
    private static final int PORT = 6379;

    private final List<Consumer<? super RedisEvent>> listeners = new ArrayList<>();
    private Address bind = Address.ipv4(0, 0);
    private String announced = "";
    private @Nullable Path directory;
    private @Nullable SSLContext tls;
    private List<String> seeds = List.of();
    private Duration timeout = Duration.ofMillis(RedisSettings.DEFAULT_TIMEOUT_MILLIS);

    RedisNodeBuilder() {}

    /**
     * The address for clients; the bus listens on the port 10,000 higher, as with Redis. By default all addresses, and
     * two free ports.
     */
    public RedisNodeBuilder bind(Address bind) {
        this.bind = bind;
        return this;
    }

    /** The IP address that the others shall use. By default the one that they see. */
    public RedisNodeBuilder announce(String ip) {
        this.announced = ip;
        return this;
    }

    /** Keeps the node's id and table in the file nodes.conf of this directory, so that it returns as the same node. */
    public RedisNodeBuilder directory(Path directory) {
        this.directory = directory;
        return this;
    }

    /**
     * Nodes of the cluster: {@code host:port} with the port for clients, or {@code host:port@busPort} if the bus does
     * not listen 10,000 higher.
     */
    public RedisNodeBuilder seeds(List<String> seeds) {
        this.seeds = List.copyOf(seeds);
        return this;
    }

    /** The cluster's {@code cluster-node-timeout}. */
    public RedisNodeBuilder timeout(Duration timeout) {
        this.timeout = timeout;
        return this;
    }

    /**
     * For clusters with {@code tls-cluster}. Needs a key and its certificate, which the others must trust for clients
     * and servers alike. This node's port for clients has TLS too.
     */
    public RedisNodeBuilder tls(SSLContext tls) {
        this.tls = tls;
        return this;
    }

    /** Adds a listener that receives all events from the start. */
    public RedisNodeBuilder listener(Consumer<? super RedisEvent> listener) {
        listeners.add(listener);
        return this;
    }

    /**
     * Starts the node and joins the cluster.
     *
     * @throws IOException if a port is taken, the directory cannot be used, or no seed answers
     */
    public RedisNode start() throws IOException {
        // Nodes with IPv6 cannot reach a socket for IPv4 alone.
        for (String seed : seeds) if (bind.isWildcard() && bus(seed).v6()) bind = new Address(0, 0, bind.port(), true);
        RandomGenerator random = new SplittableRandom(new SecureRandom().nextLong());
        Path file =
                directory == null ? null : Files.createDirectories(directory).resolve("nodes.conf");
        String stored = file != null && Files.exists(file) ? Files.readString(file) : "";
        RedisNode node = null;
        while (node == null) {
            Sockets bus = Sockets.bind(bind.port() == 0 ? bind : bind.withPort(bind.port() + BUS_OFFSET));
            Address own = bind.withPort(bus.address().port() - BUS_OFFSET);
            try {
                node = start(own, bus, ClientPort.bind(own, tls), stored, file, random);
            } catch (IOException | RuntimeException failed) {
                bus.close();
                // Of two free ports, another program may have taken one.
                if (bind.port() != 0 || !(failed instanceof BindException)) throw failed;
            }
        }
        try {
            if (!seeds.isEmpty()) node.meet(seeds);
            return node;
        } catch (IOException | RuntimeException refused) {
            node.close();
            throw refused;
        }
    }

    private RedisNode start(
            Address own, Sockets bus, ServerSocket clients, String stored, @Nullable Path file, RandomGenerator random)
            throws IOException {
        try {
            RedisSettings settings = new RedisSettings(
                    stored.isBlank() ? RedisSettings.randomId(random) : RedisSettings.idIn(stored),
                    !announced.isEmpty() || bind.isWildcard() ? announced : bind.host(),
                    own.port(),
                    own.port() + BUS_OFFSET,
                    timeout.toMillis(),
                    true);
            EventLoop loop = EventLoop.start("redis-" + own.port());
            try {
                return new RedisNode(settings, stored, file, loop, bus, clients, tls, random, listeners);
            } catch (RuntimeException refused) {
                loop.close();
                throw refused;
            }
        } catch (IOException | RuntimeException failed) {
            clients.close();
            throw failed;
        }
    }

    /** Where the bus of a seed listens. */
    static Address bus(String seed) throws IOException {
        int at = seed.indexOf('@');
        String client = at < 0 ? seed : seed.substring(0, at);
        Address literal = Address.parse(client, PORT);
        if (literal == null) {
            int colon = client.lastIndexOf(':');
            String host = colon < 0 ? client : client.substring(0, colon);
            int port = colon < 0 ? PORT : Integer.parseInt(client.substring(colon + 1));
            literal = Address.of(InetAddress.getByName(host).getAddress(), port);
        }
        int busPort = at < 0 ? literal.port() + BUS_OFFSET : Integer.parseInt(seed.substring(at + 1));
        if (busPort > MOST_PORT)
            throw new IllegalArgumentException(seed + ": name the port of the bus, as in 10.0.0.5:60000@61000");
        return literal.withPort(busPort);
    }
}
