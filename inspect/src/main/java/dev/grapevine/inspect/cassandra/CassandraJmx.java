package dev.grapevine.inspect.cassandra;

import dev.grapevine.cassandra.Endpoint;
import dev.grapevine.cassandra.Liveness;
import dev.grapevine.core.Address;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Asks all Cassandra nodes in parallel which nodes they consider up, as {@code nodetool status} asks one. */
public final class CassandraJmx implements AutoCloseable {
    public static final String PASSWORD_VARIABLE = "CASSANDRA_JMX_PASSWORD";

    private static final int THREADS = 64;
    private static final int TIMEOUT_SECONDS = 10;

    /**
     * One node's response.
     *
     * @param failures of its clients' requests, since the last report, and stalled writes
     * @param error why there is none; empty if there is
     */
    record Report(
            Set<Address> up,
            Set<Address> down,
            boolean servesCql,
            List<CassandraProbe.Finding> failures,
            String error) {
        static Report failed(String error) {
            return new Report(Set.of(), Set.of(), false, List.of(), error);
        }
    }

    private final int port;
    private final Map<Address, InetSocketAddress> addresses;
    private final CassandraAccess access;
    // Platform threads: RMI blocks while it holds monitors.
    private final ExecutorService threads = Executors.newFixedThreadPool(
            THREADS, Thread.ofPlatform().name("cassandra-jmx-", 0).daemon().factory());
    private final Map<Address, CassandraJmxClient> clients = new ConcurrentHashMap<>();
    private final Map<Address, Future<Report>> requests = new HashMap<>();

    /** Creates a reader; {@code addresses} has the nodes whose JMX server is not on {@code port} of their own address. */
    public CassandraJmx(int port, Map<Address, InetSocketAddress> addresses, CassandraAccess access) {
        this.port = port;
        this.addresses = addresses;
        this.access = access;
    }

    /** Returns a report for each node that is not known to be down. Waits for ten seconds at most. */
    Map<Address, Report> read(List<Endpoint> endpoints) throws InterruptedException {
        Map<Address, Report> reports = new TreeMap<>();
        if (threads.isShutdown()) return reports; // Ctrl-C
        Map<Address, Future<Report>> started = new HashMap<>();
        requests.values().removeIf(Future::isDone);
        for (Endpoint endpoint : endpoints) {
            Address node = endpoint.address();
            if (endpoint.liveness() == Liveness.DOWN) continue;
            reports.put(node, Report.failed("no response within " + TIMEOUT_SECONDS + " s"));
            if (requests.containsKey(node)) continue; // a node that hangs delays one poll, and holds one thread
            CassandraJmxClient client = clients.computeIfAbsent(
                    node,
                    key -> new CassandraJmxClient(
                            addresses.getOrDefault(node, InetSocketAddress.createUnresolved(node.host(), port)),
                            access));
            started.put(node, threads.submit(() -> client.read(endpoint.hostId())));
        }
        requests.putAll(started);
        for (Address node : clients.keySet()) if (!reports.containsKey(node)) disconnect(node);
        for (Address node : addresses.keySet())
            if (endpoints.stream().noneMatch(endpoint -> endpoint.address().equals(node)))
                reports.put(node, Report.failed("--jmx-address names it, but it is not in this cluster"));
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(TIMEOUT_SECONDS);
        for (Map.Entry<Address, Future<Report>> request : started.entrySet()) {
            try {
                reports.put(
                        request.getKey(), request.getValue().get(deadline - System.nanoTime(), TimeUnit.NANOSECONDS));
            } catch (ExecutionException e) {
                reports.put(request.getKey(), Report.failed(String.valueOf(e.getCause())));
            } catch (TimeoutException e) {
                // its report already says so
            }
        }
        return reports;
    }

    private void disconnect(Address node) {
        CassandraJmxClient client = clients.remove(node);
        if (client != null) threads.execute(client::close);
    }

    /** Closes the connections, so that the nodes need not wait for them to expire. */
    @Override
    public synchronized void close() {
        for (Address node : clients.keySet()) disconnect(node);
        threads.shutdown();
        try {
            threads.awaitTermination(2, TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
