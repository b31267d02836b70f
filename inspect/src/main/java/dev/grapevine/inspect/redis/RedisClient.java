package dev.grapevine.inspect.redis;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.grapevine.inspect.redis.RedisFailure.Kind;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.security.cert.CertPathBuilderException;
import java.security.cert.CertificateException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLHandshakeException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.Nullable;
import redis.clients.jedis.ClientSetInfoConfig;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.JedisClientConfig;
import redis.clients.jedis.Protocol;
import redis.clients.jedis.exceptions.JedisDataException;
import redis.clients.jedis.exceptions.JedisException;

/** Sends commands to single Redis servers, each over a connection of its own. */
public final class RedisClient {
    static final int TIMEOUT_MILLIS = 3_000;
    private static final Duration MAX_CONNECTION_TIME = Duration.ofSeconds(30);

    /**
     * A server to connect to.
     *
     * @param certificateNames its certificate must be for one of these; if empty, any trusted certificate will do
     */
    record Endpoint(HostAndPort address, List<String> certificateNames) {}

    /**
     * The TLS settings.
     *
     * @param hasOwnCa whether only the cluster's own certificate authority is trusted
     */
    public record Tls(SSLContext context, boolean hasOwnCa) {}

    private final JedisClientConfig config;
    private final @Nullable Tls tls;
    private final Duration maxConnectionTime;

    public RedisClient(@Nullable String user, @Nullable String password, @Nullable Tls tls) {
        this(user, password, tls, MAX_CONNECTION_TIME);
    }

    RedisClient(@Nullable String user, @Nullable String password, @Nullable Tls tls, Duration maxConnectionTime) {
        this.tls = tls;
        this.maxConnectionTime = maxConnectionTime;
        config = DefaultJedisClientConfig.builder()
                .autoNegotiateProtocol(false)
                .clientSetInfoConfig(ClientSetInfoConfig.DISABLED)
                .timeoutMillis(TIMEOUT_MILLIS)
                .user(user)
                .password(password)
                .build();
    }

    /** Returns whether the operator has chosen a user, whose rights may be narrower than those of the clients. */
    boolean hasOwnUser() {
        return config.getUser() != null;
    }

    @Nullable
    Tls tls() {
        return tls;
    }

    /**
     * Returns how to reach a node that the cluster lists. Servers list IP addresses while certificates usually name
     * hosts, so a certificate from the cluster's own authority is enough, as it is between the servers.
     */
    Endpoint endpoint(RedisNodeLine node, Endpoint contact) {
        return endpoint(new HostAndPort(node.host(), node.port()), node, contact);
    }

    /** Returns how to reach a node at another of its addresses. */
    Endpoint endpoint(HostAndPort address, RedisNodeLine node, Endpoint contact) {
        if (tls == null || tls.hasOwnCa()) return new Endpoint(address, List.of());
        String announced = node.hostname().isEmpty() ? node.host() : node.hostname();
        return new Endpoint(
                address, List.of(announced, contact.certificateNames().getFirst(), node.host()));
    }

    /** Reads a server's view with {@code CLUSTER NODES}, {@code CLUSTER SLOTS}, {@code CLUSTER INFO}, {@code INFO} and {@code ACL LIST}. */
    RedisReply query(Endpoint server) throws IOException {
        return call(server, jedis -> {
            Map<String, RedisNodeLine> nodes = new LinkedHashMap<>();
            jedis.clusterNodes()
                    .lines()
                    .map(line -> RedisNodeLine.parse(line, server.address().getHost()))
                    .filter(node -> !node.is("handshake")) // its id is made up, and it may never join
                    .forEach(node -> nodes.put(node.id(), node));
            Map<String, String> info = new HashMap<>();
            String denied = "";
            for (Supplier<String> command : List.<Supplier<String>>of(() -> jedis.info("all"), jedis::clusterInfo))
                try {
                    info.putAll(fields(command.get()));
                } catch (JedisDataException e) {
                    denied = String.valueOf(e.getMessage());
                }
            try {
                for (String setting : settingsNeededFor(info)) info.putAll(jedis.configGet(setting));
            } catch (JedisDataException e) {
                // Many users may not read the configuration; the diagnosis then says less.
            }
            return new RedisReply(
                    nodes, info, denied, routes(jedis), RedisAcls.read(jedis, info.getOrDefault("redis_version", "")));
        });
    }

    private static Map<String, String> fields(String info) {
        Map<String, String> fields = new HashMap<>();
        info.lines()
                .map(line -> line.split(":", 2))
                .filter(field -> field.length == 2)
                .forEach(field -> fields.put(field[0], field[1]));
        return fields;
    }

    /** Returns the servers' addresses as clients get them, which may be host names. */
    private static Map<String, HostAndPort> routes(Jedis jedis) {
        Map<String, HostAndPort> routes = new HashMap<>();
        try {
            if (jedis.sendCommand(Protocol.Command.CLUSTER, "SLOTS") instanceof List<?> ranges)
                for (Object item : ranges)
                    if (item instanceof List<?> range)
                        // A range is the first and last slot, the master, and its replicas.
                        for (Object entry : range)
                            if (entry instanceof List<?> server
                                    && server.size() > 2
                                    && server.get(0) instanceof byte[] host
                                    && host.length > 0
                                    && server.get(1) instanceof Long port
                                    && server.get(2) instanceof byte[] id)
                                routes.put(new String(id, UTF_8), address(new String(host, UTF_8), port.intValue()));
        } catch (JedisDataException e) {
            // The addresses of CLUSTER NODES are probed instead.
        }
        return routes;
    }

    static HostAndPort address(String host, int port) {
        return new HostAndPort(host.contains(":") ? "[" + host + "]" : host, port);
    }

    /** Returns a replica's master by {@code INFO}, which is served even while loading; null if it is no replica. */
    @Nullable
    Endpoint masterOf(Endpoint server) throws RedisFailure {
        RedisReply reply =
                new RedisReply(Map.of(), call(server, jedis -> fields(jedis.info("replication"))), "", Map.of(), null);
        String host = reply.field("master_host");
        if (host.isEmpty()) return null;
        return new Endpoint(
                address(host, (int) reply.number("master_port")),
                tls == null || tls.hasOwnCa()
                        ? List.of()
                        : List.of(server.certificateNames().getFirst(), host));
    }

    /** Returns the settings that decide whether a server with this {@code INFO} refuses writes or a failover. */
    private static List<String> settingsNeededFor(Map<String, String> info) {
        List<String> settings = new ArrayList<>();
        if (info.containsKey("min_slaves_good_slaves")) settings.add("min-replicas-to-write");
        if ("err".equals(info.get("rdb_last_bgsave_status")))
            settings.addAll(List.of("save", "stop-writes-on-bgsave-error"));
        if (info.containsKey("master_link_down_since_seconds")) settings.addAll(RedisFailover.SETTINGS);
        return settings;
    }

    /** Sends {@code CLUSTER FORGET}. Afterwards the server does not know the id, whether or not it did before. */
    void forget(Endpoint server, String id) throws IOException {
        try {
            call(server, jedis -> jedis.clusterForget(id));
        } catch (RedisFailure e) {
            if (!e.reason().contains("Unknown node")) throw e;
        }
    }

    /** Returns a configuration value, or {@code fallback} if it is absent or the user may not read it. */
    String setting(Endpoint server, String name, String fallback) throws IOException {
        try {
            return call(server, jedis -> jedis.configGet(name).getOrDefault(name, fallback));
        } catch (RedisFailure e) {
            if (!e.isErrorReply()) throw e;
            return fallback;
        }
    }

    /** Runs commands on a new connection. */
    <T> T call(Endpoint server, Function<Jedis, T> commands) throws RedisFailure {
        try (Socket socket = connect(server);
                Jedis jedis = new Jedis(() -> socket, config)) {
            return commands.apply(jedis);

        } catch (IOException | JedisException | IllegalArgumentException e) {
            throw failure(e);
        }
    }

    /**
     * Like {@link #call}, at an address that should lead to {@code node}. That node has just answered {@code CLUSTER NODES} with the
     * same login, so a server that denies either is another one. The commands must {@link #attempt} what may be denied.
     */
    <T> T callNode(RedisNodeLine node, Endpoint server, Function<Jedis, T> commands) throws RedisFailure {
        String other = "another server responds there";
        Optional<T> result;
        try {
            result = call(server, jedis -> isNode(jedis, node) ? Optional.of(commands.apply(jedis)) : Optional.empty());
        } catch (RedisFailure e) {
            if (e.kind() != Kind.DENIED) throw e;
            // Without the advice, which is for the server that the operator has named.
            throw new RedisFailure(Kind.WRONG_ADDRESS, other + ": " + e.reason().split("; ", 2)[0]);
        }
        return result.orElseThrow(() -> new RedisFailure(Kind.WRONG_ADDRESS, other));
    }

    private static boolean isNode(Jedis jedis, RedisNodeLine node) {
        return jedis.clusterNodes()
                .lines()
                .map(line -> RedisNodeLine.parse(line, node.host()))
                .anyMatch(line -> line.is("myself") && line.id().equals(node.id()));
    }

    /** Runs commands within a {@link #call}, and returns how they failed; null if they did not. */
    @Nullable
    RedisFailure attempt(Runnable commands) {
        try {
            commands.run();
            return null;
        } catch (JedisException e) {
            return failure(e);
        }
    }

    private RedisFailure failure(Exception error) {
        String reason = explain(error);
        if (error instanceof JedisDataException) return RedisFailure.ofErrorReply(reason);
        if (error instanceof JedisException && error.getCause() instanceof SocketTimeoutException)
            return new RedisFailure(Kind.TIMEOUT, reason);
        if (error instanceof UnknownHostException)
            return new RedisFailure(Kind.WRONG_ADDRESS, "unknown host " + reason);
        return new RedisFailure(error instanceof ConnectException ? Kind.WRONG_ADDRESS : Kind.UNREACHABLE, reason);
    }

    private Socket connect(Endpoint server) throws IOException {
        List<String> names = server.certificateNames();
        for (int i = 0; i < names.size() - 1; i++)
            try {
                return connect(server.address(), names.get(i));
            } catch (SSLHandshakeException e) {
                // The certificate may be for the next name.
            }
        return connect(server.address(), names.isEmpty() ? null : names.getLast());
    }

    private Socket connect(HostAndPort address, @Nullable String certificateName) throws IOException {
        Socket socket = new DeadlineSocket(maxConnectionTime);
        try {
            socket.connect(new InetSocketAddress(address.getHost(), address.getPort()), TIMEOUT_MILLIS);
            socket.setSoTimeout(TIMEOUT_MILLIS);
            socket.setTcpNoDelay(true);
            if (tls == null) return socket;
            String peer = certificateName == null ? address.getHost() : certificateName;
            SSLSocket encrypted =
                    (SSLSocket) tls.context().getSocketFactory().createSocket(socket, peer, address.getPort(), true);
            SSLParameters parameters = encrypted.getSSLParameters();
            if (certificateName != null) parameters.setEndpointIdentificationAlgorithm("HTTPS");
            encrypted.setSSLParameters(parameters);
            encrypted.startHandshake();
            return encrypted;
        } catch (IOException | IllegalArgumentException e) {
            socket.close();
            throw e;
        }
    }

    /** Returns the root cause, with advice if there is any for that cause. */
    private String explain(Throwable error) {
        Throwable cause = error;
        for (Throwable next = error.getCause(); next != null; next = next.getCause()) cause = next;
        // A server repeats the arguments of a command that it does not know, and those of AUTH are the password.
        String reason = String.valueOf(cause.getMessage()).replaceFirst(", with args beginning with.*|\\.$", "");
        if (reason.startsWith("NOAUTH")) return reason + "; set the password in REDISCLI_AUTH";
        if (reason.startsWith("WRONGPASS")) return reason + "; check --user and REDISCLI_AUTH";
        if (reason.contains("cluster support disabled"))
            return reason + "; give a server of a Redis Cluster, not a standalone one";
        if (cause instanceof CertPathBuilderException)
            return "its certificate is not trusted; give its authority with --cacert";
        if (cause instanceof CertificateException && reason.startsWith("No "))
            return reason + "; use the host name in its certificate, or give that name with --sni";
        if (reason.matches(".*(certificate_required|bad_certificate|unknown_ca).*"))
            return reason + "; it wants a client certificate that it trusts: give --cert and --key";
        if (reason.matches("(Connection reset|Broken pipe|Unexpected end of stream).*"))
            return reason + (tls == null ? "; if this port has TLS, use --tls" : "; it may want --cert and --key");
        if (reason.equals("Read timed out") && tls != null) return reason + "; it hangs, or this port has no TLS";
        return reason;
    }
}
