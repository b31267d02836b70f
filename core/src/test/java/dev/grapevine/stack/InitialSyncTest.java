package dev.grapevine.stack;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.protocol.ProtocolNet;
import dev.grapevine.protocol.SequenceRange;
import dev.grapevine.stack.SyncMessage.ProtocolRange;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests when a joining node counts as caught up. */
class InitialSyncTest {
    private static final long SECOND = 1_000_000_000L;
    private static final int WRITER = 0;

    /** Only the writer has its second message. */
    private final ProtocolNet<SyncMessage, SyncCommand, InitialSync> net = new ProtocolNet<>(
            SyncMessage::decode,
            (self, random) -> new InitialSync(
                    () -> List.of(new ProtocolRange(
                            40, new SequenceRange(7, 1, self.name().endsWith("" + WRITER) ? 2 : 1))),
                    local -> local.range().last() == 1),
            3);

    @Test
    void aJoinerDoesNotWaitForDataThatOnlyADeadMemberHad() {
        net.add(4);
        net.run(SECOND);
        ProtocolNet.Reply reply = net.submit(3, new SyncCommand.Await(60 * SECOND));
        net.run(SECOND / 2);
        assertThat(reply.isDone()).as("the writer may still send it").isFalse();
        net.crash(WRITER);
        net.run(3 * SECOND);
        assertThat(reply.isDone()).isTrue();
        assertThat(reply.result()).isEqualTo(true);
    }
}
