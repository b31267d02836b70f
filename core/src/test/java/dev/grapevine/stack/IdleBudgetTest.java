package dev.grapevine.stack;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.wire.EncryptionKeys;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Checks the idle bandwidth stated in docs/explanation/protocols/native.md, on a lossless network with a delay of 1 ms. */
class IdleBudgetTest {
    private static final int HEADER_BYTES = 28; // IPv4 and UDP

    private long bytes;

    @ParameterizedTest(name = "{0} nodes, encrypted: {1}, at most {2} B/s")
    @CsvSource({"2, false, 89", "20, false, 89", "60, false, 89", "20, true, 143"})
    @Tag("slow")
    void anIdleNodeSendsOnePingAndOneAckASecondInAnyCluster(int size, boolean encrypted, int maxBytesPerSecond) {
        EncryptionKeys keys = encrypted ? EncryptionKeys.of(new byte[EncryptionKeys.KEY_BYTES]) : null;
        NodeNet net = new NodeNet(size, keys) {
            @Override
            void sent(int from, int to, byte[] packet) {
                bytes += packet.length + HEADER_BYTES;
            }
        };
        net.run(60 * NodeNet.SECOND);
        for (NodeMachine node : net.nodes)
            assertThat(node.membership().liveMembers()).isEqualTo(size);
        bytes = 0;
        net.run(100 * NodeNet.SECOND);
        double perNodePerSecond = bytes / 100.0 / size;
        // Coordinates, sent once a minute, account for 3 to 4 B/s. Sequence numbers below 128 take one byte less, and
        // the probe phase may add one probe within the 100 seconds.
        assertThat(perNodePerSecond).isBetween(maxBytesPerSecond - 3.0, maxBytesPerSecond * 1.01);
    }
}
