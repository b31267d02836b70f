package dev.grapevine.inspect.cassandra;

import dev.grapevine.cassandra.Endpoint;
import dev.grapevine.cassandra.Liveness;
import dev.grapevine.cassandra.Partitioner;
import dev.grapevine.core.Address;
import dev.grapevine.inspect.ClusterHealth.Status;
import dev.grapevine.inspect.cassandra.CassandraProbe.Result;
import java.io.EOFException;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.NoRouteToHostException;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.security.cert.CertificateException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import javax.net.SocketFactory;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;
import org.jspecify.annotations.Nullable;

/** Connects to all Cassandra nodes in parallel as a new client would, and runs a {@link CassandraProbe} on each. */
public final class CassandraCql {
    public static final String PASSWORD_VARIABLE = "CASSANDRA_PASSWORD";
    private static final int PORT = 9042;
    private static final int THREADS = 64;
    private static final int TIMEOUT_MILLIS = CqlConnection.TIMEOUT_SECONDS * 1000;
    private static final Duration MAX_ROUND = Duration.ofMinutes(2);
    private static final Duration MIN_PAUSE = Duration.ofSeconds(5);
    private static final Duration PAUSE_PER_READ = Duration.ofMillis(50);
    private static final Duration LOGIN_RETRY =
            Duration.ofMinutes(5); // a node may log each failure, or lock the account

    private record Rejection(Result result, long atNanos) {}

    private final CassandraAccess access;
    private final @Nullable Partitioner writeWith;
    private final Map<Address, Rejection> rejections = new ConcurrentHashMap<>();
    private Map<Address, Result> results = Map.of();
    private long nextRoundNanos = System.nanoTime();

    /** @param writeWith the cluster's partitioner, or null to write nothing */
    public CassandraCql(CassandraAccess access, @Nullable Partitioner writeWith) {
        this.access = access;
        this.writeWith = writeWith;
    }

    /** Returns a result for each node that is not known to be down. Repeats the last ones until the next round is due. */
    Map<Address, Result> probe(List<Endpoint> endpoints) throws InterruptedException {
        List<Endpoint> nodes = endpoints.stream()
                .filter(node -> CassandraRing.isMember(node) && node.liveness() != Liveness.DOWN)
                .toList();
        Set<Address> addresses = nodes.stream().map(Endpoint::address).collect(Collectors.toSet());
        long start = System.nanoTime();
        if (start - nextRoundNanos < 0 && addresses.equals(results.keySet())) return results;
        rejections.values().removeIf(rejection -> start - rejection.atNanos > LOGIN_RETRY.toNanos());
        CassandraPlacement placement = new CassandraPlacement(endpoints);
        boolean hadFailures = hasFailures();
        results = round(nodes, placement);
        if (hasFailures() && !hadFailures && System.nanoTime() - start < MIN_PAUSE.toNanos()) {
            Thread.sleep(1_000); // a table that was just created reaches the replicas a moment later
            results = round(nodes, placement);
        }
        int reads = results.values().stream().mapToInt(Result::reads).max().orElse(0);
        nextRoundNanos = System.nanoTime() + Math.max(MIN_PAUSE.toNanos(), reads * PAUSE_PER_READ.toNanos());
        return results;
    }

    private boolean hasFailures() {
        return results.values().stream().anyMatch(Result::hasFailures);
    }

    private Map<Address, Result> round(List<Endpoint> nodes, CassandraPlacement placement) throws InterruptedException {
        List<Callable<Result>> tasks = new ArrayList<>();
        for (Endpoint node : nodes) tasks.add(() -> visit(node, placement));
        Map<Address, Result> round = new TreeMap<>();
        // Virtual threads, because an interrupt ends their socket operations.
        try (ExecutorService threads =
                Executors.newFixedThreadPool(THREADS, Thread.ofVirtual().factory())) {
            Iterator<Endpoint> node = nodes.iterator();
            for (Future<Result> task : threads.invokeAll(tasks, MAX_ROUND.toSeconds(), TimeUnit.SECONDS))
                round.put(
                        node.next().address(),
                        task.isCancelled()
                                ? Result.notConnected(
                                        Status.UNKNOWN, "the requests took more than " + MAX_ROUND.toSeconds() + " s")
                                : task.get());
        } catch (ExecutionException e) {
            throw new IllegalStateException(e.getCause());
        }
        return round;
    }

    private Result visit(Endpoint node, CassandraPlacement placement) throws InterruptedException {
        Rejection rejection = rejections.get(node.address());
        if (rejection != null) return rejection.result;
        Address address = Address.parse(node.nativeAddress(), PORT);
        if (address == null) return Result.notConnected(Status.UNKNOWN, "gossip has no CQL address");
        try (Socket socket = connect(address, access.tls())) {
            CqlConnection connection = new CqlConnection(socket.getInputStream(), socket.getOutputStream());

            Result failure = connection.start() ? logIn(connection, node.address()) : null;
            return failure != null ? failure : new CassandraProbe(connection, node, placement).run(writeWith);
        } catch (IOException e) {
            if (address.isLoopback() && !node.address().isLoopback())
                return Result.notConnected(Status.UNKNOWN, "CQL is open only to the node's own host; see rpc_address");
            return diagnose(address, e);
        }
    }

    /** Returns null on success. */
    private @Nullable Result logIn(CqlConnection connection, Address node) throws IOException {
        String advice = "; see --cql-user and " + PASSWORD_VARIABLE;
        String user = access.user();
        if (user == null) return Result.notConnected(Status.UNKNOWN, "CQL requires a login" + advice);
        CqlConnection.Response response = connection.logIn(user, access.password());
        return switch (response.outcome()) {
            case SERVED -> null;
            case FAILED -> Result.notConnected(Status.DOWN, "logins fail: " + response.error());
            case REJECTED -> {
                Result result =
                        Result.notConnected(Status.UNKNOWN, "the CQL login is rejected: " + response.error() + advice);
                rejections.put(node, new Rejection(result, System.nanoTime()));
                yield result;
            }
        };
    }

    private Result diagnose(Address address, IOException failure) {
        return switch (failure) {
            case NoRouteToHostException e -> // a firewall may admit the application and not the inspector
                Result.notConnected(Status.UNKNOWN, "the CQL port cannot be reached from this host");
            case ConnectException e ->
                Result.notConnected(Status.DEGRADED, "CQL connections are refused; see nodetool statusbinary");
            case SocketTimeoutException e -> Result.notConnected(Status.DEGRADED, "CQL connections get " + describe(e));
            case SSLException e ->
                Result.notConnected(Status.UNKNOWN, "TLS fails on the CQL port: " + describe(e) + "; see --cql-tls");
            default ->
                !access.tls() && offersTls(address)
                        ? Result.notConnected(Status.UNKNOWN, "CQL requires TLS; see --cql-tls")
                        : Result.notConnected(
                                Status.DEGRADED,
                                "new CQL connections fail: " + describe(failure) + "; see nodetool clientstats");
        };
    }

    /** A node that expects TLS closes a plain connection just like one that has too many. */
    private static boolean offersTls(Address address) {
        try (SSLSocket socket = (SSLSocket) connect(address, true)) {
            socket.startHandshake();
            return true;
        } catch (IOException e) {
            return e.getCause() instanceof CertificateException;
        }
    }

    private static Socket connect(Address address, boolean tls) throws IOException {
        Socket socket = (tls ? SSLSocketFactory.getDefault() : SocketFactory.getDefault()).createSocket();
        try {
            socket.setSoTimeout(TIMEOUT_MILLIS);
            socket.setTcpNoDelay(true);
            socket.connect(new InetSocketAddress(address.host(), address.port()), TIMEOUT_MILLIS);
            return socket;
        } catch (IOException e) {
            socket.close();
            throw e instanceof SocketTimeoutException
                            || String.valueOf(e.getMessage()).contains("unreachable")
                    ? new NoRouteToHostException(e.getMessage())
                    : e;
        }
    }

    static String describe(IOException failure) {
        if (failure instanceof SocketTimeoutException) return CqlConnection.SILENCE;
        return failure instanceof EOFException || failure instanceof SocketException
                ? "the node closes the connection"
                : String.valueOf(failure.getMessage());
    }
}
