package dev.grapevine.serf;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import dev.grapevine.coordinates.Coordinate;
import dev.grapevine.coordinates.engine.Vivaldi;
import dev.grapevine.core.Address;
import dev.grapevine.core.Effect;
import dev.grapevine.core.Effects;
import dev.grapevine.core.Input;
import dev.grapevine.core.RejectionReason;
import dev.grapevine.serf.memberlist.Encryptor;
import dev.grapevine.serf.memberlist.Keyring;
import dev.grapevine.serf.memberlist.Message;
import dev.grapevine.serf.memberlist.PacketCodec;
import dev.grapevine.serf.memberlist.PushPull;
import dev.grapevine.serf.memberlist.StreamCodec;
import dev.grapevine.serf.memberlist.WireSettings;
import dev.grapevine.serf.msgpack.Encoding;
import dev.grapevine.serf.msgpack.MsgPackWriter;
import dev.grapevine.serf.types.Bytes;
import dev.grapevine.serf.types.NodeAddress;
import dev.grapevine.serf.types.Timings;
import dev.grapevine.serf.types.Versions;
import dev.grapevine.serf.wire.PushPullState;
import dev.grapevine.serf.wire.SerfMessage;
import dev.grapevine.serf.wire.TagCodec;
import dev.grapevine.serf.wire.WireCoordinate;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.random.RandomGenerator;
import java.util.random.RandomGeneratorFactory;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the memberlist and Serf message handlers on one machine, one message at a time. */
class MessageHandlingTest {
    private static final long SECOND = 1_000_000_000L;
    private static final Address PEER = Address.ipv4(0x7F14_0002, 7946);
    private static final Bytes VSN = Versions.serf(5).bytes();

    private final RandomGenerator generator =
            RandomGeneratorFactory.of("L64X128MixRandom").create(5);
    private final PacketCodec codec =
            new PacketCodec(new WireSettings(Bytes.EMPTY, true, 1), new Encryptor(new Keyring(List.of()), generator));
    private final Effects effects = new Effects();
    private final List<SerfEvent> events = new ArrayList<>();
    private SerfMachine machine = machine(TestCluster.settings("n1", TestCluster.address(1)));
    private long now;
    private long commands;

    private SerfMachine machine(SerfSettings settings) {
        return new SerfMachine(settings, generator);
    }

    @BeforeEach
    void start() {
        handle(new Input.Tick());
        events.clear();
    }

    /** Handles one input and returns the messages sent. */
    private List<Message> handle(Input input) {
        effects.clear();
        machine.handle(input, now, effects);
        List<Message> sent = new ArrayList<>();
        for (Effect effect : effects.list()) {
            if (effect instanceof Effect.SendDatagram(Address to, var packet)) codec.decode(packet.duplicate(), sent);
            if (effect instanceof Effect.Publish(SerfEvent event)) events.add(event);
        }
        return sent;
    }

    private List<Message> receive(Message message) {
        MsgPackWriter to = new MsgPackWriter(Encoding.GOSSIP);
        Message.write(message, to);
        return handle(new Input.Datagram(PEER, to.view()));
    }

    private static Message.Alive alive(String name, int host, long incarnation) {
        Bytes meta = TagCodec.encode(Map.of(), 5);
        return new Message.Alive(
                incarnation, name, NodeAddress.of(TestCluster.address(host)).ip(), 7946, meta, VSN);
    }

    private MemberStatus status(String name) {
        long id = ++commands;
        handle(new Input.CommandReceived(id, new SerfCommand.Members()));
        for (Effect effect : effects.list())
            if (effect instanceof Effect.Complete(long of, List<?> members) && of == id)
                for (Object member : members)
                    if (((SerfMember) member).name().equals(name)) return ((SerfMember) member).status();
        return MemberStatus.NONE;
    }

    private List<Message> command(SerfCommand command) {
        return handle(new Input.CommandReceived(++commands, command));
    }

    /** Advances time from deadline to deadline and returns the messages sent. */
    private List<Message> advance(long nanos) {
        List<Message> sent = new ArrayList<>();
        for (long until = now + nanos; machine.nextDeadlineNanos() <= until; ) {
            now = Math.max(now, machine.nextDeadlineNanos());
            sent.addAll(handle(new Input.Tick()));
        }
        return sent;
    }

    private long joinPeer() {
        command(new SerfCommand.Join(List.of(PEER.toString()), true));
        return effects.list().stream()
                .filter(Effect.OpenStream.class::isInstance)
                .map(effect -> ((Effect.OpenStream) effect).stream())
                .findFirst()
                .orElseThrow();
    }

    @Test
    void aPushPullGetsAFreshTimeoutAfterConnecting() {
        long opened = joinPeer();
        advance(9 * SECOND);
        handle(new Input.StreamConnected(opened));
        advance(9 * SECOND);
        StreamCodec streams = new StreamCodec(
                new WireSettings(Bytes.EMPTY, true, 1), new Encryptor(new Keyring(List.of()), generator));
        PushPull response = new PushPull(false, List.of(), Bytes.EMPTY);
        handle(new Input.StreamBytes(opened, streams.encode(response, false).buffer()));
        handle(new Input.Tick());
        assertThat(effects.list()).contains(new Effect.Complete(commands, new SerfCommand.Joined(1, List.of())));
    }

    @Test
    void aStreamThatConnectsTooLateIsNotUsed() {
        long opened = joinPeer();
        advance(30 * SECOND);
        handle(new Input.StreamConnected(opened));
        assertThat(effects.list()).noneMatch(Effect.WriteStream.class::isInstance);
    }

    @Test
    void aPingIsAnsweredWithItsNumberAndOurCoordinate() {
        List<Message> sent = receive(new Message.Ping(77, "n1", null, 0, ""));
        Message.Ack ack = (Message.Ack) sent.get(0);
        assertThat(ack.seqNo()).isEqualTo(77);
        Coordinate coordinate = Objects.requireNonNull(WireCoordinate.read(ack.payload()));
        assertThat(coordinate.height()).isCloseTo(Vivaldi.ORIGIN.height(), within(1e-11));
        assertThat(coordinate.error()).isEqualTo(Vivaldi.ORIGIN.error());
    }

    @Test
    void changesOfManyMembersDoNotDelayAnEvent() {
        for (int i = 2; i <= 600; i++) receive(alive("n" + i, i, 1));
        command(new SerfCommand.SendUserEvent("urgent", Bytes.of(new byte[400]), false));
        assertThat(advance(400 * TestCluster.MILLI))
                .filteredOn(Message.User.class::isInstance)
                .isNotEmpty();
    }

    private void advanceAckingProbes(long nanos) {
        for (long until = now + nanos; machine.nextDeadlineNanos() <= until; ) {
            now = Math.max(now, machine.nextDeadlineNanos());
            for (Message sent : handle(new Input.Tick()))
                if (sent instanceof Message.Ping ping) receive(new Message.Ack(ping.seqNo(), null));
        }
    }

    @Test
    void pushPullRunsEvery45SecondsAndEarlyAfterChurn() {
        receive(alive("n2", 2, 1));
        assertThat(pushPullTimes(60 * 60 * SECOND)).hasSizeBetween(70, 90);
        command(new SerfCommand.SendUserEvent("news", null, false));
        for (int i = 3; i <= 10; i++) receive(alive("n" + i, i, 1));
        assertThat(pushPullTimes(6 * SECOND)).hasSize(1);
    }

    /** Advances time while acking all probes, and returns when push/pulls started. */
    private List<Long> pushPullTimes(long nanos) {
        List<Long> all = new ArrayList<>();
        for (long until = now + nanos; machine.nextDeadlineNanos() <= until; ) {
            now = Math.max(now, machine.nextDeadlineNanos());
            List<Message> sent = handle(new Input.Tick());
            if (!dialled().isEmpty()) all.add(now);
            for (Message message : sent)
                if (message instanceof Message.Ping ping) receive(new Message.Ack(ping.seqNo(), null));
        }
        return all;
    }

    private List<Address> dialled() {
        List<Address> dialled = new ArrayList<>();
        for (Effect effect : effects.list())
            if (effect instanceof Effect.OpenStream(long stream, Address to, long timeoutNanos)) dialled.add(to);
        return dialled;
    }

    /** Advances time and returns the addresses of the streams opened. */
    private List<Address> dialledIn(long nanos) {
        List<Address> all = new ArrayList<>();
        for (long until = now + nanos; machine.nextDeadlineNanos() <= until; ) {
            now = Math.max(now, machine.nextDeadlineNanos());
            handle(new Input.Tick());
            all.addAll(dialled());
        }
        return all;
    }

    @Test
    void anUnknownSenderGetsAPushPullUnlessGossipIntroducesIt() {
        receive(new Message.Ping(1, "n1", null, 0, ""));
        receive(new Message.Ping(2, "n1", null, 0, ""));
        assertThat(dialledIn(SECOND / 2)).containsExactly(PEER);
        receive(new Message.Ping(3, "n1", null, 0, ""));
        assertThat(dialledIn(10 * SECOND)).isEmpty();
        now += 40 * SECOND;
        receive(new Message.Ping(4, "n1", null, 0, ""));
        assertThat(dialledIn(SECOND / 2)).containsExactly(PEER);
        now += 400 * SECOND;
        receive(new Message.Ping(5, "n1", null, 0, ""));
        receive(alive("n2", 2, 1));
        assertThat(dialledIn(SECOND / 2)).isEmpty();
    }

    @Test
    void aPruneAtTheTimeOfTheForcedLeaveIsObeyed() {
        receive(alive("n2", 2, 1));
        receive(new Message.Dead(1, "n2", "n3"));
        receive(new Message.User(new SerfMessage.Leave(7, "n2", false).encode()));
        assertThat(status("n2")).isEqualTo(MemberStatus.LEFT);
        receive(new Message.User(new SerfMessage.Leave(7, "n2", false).encode()));
        assertThat(status("n2")).isEqualTo(MemberStatus.LEFT);
        receive(new Message.User(new SerfMessage.Leave(7, "n2", true).encode()));
        assertThat(status("n2")).isEqualTo(MemberStatus.NONE);
    }

    @Test
    void anIdleNodeSleepsBetweenProbes() {
        advance(60 * SECOND);
        int wakes = 0;
        for (long until = now + 10 * SECOND; machine.nextDeadlineNanos() <= until; wakes++) {
            now = machine.nextDeadlineNanos();
            handle(new Input.Tick());
        }
        assertThat(wakes).isBetween(10, 13);
    }

    @Test
    void newMessagesLeaveWithinATwentiethOfTheIntervalAndManyShareRounds() {
        for (int i = 2; i <= 12; i++) receive(alive("n" + i, i, 1));
        advanceAckingProbes(30 * TestCluster.SECOND);
        command(new SerfCommand.SendUserEvent("one", null, false));
        assertThat(advance(10 * TestCluster.MILLI))
                .filteredOn(Message.User.class::isInstance)
                .hasSize(3);
        // Three peers per round, and rounds at least 40 ms apart: at most 25 rounds in a second of constant changes.
        advanceAckingProbes(30 * TestCluster.SECOND);
        int packets = 0;
        for (int i = 0; i < 1_000; i++) {
            command(new SerfCommand.SendUserEvent("storm" + i, null, false));
            for (long until = now + TestCluster.MILLI; machine.nextDeadlineNanos() <= until; ) {
                now = Math.max(now, machine.nextDeadlineNanos());
                effects.clear();
                machine.handle(new Input.Tick(), now, effects);
                for (Effect effect : effects.list()) if (effect instanceof Effect.SendDatagram) packets++;
            }
            now += TestCluster.MILLI;
        }
        assertThat(packets).isBetween(3 * 5, 3 * 26 + 20);
    }

    @Test
    void everyEighthAckHoldsAnUnchangedCoordinate() {
        int acksWithCoordinate = 0;
        for (int i = 0; i < 80; i++)
            if (((Message.Ack) receive(new Message.Ping(i, "n1", null, 0, "")).get(0)).payload() != null)
                acksWithCoordinate++;
        assertThat(acksWithCoordinate).isEqualTo(10);
    }

    @ParameterizedTest(name = "moved {0} ms, error from {1} to {2}: {3}")
    @CsvSource({
        "0, 1, 1, false",
        "0.9, 0.2, 0.2, false",
        "1.1, 0.2, 0.2, true",
        "1.1, 1, 1, false", // within its own error of 4.1 ms
        "0, 1, 0.51, false",
        "0, 1, 0.49, true"
    })
    void aCoordinateThatMovedOrBecameMoreCertainIsSent(double millis, double error, double newError, boolean due) {
        CoordinateThrottle acks = new CoordinateThrottle();
        double[] vec = new double[Coordinate.DIMENSIONS];
        vec[3] = 0.002;
        assertThat(acks.shouldSend(PEER, new Coordinate(vec, error, 0, 0.001))).isTrue();
        vec[3] += millis / 1000;
        assertThat(acks.shouldSend(PEER, new Coordinate(vec, newError, 0, 0.001)))
                .isEqualTo(due);
        assertThat(acks.shouldSend(PEER, new Coordinate(vec, newError, 0, 0.001)))
                .isFalse();
    }

    @Test
    void aPingForAnotherNameIsNotAnswered() {
        assertThat(receive(new Message.Ping(77, "other", null, 0, ""))).isEmpty();
    }

    @Test
    void anIndirectPingThatStaysUnansweredIsNackedAfterTheProbeTimeout() {
        Bytes ip = NodeAddress.of(TestCluster.address(9)).ip();
        List<Message> sent = receive(new Message.IndirectPing(5, ip, 7946, "n9", true, null, 0, ""));
        assertThat(((Message.Ping) sent.get(0)).node()).isEqualTo("n9");
        assertThat(advance(600_000_000L)).contains(new Message.Nack(5));
    }

    @Test
    void anIndirectPingThatIsAnsweredIsPassedOn() {
        Bytes ip = NodeAddress.of(TestCluster.address(9)).ip();
        Message.Ping ping = (Message.Ping) receive(new Message.IndirectPing(5, ip, 7946, "n9", true, null, 0, ""))
                .get(0);
        assertThat(receive(new Message.Ack(ping.seqNo(), null))).contains(new Message.Ack(5, null));
        assertThat(advance(600_000_000L)).doesNotContain(new Message.Nack(5));
    }

    @Test
    void aSuspicionOfOurselvesIsRefutedWithAHigherIncarnation() {
        receive(alive("n2", 2, 1));
        receive(new Message.Suspect(7, "n1", "n2"));
        assertThat(advance(SECOND)).anySatisfy(message -> {
            assertThat(message).isInstanceOf(Message.Alive.class);
            assertThat(((Message.Alive) message).node()).isEqualTo("n1");
            assertThat(((Message.Alive) message).incarnation()).isEqualTo(8);
        });
    }

    @ParameterizedTest(name = "alive {0} after incarnation 5: {1}")
    @CsvSource({"4, false", "5, false", "6, true"})
    void onlyAHigherIncarnationClearsASuspicion(long incarnation, boolean clears) {
        receive(alive("n2", 2, 5));
        receive(new Message.Suspect(5, "n2", "n3"));
        receive(alive("n2", 2, incarnation));
        assertThat(events.stream().anyMatch(SerfEvent.Refuted.class::isInstance))
                .isEqualTo(clears);
    }

    @Test
    void oldMessagesDoNotReviveTheDead() {
        receive(alive("n2", 2, 5));
        receive(new Message.Dead(5, "n2", "n3"));
        assertThat(status("n2")).isEqualTo(MemberStatus.FAILED);
        receive(new Message.Dead(9, "n2", "n3")); // the same state with a newer incarnation
        receive(alive("n2", 2, 7));
        assertThat(status("n2")).isEqualTo(MemberStatus.FAILED);
        receive(alive("n2", 2, 10));
        assertThat(status("n2")).isEqualTo(MemberStatus.ALIVE);
    }

    @Test
    void ownDeadMessageMeansLeftAndAPeersMeansFailed() {
        receive(alive("n2", 2, 1));
        receive(alive("n3", 3, 1));
        receive(new Message.User(new SerfMessage.Leave(4, "n2", false).encode()));
        assertThat(status("n2")).isEqualTo(MemberStatus.LEAVING);
        receive(new Message.Dead(1, "n2", "n2"));
        assertThat(status("n2")).isEqualTo(MemberStatus.LEFT);
        // The dead message may overtake the intent.
        receive(new Message.Dead(1, "n3", "n3"));
        assertThat(status("n3")).isEqualTo(MemberStatus.LEFT);
        receive(alive("n4", 4, 1));
        receive(new Message.Dead(1, "n4", "n3"));
        assertThat(status("n4")).isEqualTo(MemberStatus.FAILED);
        assertThat(events)
                .contains(
                        new SerfEvent.SnapshotLine("alive: n4 " + TestCluster.address(4)),
                        new SerfEvent.SnapshotLine("not-alive: n4"));
    }

    @Test
    void anIntentThatComesBeforeItsMemberIsKept() {
        receive(new Message.User(new SerfMessage.Leave(4, "n2", false).encode()));
        receive(alive("n2", 2, 1));
        assertThat(status("n2")).isEqualTo(MemberStatus.LEAVING);
    }

    @Test
    void aLeaveIntentAboutUsIsAnsweredWithAJoinIntent() {
        receive(alive("n2", 2, 1));
        receive(new Message.User(new SerfMessage.Leave(40, "n1", true).encode()));
        Message.User join = new Message.User(new SerfMessage.Join(41, "n1").encode());
        assertThat(advance(SECOND)).contains(join);
        assertThat(status("n1")).isEqualTo(MemberStatus.ALIVE);
    }

    @Test
    void aLeaveIntentAsOldAsOurLastJoinIntentIsAnsweredToo() {
        receive(alive("n2", 2, 1));
        receive(new Message.User(new SerfMessage.Leave(40, "n1", false).encode()));
        advance(SECOND);
        // A member that received this intent before our join intent with the same time would see us as leaving
        // permanently.
        receive(new Message.User(new SerfMessage.Leave(41, "n1", false).encode()));
        assertThat(advance(SECOND)).contains(new Message.User(new SerfMessage.Join(42, "n1").encode()));
        receive(new Message.User(new SerfMessage.Leave(41, "n1", false).encode()));
        assertThat(advance(SECOND)).doesNotContain(new Message.User(new SerfMessage.Join(43, "n1").encode()));
    }

    @Test
    void aMemberThatStaysAfterALeaveIntentIsAliveAgain() {
        receive(alive("n2", 2, 1));
        receive(new Message.User(new SerfMessage.Leave(40, "n2", false).encode()));
        assertThat(status("n2")).isEqualTo(MemberStatus.LEAVING);
        // It keeps sending higher incarnations, so that no suspicion expires.
        for (int i = 2; i < 80; i++) {
            receive(alive("n2", 2, i));
            advance(SECOND);
        }
        assertThat(status("n2")).isEqualTo(MemberStatus.ALIVE);
    }

    @Test
    void aNameAtAnotherAddressIsAConflictWhileItsHolderLives() {
        receive(alive("n2", 2, 1));
        receive(alive("n2", 3, 9));
        assertThat(events).anySatisfy(event -> assertThat(event).isInstanceOf(SerfEvent.NameConflict.class));
        receive(new Message.Dead(1, "n2", "n3"));
        now += SECOND;
        receive(alive("n2", 3, 9));
        assertThat(status("n2")).isEqualTo(MemberStatus.ALIVE);
    }

    @Test
    void theMappedFormOfAnAddressIsNoConflict() {
        receive(alive("n2", 2, 1));
        Bytes mapped = Bytes.hex("00000000000000000000ffff7f140002");
        receive(new Message.Alive(2, "n2", mapped, 7946, null, VSN));
        assertThat(events.stream().filter(SerfEvent.NameConflict.class::isInstance))
                .isEmpty();
        assertThat(advance(SECOND)).anySatisfy(message -> {
            assertThat(message).isInstanceOf(Message.Alive.class);
            assertThat(((Message.Alive) message).addr()).isEqualTo(mapped);
        });
    }

    @ParameterizedTest(name = "payload of {0} bytes: {1}")
    @CsvSource({"479, true", "480, false"})
    void userEventsHaveSerfsSizeLimit(int bytes, boolean passes) {
        command(new SerfCommand.SendUserEvent("abc", Bytes.of(new byte[bytes]), true));
        boolean answered = effects.list().stream().anyMatch(Effect.Complete.class::isInstance);
        assertThat(answered).isEqualTo(passes);
        if (!passes)
            assertThat(effects.list().toString())
                    .contains("encoded user event exceeds configured limit of 512 bytes after encoding");
    }

    @Test
    void rejectsOversizedTags() {
        command(new SerfCommand.SetTags(Map.of("k", "v".repeat(600))));
        assertThat(effects.list())
                .contains(new Effect.Reject(
                        commands, RejectionReason.LIMIT_EXCEEDED, "Encoded length of tags exceeds limit of 512 bytes"));
    }

    /** Cron makes each member send an event at the same moment, so all have the same Lamport time. */
    @ParameterizedTest
    @CsvSource({"300, 300", "1100, 1100"})
    void eventsThatAllMembersSendAtOnceAreDelivered(int members, int delivered) {
        for (int i = 0; i < members; i++) receive(alive("m" + i, 2 + i, 1));
        for (int i = 0; i < members; i++)
            receive(new Message.User(new SerfMessage.UserEvent(5, "done", Bytes.utf8("m" + i), false).encode()));
        assertThat(events)
                .filteredOn(SerfEvent.UserEventReceived.class::isInstance)
                .hasSize(delivered);
    }

    @Test
    void aPeersStateIsMergedHoweverManyEventsShareALamportTime() {
        List<PushPullState.BufferedEvent> burst = new ArrayList<>();
        for (int i = 0; i < 1100; i++) burst.add(new PushPullState.BufferedEvent("done", Bytes.utf8("m" + i)));
        Bytes state =
                new PushPullState(1, 6, 1, Map.of(), List.of(), List.of(new PushPullState.Slot(5, burst))).encode();
        StreamCodec streams = new StreamCodec(
                new WireSettings(Bytes.EMPTY, true, 1), new Encryptor(new Keyring(List.of()), generator));
        handle(new Input.StreamAccepted(-1, PEER));
        handle(new Input.StreamBytes(
                -1, streams.encode(new PushPull(false, List.of(), state), true).buffer()));
        advance(SECOND);
        assertThat(events)
                .filteredOn(SerfEvent.UserEventReceived.class::isInstance)
                .hasSize(1100);
    }

    @Test
    void aFullEventBufferExpiresItsOldestTimesAndDeliversEachEventOnce() {
        Bytes payload = Bytes.of(new byte[9000]);
        for (int pass = 0; pass < 2; pass++)
            for (int i = 0; i < 1500; i++)
                receive(new Message.User(new SerfMessage.UserEvent(1 + i / 500, "e" + i, payload, false).encode()));
        assertThat(events)
                .filteredOn(SerfEvent.UserEventReceived.class::isInstance)
                .hasSize(1500);
        assertThat(events)
                .filteredOn(event -> event instanceof SerfEvent.LogMessage log
                        && log.toString().contains("below 2"))
                .hasSize(1);
    }

    @Test
    void anEventWithoutPayloadIsTheSameAsOneWithAnEmptyPayload() {
        for (Bytes payload : new Bytes[] {null, Bytes.EMPTY})
            receive(new Message.User(new SerfMessage.UserEvent(5, "deploy", payload, false).encode()));
        assertThat(events)
                .filteredOn(SerfEvent.UserEventReceived.class::isInstance)
                .hasSize(1);
    }

    @Test
    void coalescedEventsComeTogetherAndOnlyTheNewestOfAName() {
        machine = machine(TestCluster.settings("n1", TestCluster.address(1)).coalesce(3 * SECOND, SECOND));
        handle(new Input.Tick());
        events.clear();
        receive(alive("n2", 2, 1));
        receive(alive("n3", 3, 1));
        receive(new Message.User(new SerfMessage.UserEvent(3, "deploy", Bytes.utf8("old"), true).encode()));
        receive(new Message.User(new SerfMessage.UserEvent(4, "deploy", Bytes.utf8("new"), true).encode()));
        assertThat(events).noneMatch(SerfEvent.MembersChanged.class::isInstance);
        for (int i = 0; i < 20; i++) {
            advance(100_000_000L);
            now += 100_000_000L;
            handle(new Input.Tick());
        }
        List<SerfEvent.MembersChanged> changes = events.stream()
                .filter(SerfEvent.MembersChanged.class::isInstance)
                .map(SerfEvent.MembersChanged.class::cast)
                .toList();
        assertThat(changes.get(0).members()).hasSize(3); // including the local node
        assertThat(events)
                .contains(new SerfEvent.UserEventReceived(4, "deploy", Bytes.utf8("new"), true))
                .noneMatch(event -> event instanceof SerfEvent.UserEventReceived old && old.lTime() == 3);
    }

    @Test
    void protocolThreeCannotSendQueries() {
        machine = machine(TestCluster.settings("n1", TestCluster.address(1)).protocol(3));
        command(SerfCommand.Query.toAll("load", null));
        assertThat(effects.list())
                .contains(new Effect.Reject(commands, RejectionReason.UNSUPPORTED, "Feature not supported"));
    }

    @Test
    void aNodeOfProtocolTwoAnnouncesItsRoleAlone() {
        assertThat(TagCodec.encode(Map.of("role", "web", "x", "y"), 2)).isEqualTo(Bytes.utf8("web"));
        assertThat(TagCodec.decode(Bytes.utf8("web"))).containsExactly(Map.entry("role", "web"));
        assertThat(TagCodec.decode(null)).containsExactly(Map.entry("role", ""));
    }

    @Test
    void aRestartedNodeDoesNotReceiveOldEventsAgain() {
        Snapshot snapshot = new Snapshot();
        snapshot.apply("alive: n2 " + PEER, false);
        snapshot.apply("event-clock: 9", false);
        machine = machine(TestCluster.settings("n1", TestCluster.address(1)).snapshot(snapshot));
        handle(new Input.Tick());
        assertThat(effects.list()).anySatisfy(effect -> {
            assertThat(effect).isInstanceOf(Effect.OpenStream.class);
            assertThat(((Effect.OpenStream) effect).to()).isEqualTo(PEER);
        });
        receive(new Message.User(new SerfMessage.UserEvent(9, "old", null, false).encode()));
        receive(new Message.User(new SerfMessage.UserEvent(10, "new", null, false).encode()));
        assertThat(events.stream().filter(SerfEvent.UserEventReceived.class::isInstance))
                .containsExactly(new SerfEvent.UserEventReceived(10, "new", null, false));
        assertThat(events).contains(new SerfEvent.SnapshotLine("event-clock: 10"));
    }

    @Test
    void twentyFiveKeysAreListedAsFarAsTheyFit() {
        List<Bytes> keys = new ArrayList<>();
        for (int i = 0; i < 25; i++) {
            byte[] key = new byte[32];
            key[0] = (byte) i;
            keys.add(Bytes.of(key));
        }
        machine = machine(TestCluster.settings("n1", TestCluster.address(1)).keys(keys));
        Encryptor encryptor = new Encryptor(new Keyring(keys), generator);
        PacketCodec encryptedCodec = new PacketCodec(new WireSettings(Bytes.EMPTY, true, 1), encryptor);
        handle(new Input.Tick());
        assertTruncatedKeyList(encryptedCodec, new SerfCommand.ListKeys());
    }

    private void assertTruncatedKeyList(PacketCodec encryptedCodec, SerfCommand command) {
        effects.clear();
        machine.handle(new Input.CommandReceived(++commands, command), now, effects);
        List<Message> sent = new ArrayList<>();
        for (Effect effect : effects.list())
            if (effect instanceof Effect.SendDatagram(Address to, var packet))
                encryptedCodec.decode(packet.duplicate(), sent);
        Message.User user = (Message.User) sent.get(0);
        SerfMessage.QueryResponse response = (SerfMessage.QueryResponse) SerfMessage.decode(user.payload());
        SerfMessage.KeyResponse keys =
                (SerfMessage.KeyResponse) SerfMessage.decode(Objects.requireNonNull(response.payload()));
        assertThat(keys.result()).isTrue();
        assertThat(user.payload().size()).isLessThanOrEqualTo(1024);
        int shown = Objects.requireNonNull(keys.keys()).size();
        assertThat(keys.message()).isEqualTo("truncated key list response, showing first " + shown + " of 25 keys");
        assertThat(shown).isEqualTo(17); // as many as serf 0.10.2 shows of keys this long
    }

    @ParameterizedTest(name = "n = {0}, {1} confirmations: {2} ms")
    @CsvSource({"10, 0, 24000", "10, 2, 4000", "20, 0, 31224", "20, 1, 14807", "20, 2, 5204", "100, 0, 48000"})
    void suspicionTimeoutsMatchMemberlist(int n, int confirmations, long millis) {
        Timings lan = Timings.LAN;
        long min = Suspicion.minNanos(lan.suspicionMult(), n, lan.probeNanos());
        long max = min * lan.suspicionMaxMult();
        assertThat(Suspicion.timeoutNanos(confirmations, lan.suspicionMult() - 2, min, max) / 1_000_000)
                .isEqualTo(millis);
    }
}
