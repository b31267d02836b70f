package dev.grapevine.swim;

import static dev.grapevine.swim.DrivenNode.INTERVAL;
import static dev.grapevine.swim.DrivenNode.LAN;
import static dev.grapevine.swim.Members.address;
import static dev.grapevine.swim.Members.member;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.CloseReason;
import dev.grapevine.protocol.MemberHashes;
import dev.grapevine.swim.Membership.Effect;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A seed of a large cluster admits joiners in groups, each of which costs a message to every member. */
@Tag("mutation")
class MassJoinTest {
    private final DrivenNode seed = DrivenNode.withPeers(200);

    private void join(int id) {
        seed.receive(address(id), new Message.Join(member(id), address(0), 0));
    }

    @Test
    void groupsGrowWhileJoinersKeepArriving() {
        List<Integer> groups = new ArrayList<>();
        for (int id = 1_001; id <= 1_100; id++) {
            int before = seed.membership.liveMembers();
            join(id);
            seed.runFor(LAN.gossipIntervalNanos() / 20);
            int admitted = seed.membership.liveMembers() - before;
            if (admitted > 0) groups.add(admitted);
        }
        assertThat(groups).hasSizeBetween(3, 6).isSorted().doesNotHaveDuplicates();
    }

    @Test
    void announcementsOverTcpHaveDistinctSequenceNumbersForTheirAcks() {
        for (int id = 1_001; id <= 1_300; id++) {
            join(id);
            seed.runFor(LAN.gossipIntervalNanos() / 200);
        }
        seed.runFor(INTERVAL);
        assertThat(seed.effects(Effect.SendByStream.class))
                .extracting(Effect.SendByStream::sequence)
                .hasSizeGreaterThan(1)
                .doesNotHaveDuplicates();
    }

    @Test
    void aRetryOverTcpDoesNotBypassItsGroup() {
        join(1_001);
        join(1_002);
        seed.handle(new Membership.Input.Received(
                new ReturnAddress(address(1_002), 7), new Message.Join(member(1_002), address(0), 0)));
        assertThat(seed.sentTo(address(1_002), Message.Announce.class)).isEmpty();
    }

    @Test
    void theRangeOfAnUnreachableMemberGoesToAnother() {
        for (int id = 1_001; id <= 1_100; id++) join(id);
        seed.runFor(INTERVAL);
        Effect.SendByStream lost = seed.effects(Effect.SendByStream.class).getLast();
        seed.clear();
        seed.handle(new Membership.Input.StreamFailed(lost.to(), lost.sequence(), CloseReason.REFUSED));
        assertThat(seed.effects(Effect.SendByStream.class))
                .extracting(Effect.SendByStream::to)
                .hasSize(1)
                .doesNotContain(lost.to());
    }

    @Test
    void aJoinerThatSeveralSeedsAnnounceGetsOneTable() {
        long hash = MemberHashes.hash("n1001");
        for (int id = 1; id <= 3; id++)
            seed.receive(
                    address(id),
                    new Message.Announce(
                            0, hash - 1, hash, Message.Announce.Kind.JOINED, List.of(member(1_001)), List.of()));
        assertThat(seed.effects(Effect.SendByStream.class)).hasSize(1);
    }
}
