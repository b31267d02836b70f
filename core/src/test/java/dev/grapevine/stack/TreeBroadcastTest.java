package dev.grapevine.stack;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Address;
import dev.grapevine.protocol.ProtocolNet;
import dev.grapevine.protocol.Subtree;
import dev.grapevine.wire.Encodable;
import dev.grapevine.wire.Fields;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class TreeBroadcastTest {
    private static final long BYTES_PER_SECOND = 1 << 20;

    private record IntMessage(int value) implements Encodable {
        @Override
        public IntMessage visitFields(Fields f) {
            return new IntMessage(f.i32(value));
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 9, 50, 300})
    void everyMemberReceivesEachMessageOnceWithinSixHops(int nodes) {
        ProtocolNet<TreeBroadcast.Packet, TreeBroadcast.Start, TreeBroadcast> net = new ProtocolNet<>(
                body -> TreeBroadcast.Packet.decode(body, (number, inner) -> new IntMessage(inner.getInt())),
                (self, random) -> new TreeBroadcast(BYTES_PER_SECOND, true),
                Long.getLong("grapevine.seed", 7));
        net.add(nodes);
        net.network().delay(1_000_000, 1_000_000);
        net.run(1_000_000_000L);
        List<Integer> receivers = new ArrayList<>();
        net.observe(new ProtocolNet.Observer<>() {
            @Override
            public void sent(int from, int to, TreeBroadcast.Packet message, int sizeBytes) {
                assertThat(((TreeBroadcast.Message) message).origin()).isEqualTo(net.address(nodes / 2));
                receivers.add(to);
            }
        });
        net.submit(nodes / 2, new TreeBroadcast.Start(33, new IntMessage(5)));
        net.run(6_000_000); // six hops
        assertThat(receivers).hasSize(nodes - 1).doesNotHaveDuplicates().doesNotContain(nodes / 2);
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 1, -1, Long.MIN_VALUE})
    void aForgedRingRangeCausesAtMostOneMessagePerMember(long length) {
        ProtocolNet<TreeBroadcast.Packet, TreeBroadcast.Start, TreeBroadcast> net = new ProtocolNet<>(
                body -> TreeBroadcast.Packet.decode(body, (number, inner) -> new IntMessage(inner.getInt())),
                (self, random) -> new TreeBroadcast(BYTES_PER_SECOND, true),
                Long.getLong("grapevine.seed", 7));
        net.add(50);
        net.run(1_000_000_000L);
        TreeBroadcast.Message forged =
                new TreeBroadcast.Message(Address.loopback(1), new Subtree(0, length), 0, 33, new IntMessage(5));
        net.inject(3, new dev.grapevine.protocol.Protocol.Input.Received<>(net.address(4), forged));
        net.run(1_000_000_000L);
        assertThat(net.messages()).isLessThan(50);
    }

    @Test
    void forwardingOfForgedMessagesIsRateLimited() {
        ProtocolNet<TreeBroadcast.Packet, TreeBroadcast.Start, TreeBroadcast> net = new ProtocolNet<>(
                body -> TreeBroadcast.Packet.decode(body, (number, inner) -> new IntMessage(inner.getInt())),
                (self, random) -> new TreeBroadcast(2_000, true),
                Long.getLong("grapevine.seed", 7));
        net.add(50);
        net.run(1_000_000_000L);
        TreeBroadcast.Message forged =
                new TreeBroadcast.Message(net.address(4), new Subtree(0, -1), 0, 33, new IntMessage(5));
        for (int i = 0; i < 10_000; i++)
            net.inject(3, new dev.grapevine.protocol.Protocol.Input.Received<>(Address.loopback(1), forged));
        net.run(100_000_000L);
        assertThat(net.messages()).as("nothing is forwarded for a non-member").isZero();
        for (int i = 0; i < 10_000; i++)
            net.inject(3, new dev.grapevine.protocol.Protocol.Input.Received<>(net.address(4), forged));
        net.run(100_000_000L);
        assertThat(net.bytes()).isBetween(2_000L, 50 * 2_500L);
    }

    /**
     * A node advertises a new address. Until the others know it, they and the node disagree about its ring position.
     */
    @Test
    void aBroadcastTerminatesWhileMembersDisagreeOnAddresses() {
        ProtocolNet<TreeBroadcast.Packet, TreeBroadcast.Start, TreeBroadcast> net = new ProtocolNet<>(
                body -> TreeBroadcast.Packet.decode(body, (number, inner) -> new IntMessage(inner.getInt())),
                (self, random) -> new TreeBroadcast(BYTES_PER_SECOND, true),
                Long.getLong("grapevine.seed", 7));
        net.add(50);
        net.run(1_000_000_000L);
        net.detectionDelay(1_000_000_000_000L);
        for (int node = 0; node < 5; node++) net.changePort(node, 1_000);
        net.observe(new ProtocolNet.Observer<>() {
            @Override
            public void sent(int from, int to, TreeBroadcast.Packet message, int sizeBytes) {
                assertThat(net.messages()).isLessThan(70 * 50);
            }
        });
        for (int node = 0; node < 50; node++) net.submit(node, new TreeBroadcast.Start(33, new IntMessage(5)));
        net.run(1_000_000_000L);
        assertThat(net.messages()).isGreaterThan(40 * 50);
    }

    @Test
    void whatALaterReleaseAddsReachesEveryMember() {
        ProtocolNet<TreeBroadcast.Packet, TreeBroadcast.Start, TreeBroadcast> net = new ProtocolNet<>(
                body -> TreeBroadcast.Packet.decode(body, (number, inner) -> SyncMessage.decode(inner)),
                (self, random) -> new TreeBroadcast(BYTES_PER_SECOND, true),
                7);
        net.add(50);
        net.run(1_000_000_000L);
        List<Integer> sizes = new ArrayList<>();
        net.observe(new ProtocolNet.Observer<>() {
            @Override
            public void sent(int from, int to, TreeBroadcast.Packet message, int sizeBytes) {
                sizes.add(((TreeBroadcast.Message) message).message().sizeBytes());
            }
        });
        int withNewField = 0x0100_7777;
        int ofNewType = 0x7777_7777;
        for (int message : List.of(withNewField, ofNewType))
            net.submit(0, new TreeBroadcast.Start(33, new IntMessage(message)));
        net.run(1_000_000_000L);
        assertThat(sizes).hasSize(2 * 49).containsOnly(Integer.BYTES);
    }
}
