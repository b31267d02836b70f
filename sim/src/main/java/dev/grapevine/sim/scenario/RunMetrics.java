package dev.grapevine.sim.scenario;

import dev.grapevine.core.Effect;
import dev.grapevine.core.Event;
import dev.grapevine.membership.Evidence;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.membership.MembershipEvent.Kind;
import dev.grapevine.membership.Status;
import dev.grapevine.rumor.Rumor;
import dev.grapevine.sim.Host;
import dev.grapevine.sim.Observer;
import dev.grapevine.sim.Simulation;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Observes a run: measures detection times, false positives and traffic, and checks the membership and rumor invariants
 * after every event.
 */
final class RunMetrics implements Observer {
    private static final long SECOND = 1_000_000_000L;

    /** Violations recorded per invariant; once violated, an invariant tends to fail on every later event. */
    private static final int MAX_VIOLATIONS = 5;

    final Samples firstDetection = new Samples();
    final Samples pairDetection = new Samples();
    final Samples fullDetection = new Samples();
    final Samples silenceDetection = new Samples();
    final Samples bytesPerSecond = new Samples();
    final Samples packetsPerSecond = new Samples();
    final Samples receivedPerSecond = new Samples();
    final Map<Kind, Long> events = new EnumMap<>(Kind.class);
    final List<Violation> violations = new ArrayList<>();
    final BitSet sizesSeen = new BitSet(); // only counted
    final BitSet faulty = new BitSet();
    /** Members that a reachable node declared failed while they were running or paused. */
    final BitSet liveFailed = new BitSet();

    int falseByHealthy;
    int falseByUnhealthy;
    int largestPacketBytes;
    private final Simulation sim;
    private final NodeFactory nodes;
    private final double maxPacketBytes;
    private final double maxFailedNanos; // the maximum time for which a live, reachable member may be considered failed
    private final Map<Integer, Long> crashedAt = new HashMap<>(); // looked up, never iterated
    private final Map<Integer, BitSet> detectedBy = new TreeMap<>();
    private final Map<Integer, Long> lastDetectionNanos = new TreeMap<>();
    private final LastSeenMembers lastSeen = new LastSeenMembers();
    private final Set<String> delivered = new HashSet<>(); // looked up, never iterated
    private final Set<String> sent = new HashSet<>(); // looked up, never iterated
    private final List<String> unexplained = new ArrayList<>();
    private @Nullable Timeline timeline;
    private long[] bytesBefore = {};
    private long[] packetsBefore = {};
    private long[] receivedBefore = {};
    private final Map<Integer, Long> silentSince = new HashMap<>(); // looked up, never iterated
    /** Per (observer, member) pair marked failed, the time since which the member has been live and reachable. */
    private final TreeMap<Long, Long> consideredFailed = new TreeMap<>();

    RunMetrics(Simulation sim, NodeFactory nodes, Expectations expect) {
        this.sim = sim;
        this.nodes = nodes;
        maxPacketBytes = expect.limit("max-packet");
        maxFailedNanos = expect.limit("failed-at-most");
    }

    /** Forwards crashes and samples to a timeline. */
    void setTimeline(Timeline timeline) {
        this.timeline = timeline;
    }

    /** Records that a host can no longer send or receive, and starts timing its first failure declaration. */
    void silenced(Host host) {
        silentSince.put(host.index(), sim.nowNanos());
    }

    /** Records that the host can send and receive again. */
    void unsilenced(Host host) {
        silentSince.remove(host.index());
    }

    /** Records a crash that the other members should detect. */
    void crashed(Host host) {
        if (timeline != null) timeline.crashed(host);
        crashedAt.put(host.index(), sim.nowNanos());
        detectedBy.put(host.index(), new BitSet());
    }

    /** Records a restart, after which the crash no longer needs to be detected. */
    void restarted(Host host) {
        consideredFailed
                .subMap((long) host.index() << 32, (host.index() + 1L) << 32)
                .clear();
        crashedAt.remove(host.index());
        detectedBy.remove(host.index());
        lastDetectionNanos.remove(host.index());
    }

    /** Adds the traffic since the last sample. */
    void sample(long nanos) {
        if (timeline != null) timeline.sample();
        List<Host> hosts = sim.hosts();
        int before = bytesBefore.length;
        bytesBefore = Arrays.copyOf(bytesBefore, hosts.size());
        packetsBefore = Arrays.copyOf(packetsBefore, hosts.size());
        receivedBefore = Arrays.copyOf(receivedBefore, hosts.size());
        for (int i = 0; i < hosts.size(); i++) {
            long bytes = hosts.get(i).traffic().bytesSent();
            long packets = hosts.get(i).traffic().datagramsSent();
            long received = hosts.get(i).traffic().bytesReceived();
            if (i < before && hosts.get(i).isUp()) {
                bytesPerSecond.add((bytes - bytesBefore[i]) * SECOND / nanos);
                packetsPerSecond.add((packets - packetsBefore[i]) * SECOND / nanos);
                receivedPerSecond.add((received - receivedBefore[i]) * SECOND / nanos);
            }
            bytesBefore[i] = bytes;
            packetsBefore[i] = packets;
            receivedBefore[i] = received;
        }
    }

    /** Checks whether any node has considered a live, reachable member failed for too long. Called every second. */
    void checkStaleFailures() {
        long now = sim.nowNanos();
        for (Map.Entry<Long, Long> entry : consideredFailed.entrySet()) {
            Host observer = sim.hosts().get((int) (entry.getKey() >>> 32));
            Host member = sim.hosts().get((int) (long) entry.getKey());
            if (!canCommunicate(observer, member, now)) entry.setValue(now);
            else if (now - entry.getValue() > maxFailedNanos) {
                violation(
                        "failed-at-most",
                        "%s considers %s failed, although it has been live and reachable for %.1f s"
                                .formatted(observer, NodeFactory.name(member.index()), (now - entry.getValue()) / 1e9));
                entry.setValue(now);
            }
        }
    }

    private boolean canCommunicate(Host observer, Host member, long now) {
        return isHealthy(observer) && isHealthy(member) && isReachable(observer, member, now);
    }

    /**
     * Returns whether no partition separates the hosts. Declaring a partitioned member failed is not a false positive.
     */
    private boolean isReachable(Host observer, Host member, long now) {
        return isReachable(observer, member, false, now) || nodes.usesUdp() && isReachable(observer, member, true, now);
    }

    private boolean isReachable(Host observer, Host member, boolean byUdp, long now) {
        return sim.network().isReachable(observer, member, byUdp, now)
                && sim.network().isReachable(member, observer, byUdp, now);
    }

    private static boolean isHealthy(Host host) {
        MembershipView node = NodeFactory.view(host);
        return host.isRunning() && !host.isImpaired() && node != null && !node.isLeaving();
    }

    /** Records the time to full detection of each crash that all live members detected. */
    void finish() {
        lastDetectionNanos.forEach((host, atNanos) -> {
            if (undetected(host) == 0) fullDetection.add(atNanos - crashedAt.getOrDefault(host, 0L));
        });
    }

    /** Returns the bytes sent since the start, under keys such as {@code z0-z1} for sender and receiver. */
    Map<String, Long> bytesByZone() {
        Map<String, Long> totals = new TreeMap<>();
        for (Host host : sim.hosts())
            host.traffic()
                    .bytesSentByZone()
                    .forEach((zone, bytes) -> totals.merge(host.zone() + "-" + zone, bytes, Long::sum));
        return totals;
    }

    /** Returns the number of (crash, live member) pairs that are still undetected. */
    long undetected() {
        long undetected = 0;
        for (int crashed : detectedBy.keySet()) undetected += undetected(crashed);
        return undetected;
    }

    /** A node that has left, joined later or belongs to another cluster has nothing to detect. */
    private long undetected(int crashed) {
        BitSet detectors = detectedBy.getOrDefault(crashed, new BitSet());
        String name = NodeFactory.name(crashed);
        return sim.hosts().stream()
                .filter(host -> host.isUp() && !detectors.get(host.index()))
                .filter(host -> NodeFactory.view(host) instanceof MembershipView node
                        && !node.isLeaving()
                        && node.members().stream()
                                .anyMatch(member ->
                                        member.isLive() && member.name().equals(name)))
                .count();
    }

    /** Records a violation. */
    void violation(String invariant, String detail) {
        if (violations.stream()
                        .filter(known -> known.invariant().equals(invariant))
                        .count()
                < MAX_VIOLATIONS) violations.add(new Violation(invariant, sim.nowNanos(), detail));
    }

    @Override
    public void performing(long atNanos, Host host, Effect effect) {
        if (effect instanceof Effect.SendDatagram send) {
            int size = send.packet().remaining();
            largestPacketBytes = Math.max(largestPacketBytes, size);
            if (size > maxPacketBytes) violation("packet-budget", host + " sent " + size + " bytes");
        } else if (effect instanceof Effect.Publish publish) {
            onEvent(atNanos, host, publish.event());
        }
    }

    @Override
    public void handled(long atNanos, Host host) {
        if (unexplained.isEmpty()) return;
        MembershipView node = NodeFactory.view(host);
        for (String member : unexplained)
            if (node != null && node.why(member).isEmpty())
                violation("evidence-never-empty", host + " has no evidence for the status change of " + member);
        unexplained.clear();
    }

    private void onEvent(long atNanos, Host host, Event event) {
        switch (event) {
            case MembershipEvent.MemberChanged(Kind kind, Member member, Member before, Evidence evidence) -> {
                events.merge(kind, 1L, Long::sum);
                onMemberChanged(atNanos, host, kind, member, before == null);
            }
            case Rumor rumor -> onRumor(host, rumor);
            default -> {}
        }
        MembershipView node = NodeFactory.view(host);
        if (node != null) sizesSeen.set(node.liveMembers());
    }

    /** @param isNew whether the member was absent from the host's view, possibly because it was reaped */
    private void onMemberChanged(long atNanos, Host host, Kind kind, Member member, boolean isNew) {
        int index = NodeFactory.host(member.name());
        if (maxFailedNanos < Double.POSITIVE_INFINITY) {
            long pair = (long) host.index() << 32 | index;
            if (kind == Kind.FAILED) consideredFailed.put(pair, atNanos);
            else consideredFailed.remove(pair);
        }
        if (kind == Kind.REAPED) return;
        Member known = lastSeen.put(host.index(), host.boots(), index, member);
        boolean regressed = known != null
                && (member.generation() < known.generation()
                        || member.generation() == known.generation() && member.incarnation() < known.incarnation());
        // The member had been reaped. Only a process that left gracefully must never return; one that was reaped after
        // a long failure returns with a newer incarnation.
        if (isNew && known != null)
            regressed = known.status() == Status.LEFT
                    && member.generation() == known.generation()
                    && member.incarnation() <= known.incarnation()
                    && member.isLive();
        if (regressed) violation("monotonic-incarnations", host + " went back from " + known + " to " + member);
        if (nodes.clusterOf(index) != nodes.clusterOf(host.index()))
            violation("cluster-isolation", host + " knows " + member.name() + " of another cluster");
        unexplained.add(member.name());
        if (kind == Kind.FAILED) onFailed(atNanos, host, member);
    }

    private void onFailed(long atNanos, Host host, Member member) {
        int index = NodeFactory.host(member.name());
        Long silence = silentSince.remove(index);
        if (silence != null) silenceDetection.add(atNanos - silence);
        Long crashed = crashedAt.get(index);
        if (crashed != null) {
            BitSet detectors = detectedBy.get(index);
            if (detectors == null || detectors.get(host.index())) return;
            if (detectors.isEmpty()) firstDetection.add(atNanos - crashed);
            detectors.set(host.index());
            pairDetection.add(atNanos - crashed);
            lastDetectionNanos.put(index, atNanos);
        } else if (sim.hosts().get(index).isUp()
                && isReachable(host, sim.hosts().get(index), atNanos)) {
            liveFailed.set(index);
            if (faulty.get(index)) return;
            if (faulty.get(host.index())) falseByUnhealthy++;
            else falseByHealthy++;
        }
    }

    private void onRumor(Host host, Rumor rumor) {
        String id = rumor.origin() + " " + rumor.id() + " "
                + java.util.HexFormat.of().formatHex(rumor.payload());
        if (rumor.hops() == 0) sent.add(id);
        if (!sent.contains(id)) violation("no-spurious-delivery", host + " received " + id);
        if (!delivered.add(host.index() + " " + host.boots() + " " + id))
            violation("no-duplicate-delivery", host + " received " + id + " again");
    }
}
