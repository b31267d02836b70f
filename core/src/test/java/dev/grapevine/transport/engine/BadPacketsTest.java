package dev.grapevine.transport.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Address;
import dev.grapevine.core.Effect;
import dev.grapevine.core.Effects;
import dev.grapevine.wire.MalformedPacketException.Reason;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Rejected packets are reported, at most once a minute for each reason. */
@Tag("mutation")
class BadPacketsTest {
    private static final long SECOND = 1_000_000_000L;
    private static final Address PEER = Address.loopback(1);

    @Test
    void rejectionsWithinAMinuteAreSummedUpInTheNextReport() {
        BadPackets packets = new BadPackets();
        Effects effects = new Effects();
        for (long seconds : new long[] {100, 101, 159, 160})
            packets.add(Reason.OTHER_CLUSTER, PEER, seconds * SECOND, effects);
        assertThat(effects.list())
                .containsExactly(
                        new Effect.Publish(new PacketsRejected(PEER, Reason.OTHER_CLUSTER, 1)),
                        new Effect.Publish(new PacketsRejected(PEER, Reason.OTHER_CLUSTER, 3)));
    }
}
