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

/** Looks into a Cassandra cluster through the gossip of its nodes. */
final class CassandraTap implements InspectOptions.SnapshotSource, AutoCloseable {
    private static final long PATIENCE_NANOS = 20_000_000_000L;
    private static final int MOST_EVENTS = 50;
    private static final long MOST_SKEW_MILLIS = 500;
    private static final double UNUSUAL_PHI = 3;
    /** Values that change all the time and say nothing of the cluster's health. */
    private static final Set<String> NOISE =
            Set.of("LOAD", "SEVERITY", "DISK_USAGE", "INDEX_STATUS", "SSTABLE_VERSIONS");

    private final Address contact;
    private final ArrayDeque<ClusterEvent> events = new ArrayDeque<>(); // guarded by itself
    private final Semaphore news = new Semaphore(0);
    private final CassandraObserver observer;
    private volatile long firstLookMillis = Long.MAX_VALUE; // what happened before is no news

    /** Opens an observer. */
    @FunctionalInterface
    interface Opening {
        CassandraObserver open(java.util.function.Consumer<CassandraEvent> listener) throws IOException;
    }

    CassandraTap(Address contact, Opening opening) throws IOException {
        this.contact = contact;
        this.observer = opening.open(this::onEvent);
    }

    @Override
    public InspectionSnapshot snapshot() throws IOException, InterruptedException {
        long began = System.nanoTime();
        ClusterSnapshot picture = observer.snapshot();
        while (true) {
            if (picture.endpoints().isEmpty())
                for (ClusterSnapshot.View each : picture.views()) {
                    ConnectFailure trouble = each.failure();
                    if (trouble != null) throw new IOException(diagnosis(trouble));
                }
            if (picture.complete() || firstLookMillis != Long.MAX_VALUE || System.nanoTime() - began > PATIENCE_NANOS)
                break;
            Thread.sleep(20);
            picture = observer.snapshot();
        }
        if (picture.endpoints().isEmpty()) throw new IOException(contact + " does not answer");
        firstLookMillis = Math.min(firstLookMillis, System.currentTimeMillis());
        synchronized (events) {
            return view(contact.toString(), picture, List.copyOf(events));
        }
    }

    private String diagnosis(ConnectFailure trouble) {
        if (!observer.lastTlsError().isEmpty()) return contact + ": TLS fails: " + observer.lastTlsError();
        String why = contact + ": " + trouble.message();
        return switch (trouble) {
            case NO_ECHO ->
                why + ". The observer's address is " + observer.address() + "; --bind and --advertise name another";
            case HANDSHAKE_FAILED, TLS_REQUIRED -> why + ". See --tls";
            case CLUSTER_MISMATCH -> why + ". See --cluster and --partitioner";
            default -> why;
        };
    }

    @Override
    public void await(Duration pause) throws InterruptedException {
        if (news.tryAcquire(pause.toNanos(), TimeUnit.NANOSECONDS)) news.drainPermits();
    }

    @Override
    public void close() {
        observer.close();
    }

    private void onEvent(CassandraEvent event) {
        if (event.evidence().epochMillis() < firstLookMillis) return;
        if (event instanceof CassandraEvent.Changed changed && NOISE.contains(changed.name())) return;
        synchronized (events) {
            if (events.size() == MOST_EVENTS) events.remove();
            events.add(happened(event));
        }
        news.release();
    }

    private static ClusterEvent happened(CassandraEvent event) {
        String kind;
        String sentence;
        switch (event) {
            case CassandraEvent.Discovered seen -> {
                kind = "joined";
                sentence = "the cluster has a new node";
            }
            case CassandraEvent.Up up -> {
                kind = "alive";
                sentence = "it is up";
            }
            case CassandraEvent.Down down -> {
                kind = "failed";
                sentence = "it is down";
            }
            case CassandraEvent.Restarted restarted -> {
                kind = "restarted";
                sentence = "it was started anew";
            }
            case CassandraEvent.Changed(Address endpoint, String name, String before, String after, Evidence how) -> {
                kind = "updated";
                sentence = name + (before.isEmpty() ? " is " : " was " + before + ", now ") + after;
            }
            case CassandraEvent.Removed forgotten -> {
                kind = "forgotten";
                sentence = "the cluster has forgotten it";
            }
            case CassandraEvent.Reappeared returned -> {
                kind = "returned";
                sentence = "the cluster had forgotten it, and it is back though nobody has started it";
            }
        }
        Evidence evidence = event.evidence();
        return new ClusterEvent(
                Instant.ofEpochMilli(evidence.epochMillis()).toString(),
                kind,
                event.endpoint().toString(),
                sentence,
                List.of(evidence.reason()));
    }

    static InspectionSnapshot view(String asked, ClusterSnapshot picture, List<ClusterEvent> events) {
        List<MemberInfo> members = new ArrayList<>();
        for (Endpoint each : picture.endpoints())
            members.add(new MemberInfo(each.address().toString(), each.address().toString(), status(each), tags(each)));
        List<MemberView> views = new ArrayList<>();
        for (ClusterSnapshot.View each : picture.views()) {
            ConnectFailure trouble = each.failure();
            String node = each.node().toString();
            views.add(
                    trouble == null
                            ? MemberView.of(node, doubts(each, picture.endpoints()))
                            : MemberView.unreachable(node, trouble.message()));
        }
        return new InspectionSnapshot("Cassandra", asked, members, views, remarks(picture), events);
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

    private static Map<String, String> doubts(ClusterSnapshot.View view, List<Endpoint> endpoints) {
        Map<String, String> doubts = new TreeMap<>();
        for (Endpoint each : endpoints) {
            String theirs = view.statuses().getOrDefault(each.address(), each.status());
            String name = each.address().toString();
            if (view.missing().contains(each.address())) doubts.put(name, "unknown");
            else if (each.hasLeft()) doubts.put(name, "left");
            else if (theirs.equals("shutdown") || view.down().contains(each.address())) doubts.put(name, "failed");
        }
        return doubts;
    }

    /** What an operator should look at. */
    private static List<String> remarks(ClusterSnapshot picture) {
        List<String> remarks = new ArrayList<>();
        List<Endpoint> up = picture.endpoints().stream()
                .filter(each -> each.isInRing() && each.liveness() == Liveness.UP)
                .toList();
        differ(remarks, up, Endpoint::schema, "The nodes have different schemas");
        differ(remarks, up, Endpoint::release, "The nodes have different releases");
        for (Endpoint each : picture.endpoints())
            if (each.liveness() == Liveness.UP && each.phi() >= UNUSUAL_PHI)
                remarks.add(String.format(
                        Locale.ROOT,
                        "The heartbeat of %s has stood still for unusually long: phi is %.1f, and at 8 the node counts"
                                + " as down.",
                        each.address(),
                        each.phi()));
        Map<String, Integer> disputes = new TreeMap<>();
        // A node that is down may have been replaced by the other one.
        for (Set<Address> each : new TokenRing(up).tokenCollisions().values())
            disputes.merge(names(each), 1, Integer::sum);
        disputes.forEach((nodes, count) -> remarks.add(nodes + " claim the same tokens: " + count + "."));
        for (ClusterSnapshot.View view : picture.views())
            view.statuses()
                    .forEach((node, status) ->
                            remarks.add(view.node() + " has another status for " + node + ": " + status + "."));
        clocks(remarks, picture.views());
        return remarks;
    }

    private static void differ(
            List<String> remarks, List<Endpoint> nodes, Function<Endpoint, String> value, String sentence) {
        Map<String, List<Address>> by = new TreeMap<>();
        for (Endpoint each : nodes)
            by.computeIfAbsent(value.apply(each), none -> new ArrayList<>()).add(each.address());
        if (by.size() < 2) return;
        List<String> parts = new ArrayList<>();
        by.forEach((each, who) -> parts.add(each + " on " + names(who)));
        remarks.add(sentence + ": " + String.join("; ", parts) + ".");
    }

    private static void clocks(List<String> remarks, List<ClusterSnapshot.View> views) {
        List<ClusterSnapshot.View> answers = views.stream()
                .filter(each -> each.failure() == null)
                .sorted(java.util.Comparator.comparingLong(ClusterSnapshot.View::clockSkewMillis))
                .toList();
        if (answers.size() < 2) return;
        long middle = answers.get(answers.size() / 2).clockSkewMillis();
        for (ClusterSnapshot.View each : answers) {
            long ahead = each.clockSkewMillis() - middle;
            if (Math.abs(ahead) > MOST_SKEW_MILLIS)
                remarks.add("The clock of " + each.node() + " is " + Math.abs(ahead) + " ms "
                        + (ahead > 0 ? "ahead of" : "behind") + " the others'. Of two writes, Cassandra keeps the one"
                        + " with the later time.");
        }
    }

    private static String names(Collection<Address> nodes) {
        return String.join(", ", nodes.stream().map(Address::toString).limit(10).toList())
                + (nodes.size() > 10 ? ", ..." : "");
    }
}
