package dev.grapevine.stack;

import static dev.grapevine.swim.Members.address;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.membership.Tags;
import dev.grapevine.swim.MemberCommand;
import dev.grapevine.wire.EncryptionKeys;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PacketSizeTest {
    private static final int NODES = 80;
    private static final int LAST = NODES - 1;

    /**
     * The join is buffered during address validation, filled up with piggybacked updates; a handshake then precedes it.
     */
    @ParameterizedTest(name = "with a key: {0}")
    @ValueSource(booleans = {false, true})
    void aJoinWithManyPiggybackedUpdatesFitsInAPacket(boolean encrypted) {
        int[] maxBytes = {0};
        NodeNet net = new NodeNet(NODES, encrypted ? EncryptionKeys.of(new byte[EncryptionKeys.KEY_BYTES]) : null) {
            @Override
            void send(int from, int to, byte[] packet) {
                maxBytes[0] = Math.max(maxBytes[0], packet.length);
                super.send(from, to, packet);
            }
        };
        net.isolated = LAST;
        net.run(10 * NodeNet.SECOND);
        for (int i = 0; i < LAST; i++) // of different length, so that they fill a packet to its last bytes
        net.command(i, new MemberCommand.SetTags(Tags.of(Map.of("pad_", "x".repeat(i % 20)))));
        net.run(NodeNet.SECOND / 3);
        net.isolated = -1;
        for (int i = 0; i < LAST; i++)
            net.command(i, new MemberCommand.Join(List.of(address(NODES).toString())));
        net.run(NodeNet.SECOND);
        assertThat(maxBytes[0]).isBetween(1_370, 1_400);
    }
}
