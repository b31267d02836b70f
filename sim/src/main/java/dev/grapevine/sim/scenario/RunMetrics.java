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
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Watches a run: when crashes are detected, which members are accused wrongly, what is sent, and whether the rules hold
 * at every event.
 */
final class RunMetrics implements Observer {
    private static final long SECOND = 1_000_000_000L;

    /** Breaches kept of each rule: a broken rule tends to break again at every later event. */
    private static final int MAX_BREACHES = 5;

    final Samples first = new Samples();
    final Samples pairs = new Samples();
    final Samples all = new Samples();
    final Samples silent = new Samples();
    final Samples bytesPerSecond = new Samples();
    final Samples packetsPerSecond = new Samples();
    final Samples receivedPerSecond = new Samples();
    final List<Violation> breaches = new ArrayList<>();
    final BitSet sizesSeen = new BitSet(); // only counted
    final BitSet afflicted = new BitSet();
    /** Members that ran or paused while somebody in their reach declared them failed. */
    final BitSet liveFailed = new BitSet();

    int falseByHealthy;
    int falseByUnhealthy;
    int largestPacketBytes;
    private final Simulation sim;
    private final NodeFactory nodes;
    private final double maxPacketBytes;
    private final double failedNanos; // longest time for which a live, reachable member may count as failed
    private final Map<Integer, Long> crashedAt = new HashMap<>(); // looked up, never iterated
    private final Map<Integer, BitSet> foundBy = new TreeMap<>();
    private final Map<Integer, Long> lastFound = new TreeMap<>();
    private final LastSeenMembers newest = new LastSeenMembers();
    private final long[] events = new long[Kind.values().length];
    private final Set<String> delivered = new HashSet<>(); // looked up, never iterated
    private final Set<String> sent = new HashSet<>(); // looked up, never iterated
    private final List<String> unexplained = new ArrayList<>();
    private @Nullable Timeline chronicle;
    private long forgedNanos = -1;
    private long[] bytesBefore = {};
    private long[] packetsBefore = {};
    private long[] receivedBefore = {};
    private final Map<Integer, Long> silentSince = new HashMap<>(); // looked up, never iterated
    /**
     * Observer and member, with the time since when the member has been live and reachable while the observer sees it
     * failed.
     */
    private final TreeMap<Long, Long> heldFailed = new TreeMap<>();

    RunMetrics(Simulation sim, NodeFactory nodes, Expectations expect) {
        this.sim = sim;
        this.nodes = nodes;
        maxPacketBytes = expect.limit("max-packet");
        failedNanos = expect.limit("failed-at-most");
    }

    /** Sends crashes and seconds to a chronicle. */
    void chronicle(Timeline written) {
        chronicle = written;
    }

    /** From now on some messages come from no node. */
    void forged(long nowNanos) {
        forgedNanos = nowNanos;
    }

    /** When a stranger last forged packets; -1 for never. */
    long forgedNanos() {
        return forgedNanos;
    }

    boolean isForged() {
        return forgedNanos >= 0;
    }

    /** A host can no longer send or receive. Starts to time the first member that reports it failed. */
    void silenced(Host host) {
        silentSince.put(host.index(), sim.nowNanos());
    }

    /** The host can send and receive again. */
    void unsilenced(Host host) {
        silentSince.remove(host.index());
    }

    /** A host's process ended without an announcement, and the other members should detect that. */
    void crashed(Host host) {
        if (chronicle != null) chronicle.crashed(host);
        crashedAt.put(host.index(), sim.nowNanos());
        foundBy.put(host.index(), new BitSet());
    }

    /** The host runs again, so its crash need not be detected any more. */
    void returned(Host host) {
        heldFailed.subMap((long) host.index() << 32, (host.index() + 1L) << 32).clear();
        crashedAt.remove(host.index());
        foundBy.remove(host.index());
        lastFound.remove(host.index());
    }

    /** Adds the traffic since the last sample. */
    void sample(long nanos) {
        if (chronicle != null) chronicle.sample();
        List<Host> hosts = sim.hosts();
        int before = bytesBefore.length;
        bytesBefore = java.util.Arrays.copyOf(bytesBefore, hosts.size());
        packetsBefore = java.util.Arrays.copyOf(packetsBefore, hosts.size());
        receivedBefore = java.util.Arrays.copyOf(receivedBefore, hosts.size());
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

    /** Checks every second whether any node sees a member failed that has been live and reachable for too long. */
    void lookForWronglyFailed() {
        long now = sim.nowNanos();
        for (Map.Entry<Long, Long> held : heldFailed.entrySet()) {
            Host observer = sim.hosts().get((int) (held.getKey() >>> 32));
            Host member = sim.hosts().get((int) (long) held.getKey());
            if (!inReach(observer, member, now)) held.setValue(now);
            else if (now - held.getValue() > failedNanos) {
                breach(
                        "failed-at-most",
                        "%s holds %s failed, which has been live and in reach for %.1f s"
                                .formatted(observer, NodeFactory.name(member.index()), (now - held.getValue()) / 1e9));
                held.setValue(now);
            }
        }
    }

    private boolean inReach(Host observer, Host member, long now) {
        return speaks(observer) && speaks(member) && isOpen(observer, member, now);
    }

    /** Whether no cut separates the two hosts. A member behind a cut is rightly seen as dead. */
    private boolean isOpen(Host observer, Host member, long now) {
        return sim.network().isReachable(observer, member, true, now)
                && sim.network().isReachable(member, observer, true, now);
    }

    private static boolean speaks(Host host) {
        MembershipView node = NodeFactory.beliefs(host);
        return host.isRunning() && !host.isImpaired() && node != null && !node.isLeaving();
    }

    /** Adds for each crash that all living members detected the time until the last one did. */
    void finish() {
        lastFound.forEach((host, at) -> {
            if (missing(foundBy.getOrDefault(host, new BitSet())) == 0) all.add(at - crashedAt.getOrDefault(host, 0L));
        });
    }

    /** How often members changed in any node's view, by kind; kinds that did not occur are left out. */
    Map<Kind, Long> events() {
        Map<Kind, Long> counts = new TreeMap<>();
        for (Kind kind : Kind.values()) if (events[kind.ordinal()] > 0) counts.put(kind, events[kind.ordinal()]);
        return counts;
    }

    /** Whether there is a crash to detect. */
    boolean hasCrashes() {
        return !foundBy.isEmpty();
    }

    /** How many living members have not detected a crash yet, over all crashes. */
    long missing() {
        long missing = 0;
        for (BitSet found : foundBy.values()) missing += missing(found);
        return missing;
    }

    private long missing(BitSet found) {
        return sim.hosts().stream()
                .filter(host -> host.isUp() && !found.get(host.index()))
                .count();
    }

    /** Records a broken rule. */
    void breach(String rule, String detail) {
        if (breaches.stream().filter(known -> known.invariant().equals(rule)).count() < MAX_BREACHES)
            breaches.add(new Violation(rule, sim.nowNanos(), detail));
    }

    @Override
    public void performing(long atNanos, Host host, Effect effect) {
        if (effect instanceof Effect.SendDatagram send) {
            int size = send.packet().remaining();
            largestPacketBytes = Math.max(largestPacketBytes, size);
            if (size > maxPacketBytes) breach("packet-budget", host + " sent " + size + " bytes");
        } else if (effect instanceof Effect.Publish publish) {
            published(atNanos, host, publish.event());
        }
    }

    @Override
    public void handled(long atNanos, Host host) {
        if (unexplained.isEmpty()) return;
        MembershipView node = NodeFactory.beliefs(host);
        for (String member : unexplained)
            if (node != null && node.why(member).isEmpty())
                breach("evidence-never-empty", host + " cannot say why it changed its mind about " + member);
        unexplained.clear();
    }

    private void published(long atNanos, Host host, Event event) {
        switch (event) {
            case MembershipEvent.MemberChanged(Kind kind, Member member, Member before, Evidence evidence) -> {
                events[kind.ordinal()]++;
                changed(atNanos, host, kind, member, before == null);
            }
            case Rumor rumor -> rumor(host, rumor);
            default -> {}
        }
        MembershipView node = NodeFactory.beliefs(host);
        if (node != null) sizesSeen.set(node.liveMembers());
    }

    /** @param isNew whether the host did not know the member, perhaps no longer */
    private void changed(long atNanos, Host host, Kind kind, Member member, boolean isNew) {
        int index = NodeFactory.host(member.name());
        if (failedNanos < Double.POSITIVE_INFINITY) {
            long pair = (long) host.index() << 32 | index;
            if (kind == Kind.FAILED) heldFailed.put(pair, atNanos);
            else heldFailed.remove(pair);
        }
        if (kind == Kind.REAPED) return;
        Member known = newest.put(host.index(), host.boots(), index, member);
        boolean back = known != null
                && (member.generation() < known.generation()
                        || member.generation() == known.generation() && member.incarnation() < known.incarnation());
        // The host had forgotten the member. Only a process that has left can never come back. One that was removed
        // after a long failure returns with a newer incarnation.
        if (isNew && known != null)
            back = known.status() == Status.LEFT
                    && member.generation() == known.generation()
                    && member.incarnation() <= known.incarnation()
                    && member.isLive();
        if (back) breach("monotonic-incarnations", host + " knew " + known + " and now believes " + member);
        if (nodes.clusterOf(index) != nodes.clusterOf(host.index()))
            breach("cluster-isolation", host + " knows " + member.name() + " of another cluster");
        unexplained.add(member.name());
        if (kind == Kind.FAILED) failed(atNanos, host, member);
    }

    private void failed(long atNanos, Host host, Member member) {
        int index = NodeFactory.host(member.name());
        Long silence = silentSince.remove(index);
        if (silence != null) silent.add(atNanos - silence);
        Long crashed = crashedAt.get(index);
        if (crashed != null) {
            BitSet found = foundBy.get(index);
            if (found == null || found.get(host.index())) return;
            if (found.isEmpty()) first.add(atNanos - crashed);
            found.set(host.index());
            pairs.add(atNanos - crashed);
            lastFound.put(index, atNanos);
        } else if (sim.hosts().get(index).isUp() && isOpen(host, sim.hosts().get(index), atNanos)) {
            liveFailed.set(index);
            if (afflicted.get(index)) return;
            if (afflicted.get(host.index())) falseByUnhealthy++;
            else falseByHealthy++;
        }
    }

    private void rumor(Host host, Rumor rumor) {
        String id = rumor.origin() + " " + rumor.id() + " "
                + java.util.HexFormat.of().formatHex(rumor.payload());
        if (rumor.hops() == 0) sent.add(id);
        if (!isForged() && !sent.contains(id)) breach("no-spurious-delivery", host + " heard " + id);
        if (!delivered.add(host.index() + " " + host.boots() + " " + id))
            breach("no-duplicate-delivery", host + " heard " + id + " again");
    }
}
