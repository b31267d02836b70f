package dev.grapevine.inspect.cassandra;

import dev.grapevine.agent.http.ClusterEvent;
import dev.grapevine.cassandra.CassandraEvent;
import dev.grapevine.cassandra.ClusterSnapshot;
import dev.grapevine.cassandra.ConnectFailure;
import dev.grapevine.cassandra.Evidence;
import dev.grapevine.cassandra.node.CassandraObserver;
import dev.grapevine.core.Address;
import dev.grapevine.inspect.ClusterHealth;
import dev.grapevine.inspect.InspectionSnapshot;
import dev.grapevine.inspect.SnapshotSource;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Inspects a Cassandra cluster by reading its gossip and by making requests as a client. */
public final class CassandraInspector implements SnapshotSource, AutoCloseable {
    private static final long TIMEOUT_NANOS = 20_000_000_000L;
    private static final long SCHEMA_WAIT_NANOS = 10_000_000_000L; // as long as drivers wait
    private static final int MAX_EVENTS = 50;
    /** Application states that change constantly and say nothing about the cluster's health. */
    private static final Set<String> VOLATILE_STATES =
            Set.of("LOAD", "SEVERITY", "DISK_USAGE", "INDEX_STATUS", "SSTABLE_VERSIONS");

    private final Address contact;
    private final CassandraCql cql;
    private final @Nullable CassandraJmx jmx;
    private final ArrayDeque<ClusterEvent> events = new ArrayDeque<>(); // guarded by itself
    private final Semaphore eventSignal = new Semaphore(0);
    private final CassandraObserver observer;
    private boolean schemasDisagree;
    private volatile long firstSnapshotMillis = Long.MAX_VALUE; // earlier events are initial state, not changes

    /** Opens an observer. */
    @FunctionalInterface
    public interface ObserverFactory {
        CassandraObserver open(java.util.function.Consumer<CassandraEvent> listener) throws IOException;
    }

    public CassandraInspector(Address contact, CassandraCql cql, @Nullable CassandraJmx jmx, ObserverFactory factory)
            throws IOException {
        this.cql = cql;
        this.jmx = jmx;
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
        cluster = awaitSchemaAgreement();
        Map<Address, CassandraProbe.Result> probes = cql.probe(cluster.endpoints());
        Map<Address, CassandraJmx.Report> reports = jmx == null ? Map.of() : jmx.read(cluster.endpoints());
        cluster = awaitSchemaAgreement(); // a node that hangs has made the other one seconds old
        synchronized (events) {
            return new CassandraRing(cluster, probes, reports).toSnapshot(contact, List.copyOf(events));
        }
    }

    /** Gives a schema change the time to spread, unless it has already failed to. */
    private ClusterSnapshot awaitSchemaAgreement() throws InterruptedException {
        for (long start = System.nanoTime(); ; Thread.sleep(100)) {
            ClusterSnapshot cluster = observer.snapshot();
            boolean disagree = new CassandraAgreement(cluster).schema().status() == ClusterHealth.Status.DEGRADED;
            if (!disagree || schemasDisagree || System.nanoTime() - start > SCHEMA_WAIT_NANOS) {
                schemasDisagree = disagree;
                return cluster;
            }
        }
    }

    private String diagnosis(ConnectFailure failure) {
        if (!observer.lastTlsError().isEmpty()) return contact + ": TLS handshake failed: " + observer.lastTlsError();
        String message = contact + ": " + failure.message();
        return switch (failure) {
            case REFUSED ->
                message
                        + (contact.port() == 7000
                                ? ". If that node is down, name another"
                                : ". Gossip uses the storage port, usually 7000; if that node is down, name another");
            case UNREACHABLE, HANDSHAKE_TIMED_OUT, NOT_GOSSIPING -> message + ". Name another node";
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
        if (jmx != null) jmx.close();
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
        return switch (event) {
            case CassandraEvent.Discovered seen -> toEvent(event, "joined", "the cluster has a new node");
            case CassandraEvent.Up up -> toEvent(event, "alive", "it is up");
            case CassandraEvent.Down down ->
                switch (down.cause()) {
                    case FAILED -> toEvent(event, "failed", "it is down");
                    case SHUT_DOWN -> toEvent(event, CassandraRing.SHUT_DOWN, "it announced that it stops");
                    case LEFT -> toEvent(event, "left", "it was decommissioned or removed");
                };
            case CassandraEvent.Restarted restarted -> toEvent(event, "restarted", "it restarted");
            case CassandraEvent.Changed(Address endpoint, String name, String before, String after, Evidence ignored) ->
                toEvent(event, "updated", name + (before.isEmpty() ? " is " : " was " + before + ", now ") + after);
            case CassandraEvent.Removed forgotten -> toEvent(event, "removed", "the cluster has removed it");
            case CassandraEvent.Reappeared returned ->
                toEvent(event, "returned", "it was removed, but reappeared in gossip without a restart");
        };
    }

    private static ClusterEvent toEvent(CassandraEvent event, String kind, String message) {
        Evidence evidence = event.evidence();
        return new ClusterEvent(
                Instant.ofEpochMilli(evidence.epochMillis()).toString(),
                kind,
                event.endpoint().toString(),
                message,
                List.of(evidence.reason()));
    }
}
