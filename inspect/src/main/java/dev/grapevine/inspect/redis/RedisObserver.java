package dev.grapevine.inspect.redis;

import dev.grapevine.agent.http.ClusterEvent;
import dev.grapevine.core.Address;
import dev.grapevine.inspect.InspectionSnapshot;
import dev.grapevine.inspect.SnapshotSource;
import dev.grapevine.redis.RedisEvent;
import dev.grapevine.redis.engine.RedisSettings;
import dev.grapevine.redis.node.RedisNode;
import dev.grapevine.redis.node.RedisNodeBuilder;
import java.io.IOException;
import java.net.InetAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Joins a Redis cluster as an observer, and adds the events on the bus to what the servers tell the inspector. The bus
 * has no graceful leave, so the servers would list a stopped observer as failed permanently. It therefore sends {@code
 * CLUSTER FORGET} to all of them before stopping, and does not join unless it is allowed to.
 */
public final class RedisObserver implements SnapshotSource, AutoCloseable {
    private static final int MAX_EVENTS = 100;

    private final RedisInspector inspector;
    private final RedisClient client;
    private final Consumer<String> onWarning;
    private final ArrayDeque<ClusterEvent> events = new ArrayDeque<>(); // guarded by itself
    private final Semaphore eventSignal = new Semaphore(0);
    private final RedisNode node;
    private final Thread hook = new Thread(this::leave, "leave"); // usually stopped by Ctrl-C
    private boolean hasLeft;

    /**
     * Joins the cluster.
     *
     * @param bind the observer's bus address
     * @throws IOException if the cluster does not accept the observer, or does not permit {@code CLUSTER FORGET}
     */
    public RedisObserver(RedisInspector inspector, Address bind, Consumer<String> onWarning)
            throws IOException, InterruptedException {
        this.inspector = inspector;
        this.client = inspector.client();
        this.onWarning = onWarning;
        List<RedisNodeLine> servers = inspector.topology().responding();
        // A dry run with an unknown id. A server that has just crashed is no reason to stay out.
        for (Map.Entry<String, IOException> failure :
                forget(servers, "0".repeat(40)).entrySet())
            if (failure.getValue() instanceof RedisFailure refusal && refusal.isErrorReply())
                throw new IOException(failure.getKey() + " does not allow removing the observer afterwards ("
                        + refusal.getMessage() + "); not joining. Grant this user CLUSTER FORGET");
        // Meeting all servers spares the wait for gossip, and reaches both sides of a split.
        List<String> seeds = new ArrayList<>();
        boolean hasIpv6 = false;
        for (RedisNodeLine server : servers) {
            String host = inspector.endpoint(server).address().getHost();
            Address address = Address.of(InetAddress.getByName(host).getAddress(), server.port());
            hasIpv6 |= address.v6();
            seeds.add(address + "@" + server.busPort());
        }
        // IPv6 nodes cannot reach an IPv4-only socket.
        node = configure(inspector.endpoint(servers.getFirst()))
                .bind(bind.isWildcard() && hasIpv6 ? new Address(0, 0, bind.port(), true) : bind)
                .onEvent(this::onEvent)
                .start();
        Runtime.getRuntime().addShutdownHook(hook); // before any node learns of the observer
        try {
            node.meet(seeds);
        } catch (IOException e) {
            close();
            throw e;
        }
    }

    /** Returns a builder with the server's node timeout and bus encryption. */
    private RedisNodeBuilder configure(RedisClient.Endpoint server) throws IOException {
        String timeout = client.setting(server, "cluster-node-timeout", "" + RedisSettings.DEFAULT_TIMEOUT_MILLIS);
        RedisNodeBuilder builder = RedisNode.builder().nodeTimeout(Duration.ofMillis(Long.parseLong(timeout)));
        RedisClient.Tls tls = client.tls();
        if (!client.setting(server, "tls-cluster", tls == null ? "no" : "yes").equals("yes")) return builder;
        if (tls == null)
            throw new IOException("the cluster bus uses TLS: give the TLS port, with --cacert, --cert and --key");
        return builder.tls(tls.context());
    }

    private void onEvent(RedisEvent event) {
        if (!(event instanceof RedisEvent.ClusterEvent change)) return;
        synchronized (events) {
            events.add(new ClusterEvent(
                    Instant.ofEpochMilli(change.epochMillis()).toString(),
                    change.kind().label(),
                    change.node(),
                    change.message(),
                    change.evidence()));
            if (events.size() > MAX_EVENTS) events.remove();
        }
        eventSignal.release();
    }

    /** Returns the observer's node id. */
    String id() {
        return node.id();
    }

    @Override
    public void await(Duration interval) throws InterruptedException {
        if (eventSignal.tryAcquire(interval.toMillis(), TimeUnit.MILLISECONDS)) eventSignal.drainPermits();
    }

    @Override
    public InspectionSnapshot snapshot() throws IOException, InterruptedException {
        InspectionSnapshot servers = inspector.snapshot();
        synchronized (events) {
            return servers.withEvents(List.copyOf(events));
        }
    }

    /**
     * Removes the observer from all servers before stopping it, so that none of them sees it fail. Each connection
     * sends the password, so only the servers that the cluster lists are contacted, not those heard of on the bus.
     */
    private synchronized void leave() {
        if (hasLeft) return;
        hasLeft = true;
        boolean wasInterrupted = Thread.interrupted(); // an interrupt would close the sockets
        try {
            inspector.topology(); // servers may have joined or moved
        } catch (IOException e) {
            // Each server is named below.
        } catch (InterruptedException e) {
            wasInterrupted = true;
        }
        List<RedisNodeLine> servers =
                inspector.known().stream().filter(server -> server.port() != 0).toList();
        Map<String, IOException> failures = forget(servers, node.id());
        node.stop();
        // Again: a handshake that was under way may have added the observer since.
        List<RedisNodeLine> reached = servers.stream()
                .filter(server -> !failures.containsKey(server.name()))
                .toList();
        failures.putAll(forget(reached, node.id()));
        if (!failures.isEmpty()) warnNotForgotten(failures);
        if (wasInterrupted) Thread.currentThread().interrupt();
    }

    /** Sends {@code CLUSTER FORGET} to the servers, and returns the failures by name. */
    private Map<String, IOException> forget(List<RedisNodeLine> servers, String id) {
        Map<String, IOException> failures = new ConcurrentSkipListMap<>();
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            for (RedisNodeLine server : servers)
                threads.execute(() -> {
                    try {
                        client.forget(inspector.endpoint(server), id);
                    } catch (IOException e) {
                        failures.put(server.name(), e);
                    }
                });
        }
        return failures;
    }

    private void warnNotForgotten(Map<String, IOException> failures) {
        List<String> servers = new ArrayList<>();
        failures.forEach((name, error) -> servers.add(name + " (" + error.getMessage() + ")"));
        // One server that remembers the observer tells the others again, so the command addresses all of them.
        onWarning.accept("The observer may still be listed by " + String.join(", ", servers)
                + ", which would tell the others again. Once all servers respond, run with your options for the password and TLS:\n"
                + "  redis-cli --cluster call " + failures.keySet().iterator().next() + " CLUSTER FORGET " + node.id());
    }

    @Override
    public void close() {
        leave();
        try {
            Runtime.getRuntime().removeShutdownHook(hook);
        } catch (IllegalStateException e) {
            // Already shutting down.
        }
    }
}
