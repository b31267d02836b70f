package dev.grapevine.swim;

import static dev.grapevine.swim.Members.address;
import static dev.grapevine.swim.Members.member;
import static dev.grapevine.swim.Members.random;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Profile;
import dev.grapevine.membership.Status;
import dev.grapevine.swim.Membership.Effect;
import dev.grapevine.swim.Membership.Input;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * Tests how members return after a partition heals. Members 1 to 10 are on this node's side; members from 11 on are
 * marked as failed.
 */
class PartitionHealTest {
    private static final long MS = 1_000_000;
    private static final MembershipSettings LAN = MembershipSettings.of(Profile.LAN);

    private final Membership node = new Membership(member(0), LAN, random(1));
    private long now = MS;

    private List<Effect> receive(int from, Message message) {
        return handle(new Input.Received(ReturnAddress.datagram(address(from)), message));
    }

    private List<Effect> handle(Input input) {
        List<Effect> effects = new ArrayList<>();
        node.handle(input, now, effects);
        return effects;
    }

    private void addMembers(int failed) {
        for (int id = 1; id <= 10; id++) receive(id, new Message.Update.Alive(member(id), 0));
        for (int id = 11; id < 11 + failed; id++)
            receive(1, new Message.MemberRecord(member(id, 1000, 0, Status.FAILED)));
        assertThat(node.liveMembers()).isEqualTo(11);
        node.queue().drain(update -> true, 1);
        assertThat(node.queue().size()).isZero();
    }

    private static Member refuted(int id) {
        return member(id, 1000, 1, Status.ALIVE);
    }

    private static Message.Announce returned(List<Member> members) {
        return new Message.Announce(0, 0, -1, Message.Announce.Kind.RETURNED, members, List.of());
    }

    private static <T extends Message> Map<Address, T> sent(List<Effect> effects, Class<T> type) {
        Map<Address, T> found = new LinkedHashMap<>();
        for (Effect effect : effects)
            if (effect instanceof Effect.Send(ReturnAddress to, Message message) && type.isInstance(message))
                found.put(to.address(), type.cast(message));
        return found;
    }

    /** Lets a peer's table list the failed members as alive. The node probes them, and they ack. */
    private List<Effect> recoverFailedMembers(int failed) {
        List<Effect> effects = new ArrayList<>();
        for (int id = 11; id < 11 + failed; id++) effects.addAll(receive(1, new Message.MemberRecord(member(id))));
        Map<Address, Message.Ping> pings = sent(effects, Message.Ping.class);
        now += MS;
        for (int id = 11; id < 11 + failed; id++) {
            Message.Ping ping = pings.get(address(id));
            assertThat(ping.digest())
                    .as("bulk probes must not trigger table comparisons")
                    .isZero();
            receive(id, new Message.Ack(ping.sequence(), 77));
            receive(id, new Message.Update.Alive(refuted(id), 0));
        }
        assertThat(node.liveMembers()).isEqualTo(11 + failed);
        now += LAN.gossipIntervalNanos() / 4;
        return handle(new Input.Tick());
    }

    @Test
    void manyRecoveredMembersAreAnnouncedTogetherToBothSides() {
        addMembers(12);
        Map<Address, Message.Announce> announcements = sent(recoverFailedMembers(12), Message.Announce.class);
        assertThat(announcements).as("two subtrees on each side").hasSize(4);
        assertThat(announcements.keySet().stream().filter(to -> to.compareTo(address(11)) >= 0))
                .hasSize(2);
        for (Message.Announce returned : announcements.values())
            assertThat(returned.members()).hasSize(12);
        assertThat(node.queue().size()).as("announced members need no gossip").isZero();
    }

    @Test
    void aFewRecoveredMembersAreSpreadByGossip() {
        addMembers(7);
        assertThat(sent(recoverFailedMembers(7), Message.Announce.class)).isEmpty();
        assertThat(node.queue().size()).isEqualTo(7);
    }

    @Test
    void aReceiverForwardsRecoveredMembersToItsOwnSideOnly() {
        addMembers(12);
        List<Member> members =
                IntStream.range(11, 23).mapToObj(PartitionHealTest::refuted).toList();
        Message.Announce returned = returned(members);
        assertThat(sent(receive(1, returned), Message.Announce.class).keySet())
                .hasSize(2)
                .allMatch(to -> to.compareTo(address(11)) < 0);
        assertThat(node.liveMembers()).isEqualTo(23);
        assertThat(sent(receive(2, returned), Message.Announce.class)).isEmpty();
    }

    @Test
    void aReturnedMemberForwardsTheListToOtherReturnedMembers() {
        addMembers(0);
        List<Member> members = IntStream.range(0, 9)
                .mapToObj(id -> id == 0 ? member(0) : refuted(id))
                .toList();
        assertThat(sent(receive(1, returned(members)), Message.Announce.class).keySet())
                .hasSize(2)
                .allMatch(to -> to.compareTo(address(9)) < 0);
    }

    @Test
    void anAnnouncementDoesNotResurrectAFailedMember() {
        addMembers(3);
        receive(1, returned(List.of(member(11, 1000, 5, Status.FAILED))));
        assertThat(node.liveMembers()).isEqualTo(11);
    }
}
