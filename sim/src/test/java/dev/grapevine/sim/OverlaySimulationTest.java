package dev.grapevine.sim;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import dev.grapevine.aggregate.AggregateCommand;
import dev.grapevine.aggregate.AggregateCompleted;
import dev.grapevine.core.AggregateResult;
import dev.grapevine.core.Effect;
import dev.grapevine.core.Guarantee;
import dev.grapevine.membership.Profile;
import dev.grapevine.rumor.PublishRumor;
import dev.grapevine.rumor.Rumor;
import dev.grapevine.stack.NodeMachine;
import dev.grapevine.state.StateCommand;
import dev.grapevine.swim.MemberCommand;
import dev.grapevine.swim.MembershipSettings;
import dev.grapevine.topic.TopicCommand;
import dev.grapevine.topic.TopicEvent;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests complete nodes that use partial views (HyParView). */
class OverlaySimulationTest {
    private final Simulation sim = Simulation.of(11);
    private final List<BitSet> received = new ArrayList<>(); // by host: sequences of host 3
    private int duplicates;

    private void start(int nodes) {
        sim.onEvent(new Observer() {
            @Override
            public void performing(long atNanos, Host host, Effect effect) {
                if (!(effect instanceof Effect.Publish(TopicEvent.Delivered delivered))) return;
                BitSet sequences = received.get(host.index());
                if (sequences.get((int) delivered.firstSequence())) duplicates++;
                sequences.set((int) delivered.firstSequence());
            }
        });
        for (int i = 0; i < nodes; i++) join();
    }

    private void join() {
        received.add(new BitSet());
        Host host = sim.add(start ->
                TestNodes.node(start, MembershipSettings.of(Profile.LAN).withPartialView(), null));
        if (host.index() > 0)
            sim.command(
                    host,
                    new MemberCommand.Join(
                            List.of(sim.hosts().getFirst().address().toString())));
    }

    private void publish(int from, int messages) {
        for (int i = 0; i < messages; i++) {
            sim.command(
                    sim.hosts().get(from), new TopicCommand.Publish("t", Guarantee.RELIABLE, 60_000, new byte[100]));
            sim.runFor(Duration.ofMillis(20));
        }
    }

    private int complete(int messages) {
        int complete = 0;
        for (Host host : sim.hosts())
            if (host.state() == Host.State.RUNNING && received.get(host.index()).cardinality() == messages) complete++;
        return complete;
    }

    @Test
    @Tag("slow")
    void everyMessageReachesAllNodesThroughLossCrashesAndLateJoins() {
        sim.network().link(Link.LAN.loss(0.05));
        start(200);
        sim.runFor(Duration.ofSeconds(30));
        publish(3, 50);
        assertThat(sim.runUntil(() -> complete(50) == 200, Duration.ofSeconds(10)))
                .isTrue();
        join();
        assertThat(sim.runUntil(() -> complete(50) == 201, Duration.ofSeconds(10)))
                .as("a late joiner receives the retained messages")
                .isTrue();
        for (int i = 100; i < 200; i++) sim.powerOff(sim.hosts().get(i));
        publish(3, 50);
        assertThat(sim.runUntil(() -> complete(100) == 101, Duration.ofSeconds(30)))
                .as("half of the nodes lost power")
                .isTrue();
        assertThat(duplicates).isZero();
    }

    @Test
    @Tag("slow")
    void survivingTenthReconnectsWithoutTheSeed() {
        start(400);
        sim.runFor(Duration.ofSeconds(30));
        for (Host host : sim.hosts()) if (host.index() % 10 != 3) sim.powerOff(host);
        sim.runFor(Duration.ofSeconds(20));
        publish(3, 1);
        assertThat(sim.runUntil(() -> complete(1) == 40, Duration.ofSeconds(10)))
                .isTrue();
    }

    @Test
    @Tag("slow")
    void overlayMergesAfterPartitionHeals() {
        start(60);
        sim.runFor(Duration.ofSeconds(20));
        Partition halves = Partition.split(60, 2);
        sim.network().partition(halves);
        sim.runFor(Duration.ofSeconds(30));
        publish(3, 5);
        sim.runFor(Duration.ofSeconds(5));
        assertThat(complete(5)).isEqualTo(30);
        sim.network().heal(halves);
        assertThat(sim.runUntil(() -> complete(5) == 60, Duration.ofSeconds(60)))
                .isTrue();
    }

    @Test
    @Tag("slow")
    void idleTrafficDoesNotGrowWithTheCluster() {
        start(30);
        sim.runFor(Duration.ofSeconds(60));
        double smallClusterBytes = idleBytes();
        for (int i = 0; i < TestRuns.size(170, 470); i++) join();
        sim.runFor(Duration.ofSeconds(60));
        assertThat(idleBytes()).isLessThan(1.2 * smallClusterBytes);
        for (Host host : sim.hosts()) {
            NodeMachine node = (NodeMachine) host.machine();
            assertThat(node.membership().members()).hasSizeBetween(2, 6);
            assertThat(node.membership().passiveView()).hasSizeLessThanOrEqualTo(30);
        }
    }

    @Test
    @Tag("slow")
    void rumorsAndAggregatesReachAllNodes() {
        start(60);
        int[] rumors = new int[60];
        double[] sums = new double[60];
        sim.onEvent(new Observer() {
            @Override
            public void performing(long atNanos, Host host, Effect effect) {
                if (effect instanceof Effect.Publish(Rumor rumor)) rumors[host.index()]++;
                if (effect instanceof Effect.Publish(AggregateCompleted(AggregateResult result)))
                    sums[host.index()] = result.sum();
            }
        });
        sim.runFor(Duration.ofSeconds(10));
        sim.command(sim.hosts().get(7), new PublishRumor(new byte[10]));
        for (Host host : sim.hosts()) sim.command(host, new AggregateCommand.Contribute("load", 1));
        sim.runFor(Duration.ofSeconds(40));
        assertThat(rumors).containsOnly(1);
        for (double sum : sums) assertThat(sum).isCloseTo(60, within(0.6));
        CommandResult rejected = sim.command(sim.hosts().get(7), new StateCommand.TrackConvergence());
        sim.runFor(Duration.ofMillis(1));
        assertThat(rejected.rejectionMessage()).contains("not supported with a partial view");
    }

    private double idleBytes() {
        long before = bytes();
        sim.runFor(Duration.ofSeconds(30));
        return (bytes() - before) / 30.0 / sim.hosts().size();
    }

    private long bytes() {
        long sum = 0;
        for (Host host : sim.hosts()) sum += host.traffic().bytesSent();
        return sum;
    }
}
