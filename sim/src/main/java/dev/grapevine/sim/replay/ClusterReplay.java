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
 * Replays all recordings of one cluster on a common timeline (see {@link ClockAlignment}). Cluster time starts with the
 * first node.
 */
public final class ClusterReplay {
    /**
     * A recorded node.
     *
     * @param state how its replay ended; {@link Replay.State#SAME} if it did not diverge
     * @param problem why the replay diverged or is incomplete; otherwise empty
     * @param startNanos in cluster time
     * @param endNanos in cluster time: its last input, or the end of the cluster if it ran until then
     * @param uncertaintyNanos the maximum error of its clock offset from the first node; {@link Long#MAX_VALUE} if only
     *     the wall clock is known because no datagrams were matched in both directions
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
     * A change in one node's view of a member.
     *
     * @param observer the index of the node
     * @param status null if the member was reaped
     */
    public record Change(
            int observer, String member, @Nullable Status status, long atNanos, String reason) {}

    /**
     * The delivery of a rumor to a node.
     *
     * @param from the sender; null at the origin, or if the sender was not recorded
     */
    public record Delivery(int node, @Nullable Integer from, long atNanos, int hops) {}

    /** A rumor with all its deliveries. */
    public record RumorTrace(String key, String origin, int payloadBytes, List<Delivery> deliveries) {}

    /** Tolerance at the end: the nodes of one process close sequentially, and each may have been idle for a while. */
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
            // A crash can be detected in less time than a process takes to close its nodes.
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
                    toClusterNanos(i, 0),
                    stopped ? last : endNanos,
                    log.closedCleanly,
                    alignment.uncertaintyNanos[i]));
        }
    }

    /**
     * Replays all recordings under a directory.
     *
     * @throws RecordingException if there are none, one is corrupt, or they belong to different clusters
     */
    public static ClusterReplay of(Path directory, KeyFinder keys) throws IOException {
        List<Path> folders = Recording.find(directory);
        if (folders.isEmpty()) throw new RecordingException(directory + " contains no recording");
        List<NodeLog> logs = new ArrayList<>();
        for (Path folder : folders) {
            NodeLog log = new NodeLog(folder, keys);
            if (!logs.isEmpty()
                    && !log.settings.cluster().equals(logs.getFirst().settings.cluster()))
                throw new RecordingException(
                        folder + " belongs to cluster " + log.settings.cluster() + ", " + logs.getFirst().folder
                                + " to " + logs.getFirst().settings.cluster() + ": replay one at a time");
            logs.add(log);
        }
        logs.sort(Comparator.comparing(NodeLog::name, ClusterReplay::compareNames)
                .thenComparingLong(log -> log.startEpochMillis));
        return new ClusterReplay(logs);
    }

    /** Compares in natural order: {@code node-2} before {@code node-10}. */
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
        return toClusterNanos(node, logs.get(node).endNanos);
    }

    private long toClusterNanos(int node, long localNanos) {
        return localNanos + alignment.offsetNanos[node];
    }

    /** Returns the cluster's name. */
    public String cluster() {
        return logs.getFirst().settings.cluster();
    }

    /** Returns the recorded nodes, in the order of their names. A node that restarted appears once for each start. */
    public List<Node> nodes() {
        return nodes;
    }

    /** Returns when the last recording ends, in the cluster's time. */
    public long endNanos() {
        return endNanos;
    }

    /** Returns the number of datagrams sent by all nodes. */
    public long sent() {
        return logs.stream().mapToLong(log -> log.sent.size()).sum();
    }

    /** Returns the number of sent datagrams that also appear in the receiver's recording. */
    public long matched() {
        return alignment.matches.size();
    }

    /**
     * Returns the minimum latency of a matched datagram, in nanoseconds. It is negative by more than the uncertainty
     * only if clocks drifted.
     */
    public long minLatencyNanos() {
        long min = Long.MAX_VALUE;
        for (ClockAlignment.Match match : alignment.matches)
            min = Math.min(
                    min,
                    toClusterNanos(match.to(), match.receivedNanos())
                            - toClusterNanos(match.from(), match.sentNanos()));
        return alignment.matches.isEmpty() ? 0 : min;
    }

    /** Converts the recordings into a scenario for the simulator. */
    public RecordedScenario recordedScenario() {
        return new RecordedScenario(this, logs.getFirst().settings);
    }

    /** Returns the latencies in nanoseconds, ascending, excluding datagrams that waited for a paused receiver. */
    long[] latenciesNanos() {
        return alignment.matches.stream()
                .mapToLong(match -> {
                    long sent = toClusterNanos(match.from(), match.sentNanos());
                    long received = toClusterNanos(match.to(), match.receivedNanos());
                    boolean waited = pauses(match.to()).stream()
                            .anyMatch(pause -> pause[0] <= received && pause[0] + pause[1] >= sent);
                    return waited ? -1 : Math.max(0, received - sent);
                })
                .filter(nanos -> nanos >= 0)
                .sorted()
                .toArray();
    }

    /** Returns the loss rate of datagrams between running, recorded nodes. */
    double loss() {
        Map<Address, List<Integer>> byAddress = new HashMap<>(); // looked up, never iterated
        for (int i = 0; i < nodes.size(); i++)
            byAddress
                    .computeIfAbsent(nodes.get(i).address(), absent -> new ArrayList<>())
                    .add(i);
        long expected = 0;
        for (int i = 0; i < logs.size(); i++)
            for (NodeLog.Datagram datagram : logs.get(i).sent) {
                long sent = toClusterNanos(i, datagram.atNanos());
                if (byAddress.getOrDefault(datagram.peer(), List.of()).stream()
                        .anyMatch(to -> toClusterNanos(to, 0) <= sent && sent < lastInputNanos(to))) expected++;
            }
        return expected == 0 ? 0 : Math.max(0, 1 - (double) matched() / expected);
    }

    /** Returns the start, in cluster time, and the length of each pause of a node. */
    List<long[]> pauses(int node) {
        return logs.get(node).pauses.stream()
                .map(pause -> new long[] {toClusterNanos(node, pause[0]), pause[1]})
                .toList();
    }

    /** Returns whether a node left gracefully. */
    boolean left(int node) {
        return logs.get(node).left;
    }

    /** Returns the bytes sent by all nodes, including headers. */
    long bytesSent() {
        return logs.stream().mapToLong(log -> log.bytesSent).sum();
    }

    /** Returns all changes of any node's view, in the order of the cluster's time. */
    public List<Change> changes() {
        List<Change> changes = new ArrayList<>();
        for (int i = 0; i < logs.size(); i++) {
            String self = logs.get(i).name();
            changes.add(new Change(i, self, Status.ALIVE, toClusterNanos(i, 0), "it started"));
            for (NodeLog.Published published : logs.get(i).published)
                if (published.event() instanceof MemberChanged change) {
                    boolean reaped = change.kind() == Kind.REAPED;
                    changes.add(new Change(
                            i,
                            change.member().name(),
                            reaped ? null : change.member().status(),
                            toClusterNanos(i, published.atNanos()),
                            change.evidence().reason()));
                }
        }
        changes.sort(Comparator.comparingLong(Change::atNanos));
        return changes;
    }

    /** Returns the rumors, in the order of their first delivery, each with its path. */
    public List<RumorTrace> rumorTraces() {
        Map<Address, Integer> byAddress = new HashMap<>();
        for (int i = 0; i < nodes.size(); i++) byAddress.put(nodes.get(i).address(), i);
        Map<List<Object>, RumorTrace> traces = new LinkedHashMap<>();
        for (int i = 0; i < logs.size(); i++)
            for (NodeLog.Published published : logs.get(i).published)
                if (published.event() instanceof Rumor rumor) {
                    List<Object> value = List.of(rumor.origin(), rumor.id(), java.nio.ByteBuffer.wrap(rumor.payload()));
                    Integer from = rumor.hops() == 0 ? null : byAddress.get(rumor.from());
                    traces.computeIfAbsent(
                                    value,
                                    absent -> new RumorTrace(
                                            rumor.id(), rumor.origin(), rumor.payload().length, new ArrayList<>()))
                            .deliveries()
                            .add(new Delivery(i, from, toClusterNanos(i, published.atNanos()), rumor.hops()));
                }
        List<RumorTrace> ordered = new ArrayList<>(traces.values());
        for (RumorTrace trace : ordered)
            trace.deliveries().sort(Comparator.comparingLong(Delivery::atNanos).thenComparingInt(Delivery::hops));
        ordered.sort(
                Comparator.comparingLong(trace -> trace.deliveries().getFirst().atNanos()));
        return ordered;
    }

    /**
     * Returns each node's membership view at a cluster time.
     *
     * @return per node, its members by name; null if the node was not running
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
