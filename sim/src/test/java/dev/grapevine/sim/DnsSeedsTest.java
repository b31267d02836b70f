package dev.grapevine.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Address;
import dev.grapevine.stack.NodeMachine;
import dev.grapevine.swim.MemberCommand;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests seeds given as a DNS name that resolves to several nodes, like a Kubernetes headless service. */
class DnsSeedsTest {
    private static final String NAME = "grapevine.default.svc";

    private final Simulation sim = Simulation.of(5);

    private void add(int nodes) {
        for (int i = 0; i < nodes; i++) sim.add(TestNodes::lan);
        sim.runFor(Duration.ofMillis(10));
    }

    private void join(int from, int to) {
        for (Host host : sim.hosts().subList(from, to))
            sim.command(host, new MemberCommand.Join(List.of(NAME + ":7946")));
    }

    private List<Address> addresses(int from, int to) {
        return sim.hosts().subList(from, to).stream().map(Host::address).toList();
    }

    private List<Integer> liveMembers() {
        List<Integer> live = new ArrayList<>();
        for (Host host : sim.hosts())
            if (host.machine() instanceof NodeMachine node)
                live.add(node.membership().liveMembers());
        return live;
    }

    @ParameterizedTest(name = "{0} nodes")
    @ValueSource(ints = {2, 5, 60})
    void nodesJoinThroughANameThatResolvesToAll(int nodes) {
        add(nodes);
        sim.network().setDnsRecord(NAME, addresses(0, nodes));
        join(0, nodes);
        sim.runFor(Duration.ofSeconds(10));
        assertThat(liveMembers()).hasSize(nodes).containsOnly(nodes);
    }

    @Test
    void nodesThatStartBeforeTheirNameExistsJoinOnceItDoes() {
        add(3);
        join(0, 3);
        sim.runFor(Duration.ofMinutes(10));
        assertThat(liveMembers()).containsOnly(1);
        sim.network().setDnsRecord(NAME, addresses(0, 3));
        sim.runFor(Duration.ofSeconds(30));
        assertThat(liveMembers()).containsOnly(3);
    }

    @Test
    void clustersFormedDuringAPartitionMerge() {
        add(8);
        sim.network().setDnsRecord(NAME, addresses(0, 8));
        Partition partition = new Partition.Groups(new int[] {0, 0, 0, 0, 1, 1, 1, 1});
        sim.network().partition(partition);
        join(0, 8);
        sim.runFor(Duration.ofSeconds(20));
        assertThat(liveMembers()).containsOnly(4);
        sim.network().heal(partition);
        sim.runFor(Duration.ofMinutes(2));
        assertThat(liveMembers()).containsOnly(8);
    }

    @Test
    void clustersMergeAfterTheDnsRecordChanges() {
        add(6);
        sim.network().setDnsRecord(NAME, addresses(0, 3));
        join(0, 3);
        for (Host host : sim.hosts().subList(3, 6))
            sim.command(
                    host,
                    new MemberCommand.Join(List.of(addresses(3, 4).getFirst().toString())));
        sim.runFor(Duration.ofMinutes(5));
        assertThat(liveMembers()).containsOnly(3);
        sim.network().setDnsRecord(NAME, addresses(2, 6));
        sim.runFor(Duration.ofMinutes(3));
        assertThat(liveMembers()).containsOnly(6);
    }
}
