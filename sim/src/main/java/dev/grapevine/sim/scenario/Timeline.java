package dev.grapevine.sim.scenario;

import dev.grapevine.core.Address;
import dev.grapevine.core.Effect;
import dev.grapevine.membership.Evidence;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.rumor.Rumor;
import dev.grapevine.sim.Host;
import dev.grapevine.sim.Observer;
import dev.grapevine.sim.Simulation;
import dev.grapevine.sim.epidemic.PropagationTree;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Collects the data for a report's charts: per-second cluster statistics and the propagation of one update. Does not
 * affect the run.
 */
public final class Timeline implements Observer {
    /** One second of the run. */
    public record Second(
            double at,
            double meanBytes,
            double maxBytes,
            int running,
            double meanView,
            int smallestView,
            int largestView) {}

    private record Trace(String title, PropagationTree tree) {
        Trace(String title) {
            this(title, new PropagationTree());
        }

        void add(int node, int parent, long atNanos) {
            tree.add(node, parent, atNanos / 1e9);
        }
    }

    private final Simulation sim;
    private final List<Second> seconds = new ArrayList<>();
    private final Map<Address, Integer> hostAt = new HashMap<>(); // looked up, never iterated
    private long[] bytesBefore = {};
    private @Nullable Trace crash;
    private int crashed = -1;
    private @Nullable Trace rumor;
    private String rumorKey = "";
    private @Nullable Trace join;

    Timeline(Simulation sim) {
        this.sim = sim;
    }

    /** Returns the samples so far, oldest first. */
    public List<Second> seconds() {
        return seconds;
    }

    /** Returns the mean bytes per second that each host sent, including headers. */
    public double[] sentPerSecond() {
        double time = Math.max(1, sim.nowNanos() / 1e9);
        return sim.hosts().stream()
                .mapToDouble(host -> host.traffic().bytesSent() / time)
                .toArray();
    }

    /** Returns the mean bytes per second that each host received, including headers. */
    public double[] receivedPerSecond() {
        double time = Math.max(1, sim.nowNanos() / 1e9);
        return sim.hosts().stream()
                .mapToDouble(host -> host.traffic().bytesReceived() / time)
                .toArray();
    }

    /**
     * Returns the propagation of the first rumor, or else of the first suspicion of a crashed host, or else of the last
     * host's join.
     */
    public @Nullable PropagationTrace propagationTrace() {
        Trace trace = rumor != null ? rumor : crash != null ? crash : join;
        int running = 0;
        for (Host host : sim.hosts()) if (host.isUp()) running++;
        if (rumor == null && crash == null) running--; // nobody tells a host of its own join
        return trace == null
                ? null
                : new PropagationTrace(
                        trace.title(), Math.max(running, trace.tree().node().length), trace.tree());
    }

    void crashed(Host host) {
        if (crashed >= 0) return;
        crashed = host.index();
        crash = new Trace("the suspicion that " + NodeFactory.name(crashed) + " has failed");
    }

    void sample() {
        List<Host> hosts = sim.hosts();
        int previousHosts = bytesBefore.length;
        bytesBefore = Arrays.copyOf(bytesBefore, hosts.size());
        LongSummaryStatistics sent = new LongSummaryStatistics();
        IntSummaryStatistics views = new IntSummaryStatistics();
        for (int i = 0; i < hosts.size(); i++) {
            Host host = hosts.get(i);
            long bytes = host.traffic().bytesSent();
            long delta = i < previousHosts ? bytes - bytesBefore[i] : 0;
            bytesBefore[i] = bytes;
            MembershipView node = NodeFactory.view(host);
            if (node == null || !host.isUp()) continue;
            sent.accept(delta);
            views.accept(node.liveMembers());
        }
        int running = (int) views.getCount();
        if (running > 0)
            seconds.add(new Second(
                    sim.nowNanos() / 1e9,
                    sent.getAverage(),
                    (double) sent.getMax(),
                    running,
                    views.getAverage(),
                    views.getMin(),
                    views.getMax()));
    }

    @Override
    public void hostEvent(long atNanos, Host host, String what) {
        hostAt.put(host.address(), host.index());
    }

    @Override
    public void performing(long atNanos, Host host, Effect effect) {
        if (!(effect instanceof Effect.Publish publish)) return;
        switch (publish.event()) {
            case MembershipEvent.MemberChanged(var kind, Member member, var before, Evidence evidence) -> {
                int subject = NodeFactory.host(member.name());
                boolean suspects = kind == MembershipEvent.Kind.SUSPECTED || kind == MembershipEvent.Kind.FAILED;
                Trace trace = crash;
                if (trace != null && suspects && subject == crashed) trace.add(host.index(), sender(evidence), atNanos);
                if (kind == MembershipEvent.Kind.JOINED) joined(atNanos, host, subject, evidence);
            }
            case Rumor received -> {
                String key = received.origin() + " " + received.id();
                Trace trace = rumor;
                if (trace == null) {
                    rumor = trace = new Trace("the rumor " + received.id() + " of " + received.origin());
                    rumorKey = key;
                }
                if (key.equals(rumorKey))
                    trace.add(
                            host.index(),
                            received.hops() == 0 ? -1 : hostAt.getOrDefault(received.from(), -1),
                            atNanos);
            }
            default -> {}
        }
    }

    private void joined(long atNanos, Host host, int subject, Evidence evidence) {
        if (subject != sim.hosts().size() - 1) return;
        Trace trace = join;
        if (trace == null) join = trace = new Trace("the join of " + NodeFactory.name(subject));
        trace.add(host.index(), sender(evidence), atNanos);
    }

    private int sender(Evidence evidence) {
        Address from = evidence.receivedFrom();
        return from == null ? -1 : hostAt.getOrDefault(from, -1);
    }
}
