package dev.grapevine.swim;

import static dev.grapevine.swim.Members.address;
import static dev.grapevine.swim.Members.random;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.membership.Member;
import dev.grapevine.swim.Message.Overlay;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A node with room for more neighbors asks the peers in its passive view. */
@Tag("mutation")
class ActiveViewRefillTest {
    private static final long SHUFFLE_NANOS = 1_000;

    private final HyParView node =
            new HyParView(address(0), HyParView.Settings.of(SHUFFLE_NANOS, 10 * SHUFFLE_NANOS), random(1));
    private final List<HyParView.Effect> effects = new ArrayList<>();

    private void receive(int from, HyParView.Message message, long nowNanos) {
        effects.clear();
        node.handle(new HyParView.Input.Received(address(from), message), nowNanos, effects);
    }

    private static HyParView.Effect neighborRequest(int to) {
        return new HyParView.Effect.Send(address(to), new HyParView.Message.Neighbor(false));
    }

    @Test
    void aJoinTriggersARefill() {
        receive(1, new HyParView.Message.ShuffleReply(List.of(address(2))), 0);
        receive(3, new HyParView.Message.Join(), 0);
        assertThat(effects).contains(neighborRequest(2));
    }

    @Test
    void aPeerThatHadNoRoomIsAskedAgainAtEachShuffle() {
        receive(1, new HyParView.Message.Join(), 0);
        node.handle(new HyParView.Input.Candidates(List.of(address(2))), 0, effects);
        for (long now = 0; now < 3 * SHUFFLE_NANOS; now += SHUFFLE_NANOS) {
            receive(2, new HyParView.Message.NeighborReply(false), now);
            assertThat(effects).isEmpty();
            node.handle(new HyParView.Input.Tick(), now + SHUFFLE_NANOS, effects);
            assertThat(effects).contains(neighborRequest(2));
        }
    }

    @Test
    void aNeighborThatHasJustMadeRoomIsNotAskedAtOnce() {
        DrivenNode driven = new DrivenNode(Members.member(0), DrivenNode.LAN.withPartialView());
        Member peer = Members.member(1);
        driven.receive(peer.address(), new Overlay(peer, new HyParView.Message.Neighbor(true)));
        driven.clear();
        driven.receive(peer.address(), new Overlay(peer, new HyParView.Message.Disconnect()));
        assertThat(driven.sent(Overlay.class)).isEmpty();
    }

    @Test
    void aPeerThatAcksFromAnotherPortStaysInThePassiveView() {
        DrivenNode driven = new DrivenNode(Members.member(0), DrivenNode.LAN.withPartialView());
        for (int id = 1; id <= 6; id++)
            driven.receive(Members.address(id), new Overlay(Members.member(id), new HyParView.Message.Neighbor(false)));
        driven.silence(6);
        for (int interval = 0; interval < 300; interval++) {
            driven.clear();
            driven.runFor(DrivenNode.INTERVAL);
            for (Message.Ping ping : driven.sentTo(address(6), Message.Ping.class))
                driven.receive(address(6).withPort(40_000), new Message.Ack(ping.sequence(), 0));
        }
        assertThat(driven.membership.passiveView()).containsExactly(address(6));
    }

    @Test
    void aDeadPeerLeavesThePassiveViewBeforeItIsNeeded() {
        DrivenNode driven = new DrivenNode(Members.member(0), DrivenNode.LAN.withPartialView());
        for (int id = 1; id <= 6; id++)
            driven.receive(Members.address(id), new Overlay(Members.member(id), new HyParView.Message.Neighbor(false)));
        assertThat(driven.membership.passiveView()).containsExactly(Members.address(6));
        driven.silence(6);
        driven.runFor(300 * DrivenNode.INTERVAL); // it takes two checks, and each interval has a chance of 1 in 10
        assertThat(driven.membership.passiveView()).isEmpty();
    }
}
