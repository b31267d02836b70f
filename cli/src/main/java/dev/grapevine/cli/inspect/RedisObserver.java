package dev.grapevine.cli.inspect;

import dev.grapevine.agent.http.ClusterEvent;
import dev.grapevine.agent.http.MemberView;
import dev.grapevine.cli.inspect.InspectionSnapshot.MemberInfo;
import dev.grapevine.cli.inspect.RedisInspector.NodeLine;
import dev.grapevine.core.Address;
import dev.grapevine.redis.RedisEvent;
import dev.grapevine.redis.RedisMember;
import dev.grapevine.redis.bus.Flags;
import dev.grapevine.redis.node.RedisNode;
import dev.grapevine.redis.node.RedisNodeBuilder;
import java.io.IOException;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import javax.net.ssl.SSLContext;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.exceptions.JedisException;

/**
 * Joins a Redis cluster as an observer. The bus has no graceful leave, so the other nodes would list a stopped observer
 * as failed permanently. It therefore sends {@code CLUSTER FORGET} to all nodes before stopping, and does not join
 * unless it is allowed to.
 */
final class RedisObserver implements InspectOptions.SnapshotSource, AutoCloseable {
    private static final int MAX_EVENTS = 100;
    private static final int MAX_STARTUP_POLLS = 25;
    private static final long STARTUP_POLL_MILLIS = 200;

    private final RedisInspector inspector;
    private final HostAndPort contact;
    private final Consumer<String> onWarning;
    private final ArrayDeque<ClusterEvent> events = new ArrayDeque<>(); // guarded by itself
    private final Semaphore eventSignal = new Semaphore(0);
    private final RedisNode node;
    private final Thread hook = new Thread(this::leave, "leave"); // usually stopped by Ctrl-C
    private final Map<String, String> names = new LinkedHashMap<>(); // client addresses by node id
    private boolean hasLeft;

    /**
     * Joins the cluster.
     *
     * @throws IOException if the cluster does not accept the observer, or does not permit {@code CLUSTER FORGET}
     */
    RedisObserver(RedisInspector inspector, HostAndPort contact, Address bindAddress, Consumer<String> onWarning)
            throws IOException, InterruptedException {
        this.inspector = inspector;
        this.contact = contact;
        this.onWarning = onWarning;
        List<NodeLine> nodes = inspector.querySeed(contact);
        NodeLine seed = nodes.stream()
                .filter(member -> member.flags().contains("myself"))
                .findFirst()
                .orElseThrow();
        names.putAll(RedisInspector.names(contact, nodes));
        for (NodeLine member : nodes) {
            if (!member.status().equals("alive")) continue;
            String name = names.get(member.id());
            String error = inspector.forget(HostAndPort.from(name), "0".repeat(40)); // a dry run with an unknown id
            if (!error.isEmpty())
                throw new IOException(name + " does not allow removing the observer afterwards (" + error
                        + "); not joining. Grant this user CLUSTER FORGET");
        }
        // IPv6 nodes cannot reach an IPv4-only socket.
        Address bind = bindAddress.isWildcard() && contact.getHost().startsWith("[")
                ? new Address(0, 0, bindAddress.port(), true)
                : bindAddress;
        RedisNodeBuilder builder = RedisNode.builder()
                .bind(bind)
                .nodeTimeout(inspector.nodeTimeout(contact))
                .listener(this::onEvent);
        try {
            if (inspector.isBusEncrypted(contact)) builder.tls(SSLContext.getDefault());
        } catch (NoSuchAlgorithmException e) {
            throw new IOException("cannot load the default TLS context", e);
        }
        node = builder.start();
        Runtime.getRuntime().addShutdownHook(hook); // before any node learns of the observer
        try {
            node.meet(List.of(contact + "@" + seed.busPort()));
        } catch (IOException e) {
            close();
            throw e;
        }
        // Slot ownership arrives from each node separately, so wait until the first snapshot is complete.
        for (int i = 0;
                i < MAX_STARTUP_POLLS
                        && (node.members().size() <= nodes.size()
                                || !node.warnings().isEmpty());
                i++) Thread.sleep(STARTUP_POLL_MILLIS);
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

    /** Returns the observer's client address. */
    HostAndPort clientPort() {
        return new HostAndPort("127.0.0.1", node.port());
    }

    @Override
    public void await(Duration interval) throws InterruptedException {
        if (eventSignal.tryAcquire(interval.toMillis(), TimeUnit.MILLISECONDS)) eventSignal.drainPermits();
    }

    @Override
    public InspectionSnapshot snapshot() {
        List<RedisMember> members = node.members();
        List<MemberInfo> infos = new ArrayList<>();
        Map<String, Map<String, String>> suspicions = new TreeMap<>();
        String self = members.getFirst().name();
        for (RedisMember member : members) {
            if (member.status().equals("alive")) suspicions.put(member.name(), new TreeMap<>());
            infos.add(new MemberInfo(
                    member.name(),
                    member.name(),
                    member.status(),
                    tags(member, member.name().equals(self))));
        }
        for (RedisMember member : members) {
            member.failureReports()
                    .forEach((reporter, status) -> suspicions.computeIfPresent(reporter, (name, reports) -> {
                        reports.put(member.name(), status);
                        return reports;
                    }));
            if (!member.status().equals("alive"))
                suspicions.computeIfAbsent(self, key -> new TreeMap<>()).put(member.name(), member.status());
        }
        infos.sort(Comparator.comparing(MemberInfo::name));
        List<MemberView> views = new ArrayList<>();
        suspicions.forEach((name, reports) -> views.add(MemberView.of(name, reports)));
        synchronized (events) {
            return new InspectionSnapshot(
                    "Redis", contact.toString(), ClusterHealth.unknown("TODO"), infos, views, node.warnings(), List.copyOf(events));
        }
    }

    private static Map<String, String> tags(RedisMember member, boolean isSelf) {
        Map<String, String> tags = new LinkedHashMap<>();
        tags.put(
                "role",
                isSelf
                        ? "this observer"
                        : (member.flags() & Flags.REPLICA) == 0
                                ? "master"
                                : "replica of " + (member.master().isEmpty() ? "unknown" : member.master()));
        if (!member.slots().isEmpty()) tags.put("slots", member.slots().replace(' ', ','));
        tags.put("epoch", String.valueOf(member.configEpoch()));
        tags.put("id", member.id());
        return tags;
    }

    /**
     * Removes the observer from all nodes before stopping it, so that none of them sees it fail. Each connection sends
     * the password, and anyone can make the observer meet other hosts, so only nodes that the cluster lists are
     * contacted.
     */
    private synchronized void leave() {
        if (hasLeft) return;
        hasLeft = true;
        for (String name : List.copyOf(names.values()))
            try {
                // Refresh the list: nodes may have joined or changed their address.
                HostAndPort address = HostAndPort.from(name);
                names.putAll(RedisInspector.names(address, inspector.query(address)));
                break;
            } catch (JedisException | IllegalArgumentException | IndexOutOfBoundsException e) {
                // try the next node
            }
        for (RedisMember member : node.members())
            if (!member.id().equals(node.id()) && !names.containsKey(member.id()))
                warnNotForgotten(member.name(), "the cluster does not list it, so it was not contacted");
        names.remove(node.id());
        names.entrySet().removeIf(entry -> entry.getKey().equals(entry.getValue())); // no known address
        Set<String> done = forget(names.values());
        node.close();
        forget(done); // again: gossip from slower nodes may have re-added the observer
    }

    /** Sends {@code CLUSTER FORGET} to the nodes and returns those where it succeeded. */
    private Set<String> forget(Collection<String> nodes) {
        Set<String> done = ConcurrentHashMap.newKeySet();
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            for (String name : nodes)
                threads.execute(() -> {
                    String error = inspector.forget(HostAndPort.from(name), node.id());
                    if (error.isEmpty()) done.add(name);
                    else warnNotForgotten(name, error);
                });
        }
        return done;
    }

    private void warnNotForgotten(String name, String reason) {
        onWarning.accept(name + " may still list the observer (" + reason + "): send it CLUSTER FORGET " + node.id());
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
