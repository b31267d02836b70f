package dev.grapevine.stack;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.protocol.Protocol;
import dev.grapevine.protocol.ProtocolNet;
import dev.grapevine.protocol.SequenceRange;
import dev.grapevine.protocol.TimedOut;
import dev.grapevine.stack.SyncMessage.ProtocolRange;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests when a joining node counts as caught up. */
class InitialSyncTest {
    private static final long SECOND = 1_000_000_000L;
    private static final int WRITER = 0;
    private static final ProtocolRange ONLY_THE_WRITERS = new ProtocolRange(40, new SequenceRange(7, 1, 2));

    /** Only the writer has its second message. */
    private final ProtocolNet<SyncMessage, SyncCommand, InitialSync> net = new ProtocolNet<>(
            SyncMessage::decode,
            (self, random) -> new InitialSync(
                    () -> List.of(new ProtocolRange(
                            40, new SequenceRange(7, 1, self.name().endsWith("" + WRITER) ? 2 : 1))),
                    local -> local.range().last() == 1,
                    (awaited, latest) -> new ProtocolRange(40, latest)),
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

    @Test
    void aResponseThatArrivesAfterItsSenderHasFailedHoldsNobodyUp() {
        net.add(4);
        net.run(SECOND);
        net.crash(WRITER);
        net.run(SECOND);
        ProtocolNet.Reply reply = net.submit(3, new SyncCommand.Await(60 * SECOND));
        var late = new SyncMessage.Response(false, List.of(), false, List.of(ONLY_THE_WRITERS), 0);
        net.inject(3, new Protocol.Input.Received<>(net.address(WRITER), late));

        net.run(3 * SECOND);

        assertThat(reply.isDone()).isTrue();
        assertThat(reply.result()).isEqualTo(true);
    }

    @Test
    void aNewcomerAsksAgainWhenAMemberFailsThatOnlyAnotherHasHeardFrom() {
        net.add(3);
        net.run(SECOND);
        net.network().packetFilter((from, to) -> from != WRITER && to != WRITER);
        ProtocolNet.Reply reply = net.submit(2, new SyncCommand.Await(60 * SECOND));
        net.run(SECOND / 10); // n1 responds that it knows of no member that is in sync
        var inSync = new SyncMessage.Response(
                true, List.of(new SyncMessage.Identity("n0", 1)), false, List.of(ONLY_THE_WRITERS), 0);
        net.inject(1, new Protocol.Input.Received<>(net.address(WRITER), inSync));

        net.crash(WRITER);
        net.run(3 * SECOND);

        assertThat(reply.isDone()).as("it has assumed a cold start").isFalse();
    }

    @Test
    void aLaterResponseRenewsWhatIsAwaited() {
        net.add(2);
        net.run(SECOND);
        net.network().packetFilter((from, to) -> false);
        ProtocolNet.Reply reply = net.submit(1, new SyncCommand.Await(60 * SECOND));
        for (ProtocolRange range : List.of(ONLY_THE_WRITERS, new ProtocolRange(40, new SequenceRange(7, 1, 1)))) {
            assertThat(reply.isDone()).isFalse();
            var inSync = new SyncMessage.Response(
                    true, List.of(new SyncMessage.Identity("n0", 1)), false, List.of(range), 0);
            net.inject(1, new Protocol.Input.Received<>(net.address(WRITER), inSync));
        }
        assertThat(reply.isDone()).isTrue();
    }

    @Test
    void aTimeoutNamesALiveMemberWhoseResponseIsOutdated() {
        net.add(2);
        net.run(SECOND);
        net.network().packetFilter((from, to) -> false);
        ProtocolNet.Reply reply = net.submit(1, new SyncCommand.Await(SECOND));
        var knowsOfOne = new SyncMessage.Response(false, List.of(), true, List.of(), 0);
        net.inject(1, new Protocol.Input.Received<>(net.address(0), knowsOfOne));

        net.run(2 * SECOND);

        assertThat(reply.result()).isEqualTo(new TimedOut("no member that is in sync can be reached", List.of("n0")));
    }

    @Test
    void aResponseFromBeforeTheReadyMemberRestartedDoesNotProveAColdStart() {
        net.add(3);
        net.run(SECOND);
        net.network().packetFilter((from, to) -> from != 1 && to != 1);
        ProtocolNet.Reply reply = net.submit(2, new SyncCommand.Await(60 * SECOND));
        var inSync = new SyncMessage.Response(true, List.of(new SyncMessage.Identity("n0", 1)), false, List.of(), 0);
        net.inject(2, new Protocol.Input.Received<>(net.address(WRITER), inSync));
        net.restart(WRITER);
        net.run(0);
        // n1 may have become ready since it sent this.
        var late = new SyncMessage.Response(false, List.of(), false, List.of(), 0);
        var restarted = new SyncMessage.Response(false, List.of(), false, List.of(), 1);

        net.inject(2, new Protocol.Input.Received<>(net.address(1), late));
        net.inject(2, new Protocol.Input.Received<>(net.address(WRITER), restarted));

        assertThat(reply.isDone()).as("it has assumed a cold start").isFalse();
    }
}
