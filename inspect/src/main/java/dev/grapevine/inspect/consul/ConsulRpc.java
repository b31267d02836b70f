package dev.grapevine.inspect.consul;

import dev.grapevine.serf.msgpack.Encoding;
import dev.grapevine.serf.msgpack.MalformedMessageException;
import dev.grapevine.serf.msgpack.MsgPackReader;
import dev.grapevine.serf.msgpack.MsgPackWriter;
import dev.grapevine.serf.msgpack.RecordCodec;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.Nullable;

/**
 * Calls Consul servers on their RPC port, as client agents do. Unlike the HTTP API, that port is advertised in gossip
 * and open to the network by default. The protocol is Go's net/rpc in MessagePack. Thread-safe.
 */
final class ConsulRpc {
    /** Longer than the 7 s for which Consul holds a request while it has no leader. */
    static final Duration TIMEOUT = Duration.ofSeconds(10);

    private static final int CONNECT_TIMEOUT_MILLIS = 3_000;
    private static final int MAX_RESPONSE_BYTES = 64 << 20;

    // The first byte on a connection.
    private static final int RPC = 0;
    private static final int TLS = 3;

    private final String token;
    private final @Nullable SSLContext tls;
    private final @Nullable String serverName;

    /** A server, as its tags describe it. */
    record Server(InetSocketAddress address, String datacenter, boolean offersTls) {}

    /** @param lastContact the time since the last contact with the leader, as Go prints it */
    record RaftStats(String lastContact, long lastIndex) {
        boolean isLeader() {
            return lastContact.equals("0");
        }
    }

    /** A server in the Raft configuration. */
    record RaftPeer(String id, String node, boolean voter) {}

    /** A node in the catalog. The leader adds every member; only the node's own agent adds tagged addresses. */
    record Node(String node, String id, @Nullable Map<String, String> taggedAddresses) {
        boolean isRegisteredBy(String agentId) {
            return id.equals(agentId) && taggedAddresses != null && !taggedAddresses.isEmpty();
        }
    }

    record NodeCoordinate(String node, Position coord) {}

    record Position(@Nullable List<Double> vec, double adjustment) {}

    private record RaftConfiguration(List<RaftPeer> servers) {}

    private record Nodes(List<Node> nodes) {}

    private record Coordinates(List<NodeCoordinate> coordinates) {}

    private record Header(String error) {}

    /**
     * @param token an ACL token, or empty
     * @param serverName the name in the servers' certificates; null for Consul's convention
     */
    ConsulRpc(String token, @Nullable SSLContext tls, @Nullable String serverName) {
        this.token = token;
        this.tls = tls;
        this.serverName = serverName;
    }

    RaftStats raftStats(Server server) throws IOException {
        return call(server, "Status.RaftStats", Map.of(), in -> RecordCodec.read(RaftStats.class, in));
    }

    /** Returns the addresses in the server's Raft configuration, also those of non-voters. It needs no token. */
    List<String> peers(Server server) throws IOException {
        return call(
                server,
                "Status.Peers",
                Map.of(),
                in -> Stream.generate(in::string).limit(Math.max(0, in.list())).toList());
    }

    /** Needs {@code operator:read}, as does every call that tells voters from non-voters. */
    List<RaftPeer> raftConfiguration(Server server) throws IOException {
        return call(
                        server,
                        "Operator.RaftGetConfiguration",
                        authorized(server),
                        in -> RecordCodec.read(RaftConfiguration.class, in))
                .servers();
    }

    /** Succeeds only if a quorum confirms the leader. It needs no token, since ACLs only filter the result. */
    void readConsistently(Server server, String datacenter) throws IOException {
        call(
                server,
                "Health.NodeChecks",
                Map.of("Datacenter", datacenter, "Node", ConsulPool.PROBE, "RequireConsistent", true),
                MsgPackReader::map);
    }

    /** Commits an entry to the Raft log that changes no data. */
    void write(Server server) throws IOException {
        Map<String, Object> request = authorized(server);
        request.putAll(Map.of("Op", "delete", "DirEnt", Map.of("Key", ConsulPool.PROBE)));
        call(server, "KVS.Apply", request, MsgPackReader::bool);
    }

    List<Node> nodes(Server server) throws IOException {
        return call(server, "Catalog.ListNodes", authorized(server), in -> RecordCodec.read(Nodes.class, in))
                .nodes();
    }

    List<NodeCoordinate> coordinates(Server server) throws IOException {
        return call(server, "Coordinate.ListNodes", authorized(server), in -> RecordCodec.read(Coordinates.class, in))
                .coordinates();
    }

    /** Returns whether the error is about the token, and so says nothing about the cluster. */
    static boolean isDenied(IOException error) {
        return Stream.of("Permission denied", "ACL not found").anyMatch(String.valueOf(error.getMessage())::contains);
    }

    /** A cluster that encrypts its tokens never gets ours in plaintext. */
    private Map<String, Object> authorized(Server server) {
        return new HashMap<>(Map.of("Datacenter", server.datacenter(), "Token", lacksTls(server) ? "" : token));
    }

    private boolean lacksTls(Server server) {
        return server.offersTls() && tls == null;
    }

    /** Returns how to give the inspector an ACL permission. */
    String adviceFor(Server server, String permission) {
        return "set CONSUL_HTTP_TOKEN to a token with " + permission + (lacksTls(server) ? ", and use --ca-file" : "");
    }

    private <T> T call(Server server, String method, Map<String, ?> request, Function<MsgPackReader, T> parser)
            throws IOException {
        MsgPackWriter out = new MsgPackWriter(Encoding.GOSSIP).octet(RPC);
        RecordCodec.write(Map.of("ServiceMethod", method, "Seq", 1), out);
        RecordCodec.write(request, out);
        try (Socket plain = new Socket();
                Socket socket = connect(plain, server)) {
            socket.getOutputStream().write(out.toBytes().array());
            MsgPackReader response = receive(socket.getInputStream());
            String error = RecordCodec.read(Header.class, response).error();
            if (!error.isEmpty()) throw new IOException(error);
            return parser.apply(response);
        } catch (SocketTimeoutException e) {
            throw new IOException("no response within " + TIMEOUT.toSeconds() + " s", e);
        } catch (MalformedMessageException e) {
            throw new IOException("unreadable response: " + e.getMessage(), e);
        } catch (SSLException e) {
            throw new IOException(
                    "TLS failed (" + e.getMessage() + "): see --ca-file, --client-cert and --tls-server-name", e);
        } catch (EOFException | SocketException e) {
            throw new IOException(
                    "the connection was closed" + (server.offersTls() ? ": see --ca-file and --client-cert" : ""), e);
        }
    }

    private Socket connect(Socket plain, Server server) throws IOException {
        int port = server.address().getPort();
        try {
            plain.connect(server.address(), CONNECT_TIMEOUT_MILLIS);
        } catch (IOException e) {
            throw new IOException(
                    "cannot connect to RPC port " + port + ", which every agent needs: check the firewall", e);
        }
        plain.setSoTimeout((int) TIMEOUT.toMillis());
        if (tls == null) return plain;
        plain.getOutputStream().write(TLS);
        String name = serverName != null ? serverName : "server." + server.datacenter() + ".consul";
        SSLSocket socket = (SSLSocket) tls.getSocketFactory().createSocket(plain, name, port, true);
        SSLParameters parameters = socket.getSSLParameters();
        parameters.setEndpointIdentificationAlgorithm("HTTPS");
        socket.setSSLParameters(parameters);
        return socket;
    }

    /** Reads a header and a body. Only their structure tells where they end. */
    private static MsgPackReader receive(InputStream in) throws IOException {
        byte[] buffer = new byte[4096];
        int size = 0;
        for (long start = System.nanoTime(); System.nanoTime() - start < TIMEOUT.toNanos(); ) {
            if (size == MAX_RESPONSE_BYTES) throw new IOException("the response is too large");
            if (size == buffer.length) buffer = Arrays.copyOf(buffer, 2 * size);
            int count = in.read(buffer, size, buffer.length - size);
            if (count < 0) throw new EOFException();
            size += count;
            ByteBuffer received = ByteBuffer.wrap(buffer, 0, size);
            try {
                MsgPackReader trial = new MsgPackReader(received);
                trial.skip();
                trial.skip();
                return new MsgPackReader(received);
            } catch (MalformedMessageException e) {
                if (!e.isTruncated()) throw e;
            }
        }
        throw new SocketTimeoutException();
    }
}
