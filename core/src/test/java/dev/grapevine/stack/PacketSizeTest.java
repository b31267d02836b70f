package dev.grapevine.stack;

import static dev.grapevine.swim.Members.address;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.membership.Tags;
import dev.grapevine.swim.MemberCommand;
import dev.grapevine.wire.KeyRing;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PacketSizeTest {
    private static final int NODES = 80;
    private static final int LAST = NODES - 1;

    /** The join waits for a proof of the address, with as much news as fits a packet; then an introduction goes before it. */
    @ParameterizedTest(name = "with a key: {0}")
    @ValueSource(booleans = {false, true})
    void aJoinWithMuchNewsFitsAPacket(boolean sealed) {
        int[] most = {0};
        NodeNet net = new NodeNet(NODES, sealed ? KeyRing.of(new byte[KeyRing.KEY_BYTES]) : null) {
            @Override
            void send(int from, int to, byte[] packet) {
                most[0] = Math.max(most[0], packet.length);
                super.send(from, to, packet);
            }
        };
        net.away = LAST;
        net.run(10 * NodeNet.SECOND);
        for (int i = 0; i < LAST; i++) // of different length, so that they fill a packet to its last bytes
        net.command(i, new MemberCommand.SetTags(Tags.of(Map.of("news", "x".repeat(i % 20)))));
        net.run(NodeNet.SECOND / 3);
        net.away = -1;
        for (int i = 0; i < LAST; i++)
            net.command(i, new MemberCommand.Join(List.of(address(NODES).toString())));
        net.run(NodeNet.SECOND);
        assertThat(most[0]).isBetween(1_370, 1_400);
    }
}
