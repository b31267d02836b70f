package dev.grapevine.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.stack.NodeMachine;
import dev.grapevine.swim.MemberCommand;
import dev.grapevine.swim.Membership;
import java.time.Duration;
import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Flap damping must not quarantine healthy nodes on either side of a flapping partition. */
class FlappingTest {
    @ParameterizedTest(name = "{1} of {0} isolated for {2} s, five times, {3} s apart")
    @CsvSource({
        "5, 2, 4, 4, 10",
        "5, 2, 8, 4, 10",
        "2, 1, 4, 20, 4",
        "5, 2, 8, 8, 10",
        "5, 2, 15, 5, 10",
        "7, 2, 15, 5, 4",
        "20, 5, 8, 8, 2"
    })
    @Tag("slow")
    void flappingPartitionQuarantinesNoNode(int nodes, int isolated, int offSeconds, int onSeconds, int seeds) {
        BitSet side = new BitSet();
        side.set(nodes - isolated, nodes);
        Partition partition = Partition.isolate(side);
        for (long seed : TestRuns.seeds(11, Math.max(1, seeds / 4), seeds).toArray()) {
            Simulation sim = cluster(nodes, seed);
            for (int i = 0; i < 5; i++) {
                sim.network().partition(partition);
                sim.runFor(Duration.ofSeconds(offSeconds));
                sim.network().heal(partition);
                sim.runFor(Duration.ofSeconds(onSeconds));
            }
            sim.runFor(Duration.ofSeconds(6));
            Membership one = membership(sim.hosts().get(Math.min(2, nodes - 1)));
            for (Host host : sim.hosts()) {
                assertThat(membership(host).liveMembers()).as("seed %d", seed).isEqualTo(nodes);
                assertThat(membership(host).member(one.self().name()))
                        .as("seed %d", seed)
                        .isEqualTo(one.self());
            }
        }
    }

    private static Simulation cluster(int nodes, long seed) {
        Simulation sim = Simulation.of(seed);
        for (int i = 0; i < nodes; i++) {
            Host host = sim.add(TestNodes::lan);
            sim.runFor(Duration.ofMillis(10));
            sim.command(
                    host,
                    new MemberCommand.Join(
                            List.of(sim.hosts().getFirst().address().toString())));
        }
        sim.runFor(Duration.ofSeconds(10));
        return sim;
    }

    private static Membership membership(Host host) {
        return ((NodeMachine) Objects.requireNonNull(host.machine())).membership();
    }
}
