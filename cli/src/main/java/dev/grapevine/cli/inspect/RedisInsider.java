package dev.grapevine.cli.inspect;

import dev.grapevine.agent.http.ClusterEvent;
import dev.grapevine.agent.http.MemberView;
import dev.grapevine.cli.inspect.InspectionSnapshot.MemberInfo;
import dev.grapevine.cli.inspect.RedisTap.Line;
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
 * Joins a Redis cluster as an observer. The bus has no good-bye: others would list a node that ends as failed, for ever.
 * So this one makes all nodes forget it before it ends, and does not join if it may not.
 */
final class RedisInsider implements InspectOptions.SnapshotSource, AutoCloseable {
    private static final int MOST_EVENTS = 100;
    private static final int MOST_LOOKS = 25;
    private static final long SETTLING_MILLIS = 200;

    private final RedisTap clients;
    private final HostAndPort first;
    private final Consumer<String> complaints;
    private final ArrayDeque<ClusterEvent> events = new ArrayDeque<>(); // guarded by itself
    private final Semaphore news = new Semaphore(0);
    private final RedisNode node;
    private final Thread hook = new Thread(this::leave, "leave"); // Ctrl-C is the usual end
    private final Map<String, String> names = new LinkedHashMap<>(); // of the nodes, by id, as clients reach them
    private boolean isGone;

    /** @throws IOException if the cluster does not accept the observer, or could not be made to forget it */
    RedisInsider(RedisTap clients, HostAndPort first, Address own, Consumer<String> complaints)
            throws IOException, InterruptedException {
        this.clients = clients;
        this.first = first;
        this.complaints = complaints;
        List<Line> nodes = clients.askFirst(first);
        Line seed = nodes.stream()
                .filter(each -> each.flags().contains("myself"))
                .findFirst()
                .orElseThrow();
        names.putAll(RedisTap.names(first, nodes));
        for (Line each : nodes) {
            if (!each.status().equals("alive")) continue;
            String name = names.get(each.id());
            String refusal = clients.forget(HostAndPort.from(name), "0".repeat(40)); // nobody has this id
            if (!refusal.isEmpty())
                throw new IOException(name + " would not forget this program afterwards (" + refusal
                        + "), so it does not join: allow this user CLUSTER FORGET");
        }
        // Nodes with IPv6 cannot reach a socket for IPv4 alone.
        Address bind = own.isWildcard() && first.getHost().startsWith("[") ? new Address(0, 0, own.port(), true) : own;
        RedisNodeBuilder builder = RedisNode.builder()
                .bind(bind)
                .nodeTimeout(clients.timeout(first))
                .listener(this::onEvent);
        try {
            if (clients.isBusEncrypted(first)) builder.tls(SSLContext.getDefault());
        } catch (NoSuchAlgorithmException unusable) {
            throw new IOException("the keys of Java cannot be used", unusable);
        }
        node = builder.start();
        Runtime.getRuntime().addShutdownHook(hook); // before any node knows this one
        try {
            node.meet(List.of(first + "@" + seed.busPort()));
        } catch (IOException refused) {
            close();
            throw refused;
        }
        // It learns from each node who owns what, so the first picture needs a moment.
        for (int i = 0;
                i < MOST_LOOKS
                        && (node.members().size() <= nodes.size()
                                || !node.warnings().isEmpty());
                i++) Thread.sleep(SETTLING_MILLIS);
    }

    private void onEvent(RedisEvent event) {
        if (!(event instanceof RedisEvent.ClusterEvent happened)) return;
        synchronized (events) {
            events.add(new ClusterEvent(
                    Instant.ofEpochMilli(happened.epochMillis()).toString(),
                    happened.kind().label(),
                    happened.node(),
                    happened.message(),
                    happened.evidence()));
            if (events.size() > MOST_EVENTS) events.remove();
        }
        news.release();
    }

    /** Where clients learn who owns their keys. */
    HostAndPort clientPort() {
        return new HostAndPort("127.0.0.1", node.port());
    }

    @Override
    public void await(Duration pause) throws InterruptedException {
        if (news.tryAcquire(pause.toMillis(), TimeUnit.MILLISECONDS)) news.drainPermits();
    }

    @Override
    public InspectionSnapshot snapshot() {
        List<RedisMember> members = node.members();
        List<MemberInfo> seen = new ArrayList<>();
        Map<String, Map<String, String>> doubts = new TreeMap<>();
        String self = members.getFirst().name();
        for (RedisMember each : members) {
            if (each.status().equals("alive")) doubts.put(each.name(), new TreeMap<>());
            seen.add(new MemberInfo(
                    each.name(),
                    each.name(),
                    each.status(),
                    tags(each, each.name().equals(self))));
        }
        for (RedisMember each : members) {
            each.failureReports()
                    .forEach((by, status) -> doubts.computeIfPresent(by, (name, all) -> {
                        all.put(each.name(), status);
                        return all;
                    }));
            if (!each.status().equals("alive"))
                doubts.computeIfAbsent(self, none -> new TreeMap<>()).put(each.name(), each.status());
        }
        seen.sort(Comparator.comparing(MemberInfo::name));
        List<MemberView> views = new ArrayList<>();
        doubts.forEach((name, all) -> views.add(MemberView.of(name, all)));
        synchronized (events) {
            return new InspectionSnapshot("Redis", first.toString(), seen, views, node.warnings(), List.copyOf(events));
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
                                : "replica of " + (member.master().isEmpty() ? "nobody" : member.master()));
        if (!member.slots().isEmpty()) tags.put("slots", member.slots().replace(' ', ','));
        tags.put("epoch", String.valueOf(member.configEpoch()));
        tags.put("id", member.id());
        return tags;
    }

    /**
     * Makes all nodes forget this one, and only then stops, so that nobody ever sees it silent. Each connection carries the
     * password. So it goes only to nodes that the cluster lists, since anybody can make the observer meet others.
     */
    private synchronized void leave() {
        if (isGone) return;
        isGone = true;
        for (String each : List.copyOf(names.values()))
            try {
                // Nodes may know this one although it does not know them yet, or have another address by now.
                HostAndPort asked = HostAndPort.from(each);
                names.putAll(RedisTap.names(asked, clients.ask(asked)));
                break;
            } catch (JedisException | IllegalArgumentException | IndexOutOfBoundsException gone) {
                // the next one may answer
            }
        for (RedisMember each : node.members())
            if (!each.id().equals(node.id()) && !names.containsKey(each.id()))
                complain(each.name(), "the cluster does not list it, so it was not asked");
        names.remove(node.id());
        names.entrySet().removeIf(each -> each.getKey().equals(each.getValue())); // nobody can reach these
        Set<String> done = forget(names.values());
        node.close();
        forget(done); // some may have learned of this node again, from others that had not forgotten it yet
    }

    /** Makes nodes forget this one. Returns those that have done so. */
    private Set<String> forget(Collection<String> nodes) {
        Set<String> done = ConcurrentHashMap.newKeySet();
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            for (String each : nodes)
                threads.execute(() -> {
                    String refusal = clients.forget(HostAndPort.from(each), node.id());
                    if (refusal.isEmpty()) done.add(each);
                    else complain(each, refusal);
                });
        }
        return done;
    }

    private void complain(String name, String reason) {
        complaints.accept(
                name + " has not forgotten this program (" + reason + "): give it CLUSTER FORGET " + node.id());
    }

    @Override
    public void close() {
        leave();
        try {
            Runtime.getRuntime().removeShutdownHook(hook);
        } catch (IllegalStateException ending) {
            // The hook itself is why this ends.
        }
    }
}
