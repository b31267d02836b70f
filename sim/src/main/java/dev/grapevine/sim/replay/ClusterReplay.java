package dev.grapevine.sim.replay;

import dev.grapevine.core.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent.Kind;
import dev.grapevine.membership.MembershipEvent.MemberChanged;
import dev.grapevine.membership.Status;
import dev.grapevine.recording.KeyFinder;
import dev.grapevine.recording.RecordingException;
import dev.grapevine.rumor.Rumor;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Replays all recordings of one cluster, and puts them on one time line: see {@link ClockAlignment}. The cluster's time
 * starts with its first node.
 */
public final class ClusterReplay {
    /**
     * A recorded node.
     *
     * @param state how its replay ended; {@link Replay.State#SAME} if there was no difference
     * @param problem the difference or obstacle, in words; empty if there is none
     * @param startNanos in the cluster's time
     * @param endNanos in the cluster's time: its last input, or the end of the cluster if it ran until then
     * @param uncertaintyNanos the largest error of its times against the first node's; {@link Long#MAX_VALUE} if only
     *     the wall clock is known, since no datagram went both ways
     */
    public record Node(
            String name,
            Path folder,
            Address address,
            Replay.State state,
            String problem,
            long startNanos,
            long endNanos,
            boolean closedCleanly,
            long uncertaintyNanos) {}

    /**
     * A change of a node's view of a member.
     *
     * @param observer number of the node
     * @param status null once it has forgotten the member
     */
    public record Change(
            int observer, String member, @Nullable Status status, long atNanos, String reason) {}

    /**
     * The delivery of a rumor to a node.
     *
     * @param from the node that sent it; null where it began, or if the sender was not recorded
     */
    public record Delivery(int node, @Nullable Integer from, long atNanos, int hops) {}

    /** A rumor with all its deliveries. */
    public record RumorTrace(String key, String origin, int payloadBytes, List<Delivery> deliveries) {}

    /** The nodes of one program are closed one after another, and each may have had no input for a while. */
    private static final long CLOSING_NANOS = 250_000_000;

    private final List<NodeLog> logs;
    private final long endNanos;
    private final ClockAlignment alignment;
    private final List<Node> nodes = new ArrayList<>();

    private ClusterReplay(List<NodeLog> logs) {
        this.logs = logs;
        this.alignment = new ClockAlignment(logs);
        endNanos = IntStream.range(0, logs.size())
                .mapToLong(this::lastInputNanos)
                .max()
                .orElseThrow();
        List<Change> changes = changes();
        for (int i = 0; i < logs.size(); i++) {
            NodeLog log = logs.get(i);
            long last = lastInputNanos(i);
            // Others may detect a crash in less time than a program takes to close its nodes.
            boolean stopped = last < endNanos - CLOSING_NANOS
                    || changes.stream()
                            .anyMatch(change -> change.status() == Status.FAILED
                                    && change.atNanos() > last
                                    && change.member().equals(log.name()));
            nodes.add(new Node(
                    log.name(),
                    log.folder,
                    log.settings.address(),
                    log.state,
                    log.problem,
                    at(i, 0),
                    stopped ? last : endNanos,
                    log.ended,
                    alignment.uncertaintyNanos[i]));
        }
    }

    /**
     * Replays all recordings below a directory.
     *
     * @throws RecordingException if one is damaged, there is none, or they are of several clusters
     */
    public static ClusterReplay of(Path directory, KeyFinder keys) throws IOException {
        List<Path> folders = Recording.find(directory);
        if (folders.isEmpty()) throw new RecordingException(directory + " holds no recording");
        List<NodeLog> logs = new ArrayList<>();
        for (Path folder : folders) {
            NodeLog log = new NodeLog(folder, keys);
            if (!logs.isEmpty()
                    && !log.settings.cluster().equals(logs.getFirst().settings.cluster()))
                throw new RecordingException(
                        folder + " is of cluster " + log.settings.cluster() + ", " + logs.getFirst().folder + " of "
                                + logs.getFirst().settings.cluster() + ": replay one at a time");
            logs.add(log);
        }
        logs.sort(Comparator.comparing(NodeLog::name, ClusterReplay::compareNames)
                .thenComparingLong(log -> log.startEpochMillis));
        return new ClusterReplay(logs);
    }

    /** {@code node-2} before {@code node-10}. */
    private static int compareNames(String a, String b) {
        int digitsA = trailingDigits(a);
        int digitsB = trailingDigits(b);
        int order = a.substring(0, a.length() - digitsA).compareTo(b.substring(0, b.length() - digitsB));
        if (order == 0) order = Integer.compare(digitsA, digitsB);
        return order == 0 ? a.compareTo(b) : order;
    }

    private static int trailingDigits(String text) {
        int count = 0;
        while (count < text.length() && Character.isDigit(text.charAt(text.length() - 1 - count))) count++;
        return count;
    }

    private long lastInputNanos(int node) {
        return at(node, logs.get(node).endNanos);
    }

    private long at(int node, long ownNanos) {
        return ownNanos + alignment.offsetNanos[node];
    }

    /** The cluster's name. */
    public String cluster() {
        return logs.getFirst().settings.cluster();
    }

    /** The recorded nodes, in the order of their names. A node that restarted appears once for each start. */
    public List<Node> nodes() {
        return nodes;
    }

    /** When the last recording ends, in the cluster's time. */
    public long endNanos() {
        return endNanos;
    }

    /** Datagrams sent by all nodes. */
    public long sent() {
        long sent = 0;
        for (NodeLog log : logs) sent += log.sent.size();
        return sent;
    }

    /** How many of them were also found at their receiver. */
    public long matched() {
        return alignment.matches.size();
    }

    /**
     * The shortest travel time of a matched datagram by the common time, nanoseconds. It is below zero by more than the
     * uncertainty only if clocks ran at different speeds.
     */
    public long minLatencyNanos() {
        long least = Long.MAX_VALUE;
        for (ClockAlignment.Match match : alignment.matches)
            least = Math.min(least, at(match.to(), match.receivedNanos()) - at(match.from(), match.sentNanos()));
        return alignment.matches.isEmpty() ? 0 : least;
    }

    /** The day of this cluster, for the simulator. */
    public RecordedScenario recordedScenario() {
        return new RecordedScenario(this, logs.getFirst().settings);
    }

    /** The travel times of datagrams that waited for no paused node, by the common time, nanoseconds, ascending. */
    long[] travelNanos() {
        return alignment.matches.stream()
                .mapToLong(match -> {
                    long sent = at(match.from(), match.sentNanos());
                    long received = at(match.to(), match.receivedNanos());
                    boolean waited = pauses(match.to()).stream()
                            .anyMatch(pause -> pause[0] <= received && pause[0] + pause[1] >= sent);
                    return waited ? -1 : Math.max(0, received - sent);
                })
                .filter(nanos -> nanos >= 0)
                .sorted()
                .toArray();
    }

    /** The share of datagrams between running, recorded nodes that did not arrive. */
    double loss() {
        Map<Address, List<Integer>> byAddress = new HashMap<>(); // looked up, never iterated
        for (int i = 0; i < nodes.size(); i++)
            byAddress
                    .computeIfAbsent(nodes.get(i).address(), none -> new ArrayList<>())
                    .add(i);
        long due = 0;
        for (int i = 0; i < logs.size(); i++)
            for (NodeLog.Datagram datagram : logs.get(i).sent) {
                long sent = at(i, datagram.atNanos());
                if (byAddress.getOrDefault(datagram.peer(), List.of()).stream()
                        .anyMatch(to -> at(to, 0) <= sent && sent < lastInputNanos(to))) due++;
            }
        return due == 0 ? 0 : Math.max(0, 1 - (double) matched() / due);
    }

    /** Begin, in the cluster's time, and length of each pause of a node. */
    List<long[]> pauses(int node) {
        return logs.get(node).pauses.stream()
                .map(pause -> new long[] {at(node, pause[0]), pause[1]})
                .toList();
    }

    /** Whether a node was told to leave; otherwise the others had to detect its end. */
    boolean left(int node) {
        return logs.get(node).left;
    }

    /** Bytes that all nodes sent, headers included. */
    long bytesSent() {
        return logs.stream().mapToLong(log -> log.bytesSent).sum();
    }

    /** All changes of any node's view, in the order of the cluster's time. */
    public List<Change> changes() {
        List<Change> changes = new ArrayList<>();
        for (int i = 0; i < logs.size(); i++) {
            String self = logs.get(i).name();
            changes.add(new Change(i, self, Status.ALIVE, at(i, 0), "it started"));
            for (NodeLog.Published published : logs.get(i).published)
                if (published.event() instanceof MemberChanged change) {
                    boolean gone = change.kind() == Kind.REAPED;
                    changes.add(new Change(
                            i,
                            change.member().name(),
                            gone ? null : change.member().status(),
                            at(i, published.atNanos()),
                            change.evidence().reason()));
                }
        }
        changes.sort(Comparator.comparingLong(Change::atNanos));
        return changes;
    }

    /** The rumors, in the order of their first delivery, each with its path. */
    public List<RumorTrace> rumorTraces() {
        Map<Address, Integer> byAddress = new HashMap<>();
        for (int i = 0; i < nodes.size(); i++) byAddress.put(nodes.get(i).address(), i);
        Map<List<Object>, RumorTrace> routes = new LinkedHashMap<>();
        for (int i = 0; i < logs.size(); i++)
            for (NodeLog.Published published : logs.get(i).published)
                if (published.event() instanceof Rumor rumor) {
                    List<Object> value = List.of(rumor.origin(), rumor.id(), java.nio.ByteBuffer.wrap(rumor.payload()));
                    Integer from = rumor.hops() == 0 ? null : byAddress.get(rumor.from());
                    routes.computeIfAbsent(
                                    value,
                                    none -> new RumorTrace(
                                            rumor.id(), rumor.origin(), rumor.payload().length, new ArrayList<>()))
                            .deliveries()
                            .add(new Delivery(i, from, at(i, published.atNanos()), rumor.hops()));
                }
        List<RumorTrace> ordered = new ArrayList<>(routes.values());
        for (RumorTrace route : ordered)
            route.deliveries().sort(Comparator.comparingLong(Delivery::atNanos).thenComparingInt(Delivery::hops));
        ordered.sort(
                Comparator.comparingLong(route -> route.deliveries().getFirst().atNanos()));
        return ordered;
    }

    /**
     * Every node's view of the members at a time of the cluster.
     *
     * @return for each node its members by name; null if the node had not started or had stopped
     */
    public List<@Nullable Map<String, Member>> membersAt(long atNanos) throws IOException {
        List<@Nullable Map<String, Member>> views = new ArrayList<>();
        for (int i = 0; i < logs.size(); i++) {
            Node node = nodes.get(i);
            if (atNanos < node.startNanos() || atNanos > node.endNanos()) {
                views.add(null);
                continue;
            }
            views.add(logs.get(i).membersAt(atNanos - alignment.offsetNanos[i]));
        }
        return views;
    }
}
