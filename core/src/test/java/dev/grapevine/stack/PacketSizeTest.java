package dev.grapevine.stack;

import static dev.grapevine.swim.Members.address;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.membership.Tags;
import dev.grapevine.swim.MemberCommand;
import dev.grapevine.wire.EncryptionKeys;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PacketSizeTest {
    private static final int NODES = 80;
    private static final int LAST = NODES - 1;

    /**
     * Packets are filled with piggybacked updates, and joins wait for a handshake. None may exceed the size that is safe
     * without path MTU discovery.
     */
    @ParameterizedTest(name = "with a key: {0}")
    @ValueSource(booleans = {false, true})
    @Tag("slow")
    void membershipStaysWithinTheBasePacketSize(boolean encrypted) {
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
        for (int i = 0; i < LAST; i++) // tags of varying length, so that updates fill a packet completely
        net.command(i, new MemberCommand.SetTags(Tags.of(Map.of("pad_", "x".repeat(i % 20)))));
        net.run(NodeNet.SECOND / 3);
        net.isolated = -1;
        for (int i = 0; i < LAST; i++)
            net.command(i, new MemberCommand.Join(List.of(address(NODES).toString())));
        net.run(NodeNet.SECOND);
        assertThat(maxBytes[0]).isBetween(1_140, 1_200);
    }
}
