package dev.grapevine.swim;

import static dev.grapevine.swim.Members.address;
import static dev.grapevine.swim.Members.member;
import static dev.grapevine.swim.Members.random;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Address;
import dev.grapevine.core.CloseReason;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Profile;
import dev.grapevine.membership.Status;
import dev.grapevine.protocol.MemberHashes;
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

/** Tests that a seed admits joiners one by one, or in batches announced over a broadcast tree. */
class JoinHandlerTest {
    private static final long MS = 1_000_000;
    private static final MembershipSettings LAN = MembershipSettings.of(Profile.LAN);

    private final Membership seed = new Membership(member(0), LAN, random(1));
    private long now = MS;

    private List<Effect> handle(Membership node, Input input) {
        List<Effect> effects = new ArrayList<>();
        node.handle(input, now, effects);
        return effects;
    }

    private List<Effect> join(int id) {
        return handle(
                seed,
                new Input.Received(ReturnAddress.datagram(address(id)), new Message.Join(member(id), address(0), 0)));
    }

    private List<Effect> tick() {
        return handle(seed, new Input.Tick());
    }

    /** Returns the messages of one type that were sent over UDP or TCP, keyed by receiver. */
    private static <T extends Message> Map<Address, T> sent(List<Effect> effects, Class<T> type) {
        Map<Address, T> found = new LinkedHashMap<>();
        for (Effect effect : effects) {
            if (effect instanceof Effect.Send(ReturnAddress to, Message message) && type.isInstance(message))
                found.put(to.address(), type.cast(message));
            if (effect instanceof Effect.SendByStream(Address to, int sequence, Message message, long timeout)
                    && type.isInstance(message)) found.put(to, type.cast(message));
        }
        return found;
    }

    private void addMembers(int from, int to) {
        for (int id = from; id <= to; id++)
            handle(
                    seed,
                    new Input.Received(ReturnAddress.datagram(address(id)), new Message.Update.Alive(member(id), 0)));
    }

    @Test
    void aSingleJoinerGetsTheTableAtOnce() {
        addMembers(11, 13);
        List<Effect> effects = join(1);
        assertThat(sent(effects, Message.Announce.class)).containsOnlyKeys(address(1));
        assertThat(sent(effects, Message.Announce.class).get(address(1)).others())
                .hasSize(4);
        now += LAN.gossipIntervalNanos();
        tick();
        assertThat(sent(join(2), Message.Announce.class)).containsOnlyKeys(address(2));
    }

    @Test
    void joinersInQuickSuccessionAreAdmittedTogether() {
        join(1);
        for (int id = 2; id <= 6; id++) assertThat(join(id)).as("n%d waits", id).isEmpty();
        assertThat(seed.liveMembers()).isEqualTo(2);
        now += LAN.gossipIntervalNanos() / 200;
        List<Effect> effects = tick();
        assertThat(seed.liveMembers()).isEqualTo(7);
        Map<Address, Message.Announce> announcements = sent(effects, Message.Announce.class);
        assertThat(announcements).as("one subtree per member").hasSize(6);
        for (Message.Announce announcement : announcements.values())
            assertThat(announcement.members()).hasSize(5);
    }

    @Test
    void aRetriedJoinGetsAReplyOnlyWhenTheTableIsOverdue() {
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
    void aSteadyStreamOfJoinersIsBatchedOnlyInALargeCluster(int members, int admittedImmediately) {
        addMembers(101, 99 + members);
        tick();
        int admitted = 0;
        for (int id = 1; id <= 60; id++) {
            if (sent(join(id), Message.Announce.class).containsKey(address(id))) admitted++;
            now += LAN.gossipIntervalNanos() / 100;
        }
        assertThat(admitted).isEqualTo(admittedImmediately);
        now += LAN.gossipIntervalNanos() / 4;
        tick();
        assertThat(seed.liveMembers()).isEqualTo(members + 60);
    }

    @Test
    void twoWaitingJoinersAreAdmittedOneByOne() {
        join(1);
        join(2);
        join(3);
        now += LAN.gossipIntervalNanos() / 200;
        assertThat(sent(tick(), Message.Announce.class)).containsOnlyKeys(address(2), address(3));
    }

    @Test
    void individuallyAdmittedJoinersAreBroadcastWithoutTheTable() {
        addMembers(11, 19);
        for (int id = 1; id <= 6; id++) {
            assertThat(sent(join(id), Message.Announce.class)).containsOnlyKeys(address(id));
            now += LAN.gossipIntervalNanos() / 100;
        }
        now += LAN.gossipIntervalNanos() / 8;
        Map<Address, Message.Announce> announcements = sent(tick(), Message.Announce.class);
        assertThat(announcements).as("the tree's fanout is 8").hasSize(8);
        for (Message.Announce announcement : announcements.values()) {
            assertThat(announcement.kind()).isEqualTo(Message.Announce.Kind.JOINED_SINGLY);
            assertThat(announcement.members())
                    .extracting(Member::name)
                    .containsExactly("n1", "n2", "n3", "n4", "n5", "n6");
            assertThat(announcement.others()).isEmpty();
        }
    }

    @Test
    void anOldAnnouncementIsNotForwarded() {
        addMembers(1, 9);
        Input received = new Input.Received(
                ReturnAddress.datagram(address(1)),
                new Message.Announce(
                        0, 0, -1, Message.Announce.Kind.JOINED_SINGLY, List.of(member(3), member(30)), List.of()));
        assertThat(sent(handle(seed, received), Message.Announce.class)).hasSize(8);
        now += 11 * LAN.gossipIntervalNanos();
        assertThat(sent(handle(seed, received), Message.Announce.class))
                .as("a replay")
                .isEmpty();
    }

    @Test
    void anAnnouncementForTheLastOwnerOfThisAddressStaysWithinItsRange() {
        addMembers(1, 9);
        for (int id = 1; id <= 9; id++) {
            long hash = MemberHashes.hash(member(id).name());
            Input received = new Input.Received(
                    ReturnAddress.datagram(address(1)),
                    new Message.Announce(
                            0, hash - 1, hash, Message.Announce.Kind.JOINED_SINGLY, List.of(member(30)), List.of()));
            assertThat(sent(handle(seed, received), Message.Announce.class)).hasSize(1);
        }
    }

    @Test
    void aJoinOverTcpGetsTheWholeTable() {
        for (int id = 1; id <= 200; id++)
            handle(
                    seed,
                    new Input.Received(ReturnAddress.datagram(address(id)), new Message.Update.Alive(member(id), 0)));
        ReturnAddress stream = new ReturnAddress(address(999), -7);
        List<Effect> effects = handle(seed, new Input.Received(stream, new Message.Join(member(300), address(0), 0)));
        Message.Announce announcement = sent(effects, Message.Announce.class).get(address(999));
        assertThat(announcement.others()).hasSize(201);
    }

    @Test
    void aJoinerOverTcpLearnsThatItAdvertisesAContainerBridge() {
        Address bridge = Address.ipv4(0xAC11_0001, 7946);
        Address reachable = new Address(0xFD00L << 48, 2, 7946, true);
        Membership joiner = new Membership(member(1).withAddress(bridge, 0), LAN, random(2));
        handle(
                joiner,
                new Input.CommandReceived(
                        new MemberCommand.SetListenAddresses(List.of(bridge, reachable), List.of(bridge))));
        ReturnAddress stream = new ReturnAddress(reachable.withPort(50_000), -7);
        List<Effect> replies = handle(seed, new Input.Received(stream, new Message.Join(joiner.self(), address(0), 0)));
        handle(
                joiner,
                new Input.Received(
                        new ReturnAddress(address(0), 1),
                        sent(replies, Message.ObservedAddress.class).get(stream.address())));
        assertThat(joiner.self().addresses()).containsExactly(reachable);
    }

    @Test
    void aPublishedAddressOutlastsAChangeOfTheInterfaces() {
        DrivenNode node = behindPortMapping();
        node.command(new MemberCommand.SetListenAddresses(List.of(address(0), address(41))));
        assertThat(node.membership.self().addresses()).containsExactly(address(40));
    }

    @Test
    void aPublishedAddressOutlastsAPeerThatSeesTheLocalOne() {
        DrivenNode node = behindPortMapping();
        node.receive(address(1), new Message.ObservedAddress(address(0)));
        assertThat(node.membership.self().addresses()).containsExactly(address(40));
    }

    private static DrivenNode behindPortMapping() {
        DrivenNode node = DrivenNode.withPeers(1);
        node.command(new MemberCommand.SetListenAddresses(List.of(address(0))));
        node.command(new MemberCommand.SetAddress(address(40)));
        return node;
    }

    @Test
    void anAnnouncementDoesNotResurrectAFailedMember() {
        Member failed = member(5, 1000, 0, Status.FAILED);
        handle(
                seed,
                new Input.Received(
                        ReturnAddress.datagram(address(1)),
                        new Message.Announce(
                                0, 0, -1, Message.Announce.Kind.JOINED, List.of(failed), List.of(failed))));
        assertThat(seed.liveMembers()).isEqualTo(1);
    }

    @Test
    void anAnnouncementOverTcpIsAckedOnItsStream() {
        ReturnAddress stream = new ReturnAddress(address(9), -3);
        List<Effect> effects = handle(
                seed,
                new Input.Received(
                        stream,
                        new Message.Announce(
                                20_000, 5, 5, Message.Announce.Kind.JOINED, List.of(member(1)), List.of())));
        assertThat(effects).contains(new Effect.Send(stream, new Message.Ack(20_000, 0)));
    }

    /**
     * Runs the broadcast tree on real {@link Membership} instances. Each joiner gets the member table from one sender,
     * and an unreachable member affects at most its subtree.
     */
    @ParameterizedTest(name = "{0} joiners")
    @ValueSource(ints = {3, 5, 31, 32, 64, 300})
    void everyJoinerGetsTheTableOnceAndTheSeedSendsNoMoreThanOthers(int joiners) {
        Map<Address, Membership> nodes = new LinkedHashMap<>();
        join(1);
        for (int id = 2; id < joiners + 2; id++) {
            nodes.put(address(id), new Membership(member(id), LAN, random(id)));
            join(id);
        }
        now += LAN.gossipIntervalNanos() / 200;
        ArrayDeque<Object[]> inFlight = new ArrayDeque<>();
        Map<Address, Set<Address>> senders = new LinkedHashMap<>();
        Address unreachable = address(joiners / 2 + 1);
        enqueue(tick(), inFlight, address(0));
        assertThat(inFlight.stream().map(packet -> packet[1]).distinct().count())
                .isLessThanOrEqualTo(8);
        for (Object[] packet; (packet = inFlight.poll()) != null; ) {
            Address from = (Address) packet[0];
            Effect.SendByStream stream = packet[2] instanceof Effect.SendByStream s ? s : null;
            Address to = (Address) packet[1];
            Membership node = nodes.get(to);
            if (to.equals(unreachable)) {
                // Only TCP reports the failure. A lost datagram leaves the whole subtree without the announcement.
                if (stream != null) {
                    Membership sender = from.equals(address(0)) ? seed : nodes.get(from);
                    enqueue(
                            handle(sender, new Input.StreamFailed(to, stream.sequence(), CloseReason.TIMED_OUT)),
                            inFlight,
                            from);
                }
                continue;
            }
            if (node == null) continue; // n1 joined before and is not simulated
            Message.Announce message =
                    (Message.Announce) (stream != null ? stream.message() : ((Effect.Send) packet[2]).message());
            if (!message.others().isEmpty())
                senders.computeIfAbsent(to, key -> new LinkedHashSet<>()).add(from);
            ReturnAddress route = stream != null ? new ReturnAddress(from, -1) : ReturnAddress.datagram(from);
            enqueue(handle(node, new Input.Received(route, message)), inFlight, to);
            if (!inFlight.isEmpty()) continue;
            now += LAN.gossipIntervalNanos() / 8;
            enqueue(tick(), inFlight, address(0)); // a large batch is announced in several parts
        }
        int complete = 0;
        for (Membership node : nodes.values()) if (node.liveMembers() == joiners + 2) complete++;
        for (Set<Address> sources : senders.values()) assertThat(sources).hasSize(1);
        // Over TCP only the unreachable member misses the announcement; over UDP its whole subtree does.
        if (joiners >= 64) assertThat(complete).isGreaterThanOrEqualTo(joiners - 1 - joiners / 8);
    }

    private static void enqueue(List<Effect> effects, ArrayDeque<Object[]> inFlight, Address from) {
        for (Effect effect : effects) {
            if (effect instanceof Effect.SendByStream s && s.message() instanceof Message.Announce)
                inFlight.add(new Object[] {from, s.to(), s});
            if (effect instanceof Effect.Send send && send.message() instanceof Message.Announce)
                inFlight.add(new Object[] {from, send.to().address(), send});
        }
    }

    @Test
    void aStarvedSeedSendsNoTableForEachRetryOverTcp() {
        addMembers(101, 300);
        handle(seed, new Input.Paused(LAN.probeIntervalNanos()));
        for (int id = 1; id <= 6; id++) join(id);
        now += LAN.gossipIntervalNanos();
        assertThat(sent(tick(), Message.Announce.class))
                .as("a flat tree, since each hop is slow")
                .hasSize(8);
        Input retry =
                new Input.Received(new ReturnAddress(address(3), 1, true), new Message.Join(member(3), address(0), 0));
        assertThat(sent(handle(seed, retry), Message.Announce.class)).isEmpty();
        now += 3 * LAN.seedRetryNanos();
        assertThat(sent(handle(seed, retry), Message.Announce.class)).containsOnlyKeys(address(3));
    }
}
