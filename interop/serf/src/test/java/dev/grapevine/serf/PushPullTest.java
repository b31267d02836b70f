package dev.grapevine.serf;

import static dev.grapevine.serf.TestCluster.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Address;
import dev.grapevine.core.Effect;
import dev.grapevine.core.Effects;
import dev.grapevine.core.Input;
import dev.grapevine.serf.TestCluster.Member;
import dev.grapevine.serf.memberlist.Encryptor;
import dev.grapevine.serf.memberlist.Keyring;
import dev.grapevine.serf.memberlist.Message;
import dev.grapevine.serf.memberlist.PushPull;
import dev.grapevine.serf.memberlist.StreamCodec;
import dev.grapevine.serf.memberlist.StreamDecoder;
import dev.grapevine.serf.memberlist.WireSettings;
import dev.grapevine.serf.msgpack.Encoding;
import dev.grapevine.serf.msgpack.MsgPackWriter;
import dev.grapevine.serf.types.Bytes;
import dev.grapevine.serf.types.NodeAddress;
import dev.grapevine.serf.types.Versions;
import dev.grapevine.serf.wire.SerfMessage;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how a member merges the state that it receives in a push/pull. */
class PushPullTest {
    private static final Address SENDER = Address.ipv4(0x7F00_0009, 999);
    private static final Bytes VSN = Versions.serf(5).bytes();

    private final TestCluster cluster = new TestCluster(47);

    @BeforeEach
    void startThreeNodes() {
        cluster.grow(3);
        cluster.run(5 * SECOND);
    }

    private static PushPull.NodeState node(String name, int host, long incarnation, PushPull.State state, Bytes vsn) {
        Bytes ip = NodeAddress.of(TestCluster.address(host)).ip();
        return new PushPull.NodeState(name, ip, 7946, null, incarnation, state.ordinal(), vsn);
    }

    /** Delivers a push/pull whose node list is {@code nodes}. */
    private void pushPull(Member target, List<PushPull.NodeState> nodes) {
        StreamCodec codec = new StreamCodec(
                new WireSettings(Bytes.EMPTY, true, 1), new Encryptor(new Keyring(List.of()), cluster.random));
        PushPull table = new PushPull(true, nodes, Bytes.EMPTY);
        cluster.handle(target, new Input.StreamAccepted(-1000, SENDER));
        Bytes encoded = codec.encode(table, true);
        cluster.handle(target, new Input.StreamBytes(-1000, encoded.buffer()));
        cluster.handle(target, new Input.Tick());
    }

    private List<String> names(Member viewer) {
        return cluster.view(viewer).stream().map(SerfMember::name).toList();
    }

    @Test
    void aNodeWithAShortVersionArrayIsLeftOutAlone() {
        Member first = cluster.members.get(0);
        PushPull.State alive = PushPull.State.ALIVE;
        pushPull(first, List.of(node("short", 8, 1, alive, Bytes.hex("0105")), node("sound", 9, 1, alive, VSN)));
        assertThat(names(first)).containsExactlyInAnyOrder("n1", "n2", "n3", "sound");
    }

    @Test
    void noMembersAreTakenFromAClusterWithOtherProtocols() {
        Member first = cluster.members.get(0);
        PushPull.State alive = PushPull.State.ALIVE;
        Bytes later = Bytes.hex("060906060906");
        pushPull(first, List.of(node("later", 8, 1, alive, later), node("sound", 9, 1, alive, VSN)));
        assertThat(names(first)).containsExactlyInAnyOrder("n1", "n2", "n3");
    }

    @Test
    void aRemoteDeadStateOnlyCausesASuspicion() {
        Member first = cluster.members.get(0);
        pushPull(first, List.of(node("n2", 2, 1, PushPull.State.DEAD, VSN)));
        assertThat(first.eventsOf(SerfEvent.Suspected.class))
                .extracting(SerfEvent.Suspected::node)
                .containsExactly("n2");
        cluster.run(30 * SECOND);
        for (Member member : cluster.members)
            assertThat(member.eventsOf(SerfEvent.MembersChanged.class))
                    .noneMatch(changed -> changed.change() == SerfEvent.MemberEventType.FAILED);
        assertThat(cluster.allSeeAlive(cluster.members)).isTrue();
    }

    @Test
    void aDeadMemberReportedAliveIsChallenged() {
        Member first = cluster.members.get(0);
        Member third = cluster.members.get(2);
        cluster.partition(third::equals);
        cluster.run(20 * SECOND);
        assertThat(cluster.status(first, "n3")).isEqualTo(MemberStatus.FAILED);
        cluster.heal();
        pushPull(first, List.of(node("n3", 3, 1, PushPull.State.ALIVE, VSN)));
        cluster.run(10 * TestCluster.MILLI);
        assertThat(cluster.status(first, "n3")).isEqualTo(MemberStatus.ALIVE);
    }

    private void deliver(Member member, Message message) {
        MsgPackWriter to = new MsgPackWriter(Encoding.GOSSIP);
        Message.write(message, to);
        cluster.handle(member, new Input.Datagram(SENDER, to.view()));
    }

    @Test
    @Tag("slow")
    void aMemberThatAnnouncedItsReturnIsNotReportedAsGone() {
        Member first = cluster.members.get(0);
        Member third = cluster.members.get(2);
        cluster.command(third, new SerfCommand.Leave());
        cluster.run(10 * SECOND);
        cluster.kill(third);
        deliver(first, new Message.User(new SerfMessage.Join(100, "n3").encode()));
        assertThat(cluster.status(first, "n3")).isEqualTo(MemberStatus.LEFT);
        Member fourth = cluster.add(4);
        cluster.join(fourth, first);
        cluster.run(SECOND);
        Bytes ip = NodeAddress.of(third.address).ip();
        deliver(fourth, new Message.Alive(9, "n3", ip, 7946, null, VSN));
        assertThat(cluster.status(fourth, "n3")).isEqualTo(MemberStatus.ALIVE);
    }

    @Test
    void aPushPullDoesNotSupersedeALeaveIntentInFlight() {
        Member first = cluster.members.get(0);
        Member fourth = cluster.add(4);
        Message leaving = new Message.User(new SerfMessage.Leave(50, "n3", false).encode());
        cluster.partition(cluster.members.get(2)::equals); // otherwise it would refute
        deliver(first, leaving);
        cluster.join(fourth, first);
        cluster.run(20 * TestCluster.MILLI);
        deliver(fourth, leaving);
        assertThat(cluster.status(fourth, "n3")).isEqualTo(MemberStatus.LEAVING);
    }

    @Test
    @Tag("slow")
    void theMemberCountIsBounded() {
        Member first = cluster.members.get(0);
        for (int part = 0; part < 2; part++) {
            List<PushPull.NodeState> fake = new ArrayList<>();
            for (int i = 0; i < 60_000; i++)
                fake.add(node("ghost-" + part + "-" + i, 1000 + i, 1, PushPull.State.ALIVE, VSN));
            pushPull(first, fake);
            cluster.run(SECOND);
        }
        assertThat(cluster.stats(first).members()).isEqualTo(SerfDelegate.MAX_MEMBERS);
    }

    @Test
    @Tag("slow")
    void aProbeIsAnsweredWhileALargeTableIsMerged() {
        Member first = cluster.members.get(0);
        List<PushPull.NodeState> many = new ArrayList<>();
        for (int i = 0; i < 5_000; i++) many.add(node("many-" + i, 1000 + i, 1, PushPull.State.ALIVE, VSN));
        pushPull(first, many);
        List<String> known = names(first);
        assertThat(known).hasSizeLessThan(200);
        long sent = first.datagrams;
        MsgPackWriter ping = new MsgPackWriter(Encoding.GOSSIP);
        Message.write(new Message.Ping(7, "n1", null, 0, ""), ping);
        for (int i = 0; i < 100; i++) cluster.handle(first, new Input.Datagram(SENDER, ping.view()));
        assertThat(first.datagrams).isGreaterThanOrEqualTo(sent + 100);
        assertThat(names(first)).isEqualTo(known);
        cluster.run(SECOND);
        assertThat(names(first)).hasSize(5_003);
    }

    @Test
    void aNewcomerThatLeftLongAgoLearnsItsOldIncarnation() {
        Member first = cluster.members.get(0);
        cluster.command(cluster.members.get(2), new SerfCommand.Leave());
        cluster.run(120 * SECOND);
        PushPull response = joinResponse(first, List.of(node("n3", 3, 1, PushPull.State.ALIVE, VSN)));
        assertThat(response.nodes())
                .filteredOn(node -> node.name().equals("n3"))
                .singleElement()
                .satisfies(node -> assertThat(node.state()).isEqualTo(PushPull.State.LEFT.ordinal()));
    }

    /** Returns the response to a joining node whose node list is {@code nodes}. */
    private PushPull joinResponse(Member target, List<PushPull.NodeState> nodes) {
        StreamCodec codec = new StreamCodec(
                new WireSettings(Bytes.EMPTY, true, 1), new Encryptor(new Keyring(List.of()), cluster.random));
        PushPull table = new PushPull(true, nodes, Bytes.EMPTY);
        long now = target.nowNanos;
        Effects effects = new Effects();
        target.machine.handle(new Input.StreamAccepted(-1000, SENDER), now, effects);
        target.machine.handle(
                new Input.StreamBytes(-1000, codec.encode(table, true).buffer()), now, effects);
        target.machine.handle(new Input.Tick(), now, effects);
        for (Effect effect : effects.list())
            if (effect instanceof Effect.WriteStream(long stream, var bytes)
                    && new StreamDecoder(codec, true).feed(bytes)
                            instanceof StreamDecoder.Outcome.Complete(PushPull response)) return response;
        throw new AssertionError("no response");
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8})
    @Tag("slow")
    void aNewcomerHandlesNoEventFromBeforeItJoined(long seed) {
        TestCluster small = new TestCluster(seed);
        for (int i = 1; i <= 8; i++) {
            Member alone = small.add(2 * i);
            small.command(alone, new SerfCommand.SendUserEvent("old", null, false));
            small.run(SECOND);
            Member newcomer = small.add(2 * i + 1);
            small.run(SECOND);
            small.command(newcomer, new SerfCommand.Join(List.of(alone.address.toString()), true));
            small.run(5 * SECOND);
            assertThat(newcomer.eventsOf(SerfEvent.UserEventReceived.class)).isEmpty();
            small.command(alone, new SerfCommand.SendUserEvent("new", null, false));
            small.run(5 * SECOND);
            assertThat(newcomer.eventsOf(SerfEvent.UserEventReceived.class)).hasSize(1);
        }
    }
}
