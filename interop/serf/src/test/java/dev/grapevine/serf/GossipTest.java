package dev.grapevine.serf;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Address;
import dev.grapevine.serf.memberlist.Message;
import dev.grapevine.serf.types.Bytes;
import dev.grapevine.serf.types.NodeAddress;
import dev.grapevine.serf.types.Versions;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.random.RandomGeneratorFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the choice of gossip targets and the retransmit limits. */
class GossipTest {
    private static Node node(int index) {
        return new Node("n" + index, NodeAddress.of(Address.ipv4(0x7F00_0000 + index, 7946)), null, Versions.serf(5));
    }

    @Test
    void gossipReachesEveryNodeOnceBeforeAnyNodeTwice() {
        RoundRobin order =
                new RoundRobin(RandomGeneratorFactory.of("L64X128MixRandom").create(1));
        Node gone = node(0);
        order.add(gone);
        for (int i = 1; i < 10; i++) order.add(node(i));
        for (int round = 0; round < 20; round++) {
            Set<Node> receivers = new LinkedHashSet<>();
            for (int i = 0; i < 5; i++) receivers.addAll(order.next(2, node -> true));
            assertThat(receivers).hasSize(10);
        }
        order.next(4, node -> true);
        Node late = node(10);
        order.add(late);
        Set<Node> receivers = new LinkedHashSet<>(order.next(4, node -> true));
        receivers.addAll(order.next(7, node -> true));
        assertThat(receivers).hasSize(11);
        order.removeAll(Set.of(gone));
        for (int i = 0; i < 10; i++)
            assertThat(order.next(3, node -> true)).hasSize(3).doesNotContain(gone);
        assertThat(order.next(3, node -> node == late)).containsExactly(late);
        assertThat(order.next(3, node -> false)).isEmpty();
    }

    /** Real agents relay at random and can miss a member, so only the sender's own copies make delivery certain. */
    @Test
    @Tag("slow")
    void anEventIsSentDirectlyToEveryMemberOfASmallCluster() {
        for (int size : new int[] {4, 7, 13}) {
            TestCluster cluster = new TestCluster(size);
            TestCluster.Member sender = cluster.add(
                    TestCluster.settings("n1", TestCluster.address(1)).compression(false));
            cluster.grow(size - 1);
            cluster.run(30 * TestCluster.SECOND);
            for (int i = 0; i < 100; i++) {
                String name = "deploy-" + i;
                Set<Address> receivers = new LinkedHashSet<>();
                sender.onDatagramSent = (to, packet) -> {
                    if (ISO_8859_1.decode(packet).toString().contains(name)) receivers.add(to);
                };
                cluster.command(sender, new SerfCommand.SendUserEvent(name, null, false));
                cluster.run(1_370 * TestCluster.MILLI);
                assertThat(receivers).as("%s among %d members", name, size).hasSize(size - 1);
            }
        }
    }

    @Test
    void aMessageGoesToAllNodesEvenAfterItCountsAsSent() {
        BroadcastQueue queue = new BroadcastQueue(4);
        List<String> finished = new ArrayList<>();
        queue.add(Bytes.of(new byte[] {Message.ALIVE, 1}), "n1", () -> finished.add("sent"));
        List<Bytes> taken = new ArrayList<>();
        for (int i = 1; i <= 6; i++) {
            queue.take(7, 0, 2, 100, taken);
            assertThat(taken).hasSize(i);
            assertThat(finished).hasSize(i < 4 ? 0 : 1);
        }
        queue.take(7, 0, 2, 100, taken);
        assertThat(taken).hasSize(6);
        assertThat(queue.size()).isZero();
    }

    @Test
    void noNodeIsSentItsOwnAliveMessageAndRepeatsDoNotCount() {
        BroadcastQueue queue = new BroadcastQueue(1);
        queue.add(Bytes.of(new byte[] {Message.ALIVE, 1}), "n1", null);
        queue.add(Bytes.of(new byte[] {Message.SUSPECT, 1}), "n1", null);
        List<Bytes> taken = new ArrayList<>();
        queue.peek(0, 2, 100, taken);
        queue.take(2, "n1", 2, 100, taken);
        assertThat(taken).hasSize(2); // the suspect message replaced the alive message, and the suspect must receive it
        assertThat(queue.size()).isZero();
        queue.add(Bytes.of(new byte[] {Message.ALIVE, 1}), "n1", null);
        queue.take(2, "n1", 2, 100, taken);
        assertThat(taken).hasSize(2);
        queue.take(2, "n2", 2, 100, taken);
        assertThat(taken).hasSize(3);
    }
}
