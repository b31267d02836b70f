package dev.grapevine.cli.inspect;

import dev.grapevine.agent.http.ClusterEvent;
import dev.grapevine.agent.http.MemberView;
import dev.grapevine.cassandra.CassandraEvent;
import dev.grapevine.cassandra.ClusterSnapshot;
import dev.grapevine.cassandra.ConnectFailure;
import dev.grapevine.cassandra.Endpoint;
import dev.grapevine.cassandra.Evidence;
import dev.grapevine.cassandra.Liveness;
import dev.grapevine.cassandra.TokenRing;
import dev.grapevine.cassandra.node.CassandraObserver;
import dev.grapevine.cli.inspect.InspectionSnapshot.MemberInfo;
import dev.grapevine.core.Address;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/** Inspects a Cassandra cluster by reading its gossip. */
final class CassandraInspector implements InspectOptions.SnapshotSource, AutoCloseable {
    private static final long TIMEOUT_NANOS = 20_000_000_000L;
    private static final int MAX_EVENTS = 50;
    private static final long MAX_SKEW_MILLIS = 500;
    private static final double UNUSUAL_PHI = 3;
    /** Application states that change constantly and say nothing about the cluster's health. */
    private static final Set<String> VOLATILE_STATES =
            Set.of("LOAD", "SEVERITY", "DISK_USAGE", "INDEX_STATUS", "SSTABLE_VERSIONS");

    private final Address contact;
    private final ArrayDeque<ClusterEvent> events = new ArrayDeque<>(); // guarded by itself
    private final Semaphore eventSignal = new Semaphore(0);
    private final CassandraObserver observer;
    private volatile long firstSnapshotMillis = Long.MAX_VALUE; // earlier events are initial state, not changes

    /** Opens an observer. */
    @FunctionalInterface
    interface ObserverFactory {
        CassandraObserver open(java.util.function.Consumer<CassandraEvent> listener) throws IOException;
    }

    CassandraInspector(Address contact, ObserverFactory factory) throws IOException {
        this.contact = contact;
        this.observer = factory.open(this::onEvent);
    }

    @Override
    public InspectionSnapshot snapshot() throws IOException, InterruptedException {
        long start = System.nanoTime();
        ClusterSnapshot cluster = observer.snapshot();
        while (true) {
            if (cluster.endpoints().isEmpty())
                for (ClusterSnapshot.View view : cluster.views()) {
                    ConnectFailure failure = view.failure();
                    if (failure != null) throw new IOException(diagnosis(failure));
                }
            if (cluster.complete()
                    || firstSnapshotMillis != Long.MAX_VALUE
                    || System.nanoTime() - start > TIMEOUT_NANOS) break;
            Thread.sleep(20);
            cluster = observer.snapshot();
        }
        if (cluster.endpoints().isEmpty()) throw new IOException(contact + " does not respond");
        firstSnapshotMillis = Math.min(firstSnapshotMillis, System.currentTimeMillis());
        synchronized (events) {
            return toSnapshot(contact.toString(), cluster, List.copyOf(events));
        }
    }

    private String diagnosis(ConnectFailure failure) {
        if (!observer.lastTlsError().isEmpty()) return contact + ": TLS handshake failed: " + observer.lastTlsError();
        String message = contact + ": " + failure.message();
        return switch (failure) {
            case NO_ECHO ->
                message + ". The observer's address is " + observer.address()
                        + "; change it with --bind or --advertise";
            case HANDSHAKE_FAILED, TLS_REQUIRED -> message + ". See --tls";
            case CLUSTER_MISMATCH -> message + ". See --cluster and --partitioner";
            default -> message;
        };
    }

    @Override
    public void await(Duration interval) throws InterruptedException {
        if (eventSignal.tryAcquire(interval.toNanos(), TimeUnit.NANOSECONDS)) eventSignal.drainPermits();
    }

    @Override
    public void close() {
        observer.close();
    }

    private void onEvent(CassandraEvent event) {
        if (event.evidence().epochMillis() < firstSnapshotMillis) return;
        if (event instanceof CassandraEvent.Changed changed && VOLATILE_STATES.contains(changed.name())) return;
        synchronized (events) {
            if (events.size() == MAX_EVENTS) events.remove();
            events.add(toEvent(event));
        }
        eventSignal.release();
    }

    private static ClusterEvent toEvent(CassandraEvent event) {
        String kind;
        String message;
        switch (event) {
            case CassandraEvent.Discovered seen -> {
                kind = "joined";
                message = "the cluster has a new node";
            }
            case CassandraEvent.Up up -> {
                kind = "alive";
                message = "it is up";
            }
            case CassandraEvent.Down down -> {
                kind = "failed";
                message = "it is down";
            }
            case CassandraEvent.Restarted restarted -> {
                kind = "restarted";
                message = "it restarted";
            }
            case CassandraEvent.Changed(
                    Address endpoint,
                    String name,
                    String before,
                    String after,
                    Evidence ignored) -> {
                kind = "updated";
                message = name + (before.isEmpty() ? " is " : " was " + before + ", now ") + after;
            }
            case CassandraEvent.Removed forgotten -> {
                kind = "removed";
                message = "the cluster has removed it";
            }
            case CassandraEvent.Reappeared returned -> {
                kind = "returned";
                message = "it was removed, but reappeared in gossip without a restart";
            }
        }
        Evidence evidence = event.evidence();
        return new ClusterEvent(
                Instant.ofEpochMilli(evidence.epochMillis()).toString(),
                kind,
                event.endpoint().toString(),
                message,
                List.of(evidence.reason()));
    }

    static InspectionSnapshot toSnapshot(String source, ClusterSnapshot cluster, List<ClusterEvent> events) {
        List<MemberInfo> members = new ArrayList<>();
        for (Endpoint entry : cluster.endpoints())
            members.add(
                    new MemberInfo(entry.address().toString(), entry.address().toString(), status(entry), tags(entry)));
        List<MemberView> views = new ArrayList<>();
        for (ClusterSnapshot.View entry : cluster.views()) {
            ConnectFailure failure = entry.failure();
            String node = entry.node().toString();
            views.add(
                    failure == null
                            ? MemberView.inferred(node, suspicions(entry, cluster.endpoints()))
                            : MemberView.unreachable(node, failure.message()));
        }
        return new InspectionSnapshot(
                "Cassandra", source, ClusterHealth.unknown("TODO"), members, views, warnings(cluster), events);
    }

    private static String status(Endpoint endpoint) {
        if (endpoint.hasLeft()) return "left";
        return switch (endpoint.liveness()) {
            case UP -> "alive";
            case DOWN -> "failed";
            case UNKNOWN -> "unknown";
        };
    }

    private static Map<String, String> tags(Endpoint endpoint) {
        Map<String, String> tags = new LinkedHashMap<>();
        tags.put("status", endpoint.status());
        tags.put("dc", endpoint.dataCenter());
        tags.put("rack", endpoint.rack());
        tags.put("release", endpoint.release());
        tags.put("tokens", String.valueOf(endpoint.tokens().size()));
        tags.put("load", endpoint.loadBytes() < 0 ? "" : String.valueOf((long) endpoint.loadBytes()));
        tags.put("schema", endpoint.schema());
        tags.put("id", endpoint.hostId());
        return tags;
    }

    private static Map<String, String> suspicions(ClusterSnapshot.View view, List<Endpoint> endpoints) {
        Map<String, String> suspicions = new TreeMap<>();
        for (Endpoint endpoint : endpoints) {
            String reported = view.statuses().getOrDefault(endpoint.address(), endpoint.status());
            String name = endpoint.address().toString();
            if (view.missing().contains(endpoint.address())) suspicions.put(name, "unknown");
            else if (endpoint.hasLeft()) suspicions.put(name, "left");
            else if (reported.equals("shutdown") || view.down().contains(endpoint.address()))
                suspicions.put(name, "failed");
        }
        return suspicions;
    }

    /** Returns warnings for an operator. */
    private static List<String> warnings(ClusterSnapshot cluster) {
        List<String> warnings = new ArrayList<>();
        List<Endpoint> up = cluster.endpoints().stream()
                .filter(endpoint -> endpoint.isInRing() && endpoint.liveness() == Liveness.UP)
                .toList();
        warnIfDifferent(warnings, up, Endpoint::schema, "The nodes have different schemas");
        warnIfDifferent(warnings, up, Endpoint::release, "The nodes have different releases");
        for (Endpoint endpoint : cluster.endpoints())
            if (endpoint.liveness() == Liveness.UP && endpoint.phi() >= UNUSUAL_PHI)
                warnings.add(String.format(
                        Locale.ROOT,
                        "The heartbeat of %s has not advanced for an unusually long time: phi is %.1f, and at 8 the node counts"
                                + " as down.",
                        endpoint.address(),
                        endpoint.phi()));
        Map<String, Integer> collisions = new TreeMap<>();
        // Only nodes that are up: a node that is down may have been replaced by the other one.
        for (Set<Address> endpoint : new TokenRing(up).tokenCollisions().values())
            collisions.merge(names(endpoint), 1, Integer::sum);
        collisions.forEach((nodes, count) -> warnings.add(nodes + " claim the same tokens: " + count + "."));
        for (ClusterSnapshot.View view : cluster.views())
            view.statuses()
                    .forEach((node, status) ->
                            warnings.add(view.node() + " has a different status for " + node + ": " + status + "."));
        warnOnClockSkew(warnings, cluster.views());
        return warnings;
    }

    private static void warnIfDifferent(
            List<String> warnings, List<Endpoint> nodes, Function<Endpoint, String> value, String message) {
        Map<String, List<Address>> nodesByValue = new TreeMap<>();
        for (Endpoint endpoint : nodes)
            nodesByValue
                    .computeIfAbsent(value.apply(endpoint), key -> new ArrayList<>())
                    .add(endpoint.address());
        if (nodesByValue.size() < 2) return;
        List<String> parts = new ArrayList<>();
        nodesByValue.forEach((shared, addresses) -> parts.add(shared + " on " + names(addresses)));
        warnings.add(message + ": " + String.join("; ", parts) + ".");
    }

    private static void warnOnClockSkew(List<String> warnings, List<ClusterSnapshot.View> views) {
        List<ClusterSnapshot.View> responding = views.stream()
                .filter(view -> view.failure() == null)
                .sorted(java.util.Comparator.comparingLong(ClusterSnapshot.View::clockSkewMillis))
                .toList();
        if (responding.size() < 2) return;
        long median = responding.get(responding.size() / 2).clockSkewMillis();
        for (ClusterSnapshot.View view : responding) {
            long skew = view.clockSkewMillis() - median;
            if (Math.abs(skew) > MAX_SKEW_MILLIS)
                warnings.add("The clock of " + view.node() + " is " + Math.abs(skew) + " ms "
                        + (skew > 0 ? "ahead of" : "behind") + " the others'. Of two writes, Cassandra keeps the one"
                        + " with the later time.");
        }
    }

    private static String names(Collection<Address> nodes) {
        return String.join(", ", nodes.stream().map(Address::toString).limit(10).toList())
                + (nodes.size() > 10 ? ", ..." : "");
    }
}
