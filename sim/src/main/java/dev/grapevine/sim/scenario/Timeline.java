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
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Collects the data that a report draws: the cluster in each second, and how one update spread. Changes nothing in the
 * run.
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

    private record Path(String title, PropagationTree tree) {
        Path(String title) {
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
    private @Nullable Path crash;
    private int crashed = -1;
    private @Nullable Path rumor;
    private String rumorKey = "";
    private @Nullable Path join;

    Timeline(Simulation sim) {
        this.sim = sim;
    }

    /** Each second so far, oldest first. */
    public List<Second> seconds() {
        return seconds;
    }

    /** Mean bytes per second that each host sent over the run, headers included; by host. */
    public double[] sentPerSecond() {
        double time = Math.max(1, sim.nowNanos() / 1e9);
        return sim.hosts().stream()
                .mapToDouble(host -> host.traffic().bytesSent() / time)
                .toArray();
    }

    /** The same for received bytes. */
    public double[] receivedPerSecond() {
        double time = Math.max(1, sim.nowNanos() / 1e9);
        return sim.hosts().stream()
                .mapToDouble(host -> host.traffic().bytesReceived() / time)
                .toArray();
    }

    /** How the first rumor spread; without one, the first suspicion of a crashed host, or the last host's join. */
    public @Nullable PropagationTrace propagationTrace() {
        Path reached = rumor != null ? rumor : crash != null ? crash : join;
        int running = 0;
        for (Host host : sim.hosts()) if (host.isUp()) running++;
        return reached == null
                ? null
                : new PropagationTrace(
                        reached.title(), Math.max(running, reached.tree().node().length), reached.tree());
    }

    void crashed(Host host) {
        if (crashed >= 0) return;
        crashed = host.index();
        crash = new Path("the suspicion that " + NodeFactory.name(crashed) + " has failed");
    }

    void sample() {
        List<Host> hosts = sim.hosts();
        int known = bytesBefore.length;
        bytesBefore = java.util.Arrays.copyOf(bytesBefore, hosts.size());
        double sum = 0;
        double most = 0;
        int running = 0;
        double views = 0;
        int smallest = Integer.MAX_VALUE;
        int largest = 0;
        for (int i = 0; i < hosts.size(); i++) {
            Host host = hosts.get(i);
            long bytes = host.traffic().bytesSent();
            double since = i < known ? bytes - bytesBefore[i] : 0;
            bytesBefore[i] = bytes;
            MembershipView node = NodeFactory.beliefs(host);
            if (node == null || !host.isUp()) continue;
            int view = node.liveMembers();
            running++;
            sum += since;
            most = Math.max(most, since);
            views += view;
            smallest = Math.min(smallest, view);
            largest = Math.max(largest, view);
        }
        if (running > 0)
            seconds.add(
                    new Second(sim.nowNanos() / 1e9, sum / running, most, running, views / running, smallest, largest));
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
                int about = NodeFactory.host(member.name());
                boolean accuses = kind == MembershipEvent.Kind.SUSPECTED || kind == MembershipEvent.Kind.FAILED;
                Path story = crash;
                if (story != null && accuses && about == crashed) story.add(host.index(), sender(evidence), atNanos);
                if (kind == MembershipEvent.Kind.JOINED) joined(atNanos, host, about, evidence);
            }
            case Rumor received -> {
                String key = received.origin() + " " + received.id();
                Path story = rumor;
                if (story == null) {
                    rumor = story = new Path("the rumor " + received.id() + " of " + received.origin());
                    rumorKey = key;
                }
                if (key.equals(rumorKey))
                    story.add(
                            host.index(),
                            received.hops() == 0 ? -1 : hostAt.getOrDefault(received.from(), -1),
                            atNanos);
            }
            default -> {}
        }
    }

    private void joined(long atNanos, Host host, int about, Evidence evidence) {
        if (about != sim.hosts().size() - 1) return;
        Path story = join;
        if (story == null) join = story = new Path("that " + NodeFactory.name(about) + " has joined");
        story.add(host.index(), sender(evidence), atNanos);
    }

    private int sender(Evidence evidence) {
        Address from = evidence.receivedFrom();
        return from == null ? -1 : hostAt.getOrDefault(from, -1);
    }
}
