package dev.grapevine.swim;

import static dev.grapevine.swim.Members.address;
import static dev.grapevine.swim.Members.member;
import static dev.grapevine.swim.Members.random;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Address;
import dev.grapevine.core.CloseReason;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipSettings;
import dev.grapevine.membership.Status;
import dev.grapevine.swim.Membership.Effect;
import dev.grapevine.swim.Membership.Input;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Newcomers are welcomed one by one, or as a group through a tree. */
class AdmissionTest {
    private static final long MS = 1_000_000;
    private static final MembershipSettings LAN = MembershipSettings.of(MembershipSettings.Profile.LAN);

    private final Membership seed = new Membership(member(0), LAN, random(1));
    private long now = MS;

    private List<Effect> give(Membership node, Input input) {
        List<Effect> effects = new ArrayList<>();
        node.handle(input, now, effects);
        return effects;
    }

    private List<Effect> join(int id) {
        return give(seed, new Input.Received(Route.datagram(address(id)), new Message.Join(member(id), address(0))));
    }

    private List<Effect> tick() {
        return give(seed, new Input.Tick());
    }

    /** Messages of one type, sent by datagram or by stream, by receiver. */
    private static <T extends Message> Map<Address, T> sent(List<Effect> effects, Class<T> type) {
        Map<Address, T> found = new LinkedHashMap<>();
        for (Effect effect : effects) {
            if (effect instanceof Effect.Send(Route to, Message message) && type.isInstance(message))
                found.put(to.address(), type.cast(message));
            if (effect instanceof Effect.SendByStream(Address to, int sequence, Message message, long timeout)
                    && type.isInstance(message)) found.put(to, type.cast(message));
        }
        return found;
    }

    private void know(int from, int to) {
        for (int id = from; id <= to; id++)
            give(seed, new Input.Received(Route.datagram(address(id)), new Message.Update.Alive(member(id), 0)));
    }

    @Test
    void aSingleJoinerGetsTheTableAtOnce() {
        know(11, 13);
        List<Effect> answer = join(1);
        assertThat(sent(answer, Message.Announce.class)).containsOnlyKeys(address(1));
        assertThat(sent(answer, Message.Announce.class).get(address(1)).others())
                .hasSize(4);
        now += LAN.gossipIntervalNanos();
        tick();
        assertThat(sent(join(2), Message.Announce.class)).containsOnlyKeys(address(2));
    }

    @Test
    void joinersInQuickSuccessionAreLetInTogether() {
        join(1);
        for (int id = 2; id <= 6; id++) assertThat(join(id)).as("n%d waits", id).isEmpty();
        assertThat(seed.liveMembers()).isEqualTo(2);
        now += LAN.gossipIntervalNanos() / 200;
        List<Effect> together = tick();
        assertThat(seed.liveMembers()).isEqualTo(7);
        Map<Address, Message.Announce> admits = sent(together, Message.Announce.class);
        assertThat(admits).as("one branch for each").hasSize(6);
        for (Message.Announce admit : admits.values())
            assertThat(admit.members()).hasSize(5);
    }

    @Test
    void aRepeatedJoinIsAnsweredOnlyWhenTheTableIsOverdue() {
        join(1);
        for (int id = 2; id <= 6; id++) join(id);
        now += LAN.gossipIntervalNanos() / 4;
        tick();
        now += LAN.seedRetryNanos() / 4;
        assertThat(sent(join(3), Message.Announce.class)).isEmpty();
        now += LAN.seedRetryNanos();
        assertThat(sent(join(3), Message.Announce.class)).containsKey(address(3));
    }

    @ParameterizedTest(name = "{0} members")
    @CsvSource({"1, 60", "200, 0"})
    void onlyALargeClusterMakesALongSeriesOfSingleJoinersWait(int members, int letInAtOnce) {
        know(101, 99 + members);
        tick();
        int letIn = 0;
        for (int id = 1; id <= 60; id++) {
            if (sent(join(id), Message.Announce.class).containsKey(address(id))) letIn++;
            now += LAN.gossipIntervalNanos() / 100;
        }
        assertThat(letIn).isEqualTo(letInAtOnce);
        now += LAN.gossipIntervalNanos() / 4;
        tick();
        assertThat(seed.liveMembers()).isEqualTo(members + 60);
    }

    @Test
    void twoWaitingJoinersAreLetInOneByOne() {
        join(1);
        join(2);
        join(3);
        now += LAN.gossipIntervalNanos() / 200;
        assertThat(sent(tick(), Message.Announce.class)).containsOnlyKeys(address(2), address(3));
    }

    @Test
    void theTreeAnnouncesSingleJoinersToEverybodyWithoutTables() {
        know(11, 19);
        for (int id = 1; id <= 6; id++) {
            assertThat(sent(join(id), Message.Announce.class)).containsOnlyKeys(address(id));
            now += LAN.gossipIntervalNanos() / 100;
        }
        now += LAN.gossipIntervalNanos() / 8;
        Map<Address, Message.Announce> admits = sent(tick(), Message.Announce.class);
        assertThat(admits).as("eight branches").hasSize(8);
        for (Message.Announce admit : admits.values()) {
            assertThat(admit.kind()).isEqualTo(Message.Announce.Kind.JOINED_SINGLY);
            assertThat(admit.members()).extracting(Member::name).containsExactly("n1", "n2", "n3", "n4", "n5", "n6");
            assertThat(admit.others()).isEmpty();
        }
    }

    @Test
    void oldNewsIsNotForwarded() {
        know(1, 9);
        Input received = new Input.Received(
                Route.datagram(address(1)),
                new Message.Announce(
                        0, 0, -1, Message.Announce.Kind.JOINED_SINGLY, List.of(member(3), member(30)), List.of()));
        assertThat(sent(give(seed, received), Message.Announce.class)).hasSize(8);
        now += 11 * LAN.gossipIntervalNanos();
        assertThat(sent(give(seed, received), Message.Announce.class))
                .as("kept and sent again")
                .isEmpty();
    }

    @Test
    void aJoinByStreamIsAnsweredWithTheWholeTable() {
        for (int id = 1; id <= 200; id++)
            give(seed, new Input.Received(Route.datagram(address(id)), new Message.Update.Alive(member(id), 0)));
        Route stream = new Route(address(999), -7);
        List<Effect> answer = give(seed, new Input.Received(stream, new Message.Join(member(300), address(0))));
        Message.Announce admit = sent(answer, Message.Announce.class).get(address(999));
        assertThat(admit.others()).hasSize(201);
    }

    @Test
    void aListDoesNotReviveAFailedMember() {
        Member failed = member(5, 1000, 0, Status.FAILED);
        give(
                seed,
                new Input.Received(
                        Route.datagram(address(1)),
                        new Message.Announce(
                                0, 0, -1, Message.Announce.Kind.JOINED, List.of(failed), List.of(failed))));
        assertThat(seed.liveMembers()).isEqualTo(1);
    }

    @Test
    void aListByStreamIsAcknowledgedOnThatStream() {
        Route stream = new Route(address(9), -3);
        List<Effect> answer = give(
                seed,
                new Input.Received(
                        stream,
                        new Message.Announce(
                                20_000, 5, 5, Message.Announce.Kind.JOINED, List.of(member(1)), List.of())));
        assertThat(answer).contains(new Effect.Send(stream, new Message.Ack(20_000, 0)));
    }

    /**
     * The tree among real machines: one member brings each newcomer the table and the news, and an unreachable member
     * costs no more than its branch.
     */
    @ParameterizedTest(name = "{0} newcomers")
    @ValueSource(ints = {3, 5, 31, 32, 64, 300})
    void everyNewcomerGetsTheTableOnceAndTheSeedSendsNoMoreThanOthers(int newcomers) {
        Map<Address, Membership> nodes = new LinkedHashMap<>();
        join(1);
        for (int id = 2; id < newcomers + 2; id++) {
            nodes.put(address(id), new Membership(member(id), LAN, random(id)));
            join(id);
        }
        now += LAN.gossipIntervalNanos() / 200;
        ArrayDeque<Object[]> way = new ArrayDeque<>();
        Map<Address, Set<Address>> senders = new LinkedHashMap<>();
        Address deaf = address(newcomers / 2 + 1);
        carry(tick(), way, address(0));
        assertThat(way.stream().map(each -> each[1]).distinct().count()).isLessThanOrEqualTo(8);
        for (Object[] one; (one = way.poll()) != null; ) {
            Address from = (Address) one[0];
            Effect.SendByStream stream = one[2] instanceof Effect.SendByStream s ? s : null;
            Address to = (Address) one[1];
            Membership node = nodes.get(to);
            if (to.equals(deaf)) {
                // Only a stream reports its failure. A datagram to the unreachable member is lost together with its
                // branch.
                if (stream != null) {
                    Membership sender = from.equals(address(0)) ? seed : nodes.get(from);
                    carry(
                            give(sender, new Input.StreamFailed(to, stream.sequence(), CloseReason.TIMED_OUT)),
                            way,
                            from);
                }
                continue;
            }
            if (node == null) continue; // n1 joined before and is not simulated
            Message.Announce message =
                    (Message.Announce) (stream != null ? stream.message() : ((Effect.Send) one[2]).message());
            if (!message.others().isEmpty())
                senders.computeIfAbsent(to, none -> new LinkedHashSet<>()).add(from);
            Route route = stream != null ? new Route(from, -1) : Route.datagram(from);
            carry(give(node, new Input.Received(route, message)), way, to);
            if (!way.isEmpty()) continue;
            now += LAN.gossipIntervalNanos() / 8;
            carry(tick(), way, address(0)); // the next part of a large group
        }
        int whole = 0;
        for (Membership node : nodes.values()) if (node.liveMembers() == newcomers + 2) whole++;
        for (Set<Address> each : senders.values()) assertThat(each).hasSize(1);
        // By stream only the unreachable member misses the news; by datagram its whole branch does.
        if (newcomers >= 64) assertThat(whole).isGreaterThanOrEqualTo(newcomers - 1 - newcomers / 8);
    }

    private static void carry(List<Effect> effects, ArrayDeque<Object[]> way, Address from) {
        for (Effect effect : effects) {
            if (effect instanceof Effect.SendByStream s && s.message() instanceof Message.Announce)
                way.add(new Object[] {from, s.to(), s});
            if (effect instanceof Effect.Send send && send.message() instanceof Message.Announce)
                way.add(new Object[] {from, send.to().address(), send});
        }
    }
}
