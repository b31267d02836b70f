package dev.grapevine.serf;

import static dev.grapevine.serf.TestCluster.SECOND;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.core.Address;
import dev.grapevine.core.Effect;
import dev.grapevine.core.Effects;
import dev.grapevine.core.Input;
import dev.grapevine.serf.TestCluster.Member;
import dev.grapevine.serf.memberlist.Encryptor;
import dev.grapevine.serf.memberlist.Keyring;
import dev.grapevine.serf.memberlist.Lzw;
import dev.grapevine.serf.memberlist.Message;
import dev.grapevine.serf.memberlist.PacketCodec;
import dev.grapevine.serf.memberlist.StreamCodec;
import dev.grapevine.serf.memberlist.StreamDecoder;
import dev.grapevine.serf.memberlist.WireSettings;
import dev.grapevine.serf.msgpack.Encoding;
import dev.grapevine.serf.msgpack.MalformedMessageException;
import dev.grapevine.serf.msgpack.MsgPackReader;
import dev.grapevine.serf.msgpack.MsgPackWriter;
import dev.grapevine.serf.types.Bytes;
import dev.grapevine.serf.types.NodeAddress;
import dev.grapevine.serf.types.Versions;
import dev.grapevine.serf.wire.QueryFilter;
import dev.grapevine.serf.wire.SerfMessage;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.random.RandomGeneratorFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that truncated, corrupt, random and malicious input has no effect and bounded cost. */
class UntrustedInputTest {
    private static final Address ATTACKER = Address.ipv4(0x7F00_0009, 999);

    private static RandomGenerator generator(long seed) {
        return RandomGeneratorFactory.of("L64X128MixRandom").create(seed);
    }

    private static Encryptor noKeys() {
        return new Encryptor(new Keyring(List.of()), generator(1));
    }

    private static List<byte[]> vectors(String prefix) throws IOException {
        List<byte[]> all = new ArrayList<>();
        List<String> names = prefix.equals("udp-")
                ? VectorsTest.packets().toList()
                : VectorsTest.streams().toList();
        for (String name : names) all.add(VectorsTest.hex(name + ".hex"));
        return all;
    }

    /** Truncates the bytes at random, then changes a few of them. */
    private static byte[] mutate(byte[] bytes, RandomGenerator random) {
        byte[] mutated = Arrays.copyOf(bytes, random.nextInt(bytes.length + 1));
        for (int i = random.nextInt(4); i > 0 && mutated.length > 0; i--)
            mutated[random.nextInt(mutated.length)] = (byte) random.nextInt(256);
        return mutated;
    }

    @Test
    void corruptPacketsAreDecodedOrRejected() throws IOException {
        RandomGenerator random = generator(1);
        PacketCodec codec = new PacketCodec(new WireSettings(Bytes.EMPTY, true, 1), noKeys());
        List<byte[]> vectors = vectors("udp-");
        int rejected = 0;
        for (int i = 0; i < 40_000; i++) {
            byte[] bytes = mutate(vectors.get(random.nextInt(vectors.size())), random);
            if (bytes.length > 5 && bytes[0] == Message.HAS_CRC) bytes = Arrays.copyOfRange(bytes, 5, bytes.length);
            List<Message> messages = new ArrayList<>();
            try {
                codec.decode(ByteBuffer.wrap(bytes), messages);
            } catch (MalformedMessageException e) {
                rejected++;
            }
            for (Message message : messages) {
                if (!(message instanceof Message.User(Bytes payload)) || payload.size() == 0) continue;
                try {
                    SerfMessage.decode(payload);
                } catch (MalformedMessageException e) {
                    rejected++;
                }
            }
        }
        assertThat(rejected).isBetween(1000, 80_000);
    }

    @Test
    void aMachineSurvivesCorruptPacketsAndStreams() throws IOException {
        RandomGenerator random = generator(2);
        SerfMachine machine = new SerfMachine(TestCluster.settings("n1", TestCluster.address(1)), generator(3));
        Effects effects = new Effects();
        List<byte[]> packets = vectors("udp-");
        List<byte[]> streams = vectors("tcp-");
        long now = 0;
        for (int i = 0; i < 20_000; i++) {
            now += random.nextLong(10_000_000);
            byte[] packet = mutate(packets.get(random.nextInt(packets.size())), random);
            machine.handle(new Input.Datagram(ATTACKER, ByteBuffer.wrap(packet)), now, effects);
            if (i % 10 == 0) {
                long stream = -1L - i;
                machine.handle(new Input.StreamAccepted(stream, ATTACKER), now, effects);
                byte[] bytes = mutate(streams.get(random.nextInt(streams.size())), random);
                machine.handle(new Input.StreamBytes(stream, ByteBuffer.wrap(bytes)), now, effects);
                machine.handle(new Input.StreamClosed(stream, dev.grapevine.core.CloseReason.RESET), now, effects);
            }
            effects.clear();
        }
        machine.handle(new Input.CommandReceived(1, new SerfCommand.Members()), now, effects);
        assertThat(effects.list().toString()).contains("name=n1");
    }

    @Test
    void aSpoofedPingIsNotAmplified() {
        byte[] payload = new byte[400];
        generator(1).nextBytes(payload); // incompressible
        SerfMachine machine = new SerfMachine(TestCluster.settings("n1", TestCluster.address(1)), generator(3));
        Effects effects = new Effects();
        machine.handle(
                new Input.CommandReceived(1, new SerfCommand.SendUserEvent("news", Bytes.of(payload), false)),
                0,
                effects);
        effects.clear();
        Bytes ping = Outbox.encode(new Message.Ping(7, "n1", null, 0, ""));
        machine.handle(new Input.Datagram(ATTACKER, ByteBuffer.wrap(ping.array())), 1, effects);
        assertThat(effects.list())
                .filteredOn(Effect.SendDatagram.class::isInstance)
                .singleElement()
                .satisfies(effect -> assertThat(
                                ((Effect.SendDatagram) effect).packet().remaining())
                        .isLessThan(300));
    }

    @Test
    void readingRandomBytesAlwaysEnds() {
        RandomGenerator random = generator(4);
        int rejected = 0;
        for (int i = 0; i < 50_000; i++) {
            byte[] bytes = new byte[random.nextInt(64)];
            random.nextBytes(bytes);
            MsgPackReader in = new MsgPackReader(ByteBuffer.wrap(bytes));
            try {
                while (in.remaining() > 0) in.skip();
            } catch (MalformedMessageException e) {
                rejected++;
                assertThat(e.offset()).isBetween(0, bytes.length);
            }
        }
        assertThat(rejected).isPositive();
    }

    @Test
    void rejectsDeepNesting() {
        byte[] deep = new byte[100_000];
        Arrays.fill(deep, (byte) 0x91);
        assertThatThrownBy(() -> new MsgPackReader(ByteBuffer.wrap(deep)).skip())
                .isInstanceOf(MalformedMessageException.class)
                .hasMessageContaining("deeper");
    }

    @Test
    void rejectsADecompressionBombInAPacket() {
        byte[] zeros = new byte[4 * 1024 * 1024];
        byte[] compressed = new Lzw().compress(zeros, 0, zeros.length);
        assertThat(compressed.length).isLessThan(zeros.length / 100);
        MsgPackWriter bomb = new MsgPackWriter(Encoding.GOSSIP);
        bomb.octet(Message.COMPRESS)
                .map(2)
                .string("Algo")
                .unsigned(0)
                .string("Buf")
                .bytes(Bytes.of(compressed));
        PacketCodec codec = new PacketCodec(new WireSettings(Bytes.EMPTY, true, 1), noKeys());
        assertThatThrownBy(() -> codec.decode(bomb.view(), new ArrayList<>()))
                .isInstanceOf(MalformedMessageException.class)
                .hasMessageContaining("above");
    }

    @Test
    @Tag("slow")
    void rejectsADecompressionBombOnAStream() {
        byte[] zeros = new byte[StreamCodec.MAX_DECOMPRESSED_BYTES + 1];
        MsgPackWriter bomb = new MsgPackWriter(Encoding.GOSSIP);
        Bytes compressed = Bytes.of(new Lzw().compress(zeros, 0, zeros.length));
        bomb.octet(Message.COMPRESS)
                .map(2)
                .string("Algo")
                .unsigned(0)
                .string("Buf")
                .bytes(compressed);
        StreamCodec codec = new StreamCodec(new WireSettings(Bytes.EMPTY, true, 1), noKeys());
        assertThat(new StreamDecoder(codec, false).feed(bomb.view()))
                .isInstanceOfSatisfying(
                        StreamDecoder.Outcome.Invalid.class,
                        rejected -> assertThat(rejected.reason()).contains("above"));
    }

    @Test
    void streamsThatAnnounceTooManyBytesAreClosedAtOnce() {
        StreamCodec codec = new StreamCodec(new WireSettings(Bytes.EMPTY, true, 1), noKeys());
        MsgPackWriter nodes = new MsgPackWriter(Encoding.GOSSIP);
        nodes.octet(Message.PUSH_PULL)
                .map(3)
                .string("Nodes")
                .signed(2_000_000)
                .string("UserStateLen")
                .signed(0);
        nodes.string("Join").bool(true);
        assertThat(new StreamDecoder(codec, false).feed(nodes.view()))
                .isInstanceOf(StreamDecoder.Outcome.Invalid.class);
        MsgPackWriter state = new MsgPackWriter(Encoding.GOSSIP);
        state.octet(Message.PUSH_PULL)
                .map(3)
                .string("Nodes")
                .signed(0)
                .string("UserStateLen")
                .signed(-1);
        state.string("Join").bool(true);
        assertThat(new StreamDecoder(codec, false).feed(state.view()))
                .isInstanceOf(StreamDecoder.Outcome.Invalid.class);
    }

    private static ByteBuffer packet(Message message) {
        MsgPackWriter to = new MsgPackWriter(Encoding.GOSSIP);
        Message.write(message, to);
        return to.toBytes().buffer();
    }

    private static void send(TestCluster cluster, Member to, Message message) {
        cluster.handle(to, new Input.Datagram(ATTACKER, packet(message)));
    }

    @Test
    void dropsMaximumIncarnationsShortVersionsAndEmptyFilters() {
        TestCluster cluster = new TestCluster(41);
        cluster.grow(4);
        cluster.run(10 * SECOND);
        Member target = cluster.members.get(0);
        Bytes ip = NodeAddress.of(TestCluster.address(2)).ip();
        Bytes vsn = Versions.serf(5).bytes();
        send(cluster, target, new Message.Alive(0xFFFF_FFFFL, "n2", ip, 7946, null, vsn));
        send(cluster, target, new Message.Suspect(0xFFFF_FFFFL, "n2", "x"));
        send(cluster, target, new Message.Dead(0xFFFF_FFFFL, "n2", "x"));
        send(cluster, target, new Message.Dead(0xFFFF_FFFFL, "n1", "x"));
        send(cluster, target, new Message.Alive(1, "short", ip, 7946, null, Bytes.hex("0105")));
        send(cluster, target, new Message.Alive(1, "nowhere", Bytes.hex("7f01"), 7946, null, vsn));
        SerfMessage.Query empty =
                new SerfMessage.Query(50, 7, ip, 7946, "x", List.of(Bytes.EMPTY), 0, 0, SECOND, "q", null);
        send(cluster, target, new Message.User(empty.encode()));
        SerfMessage.Query slow = new SerfMessage.Query(
                50,
                8,
                ip,
                7946,
                "x",
                List.of(new QueryFilter.Tag("role", "(a*)*(a*)*b{1000}{1000}").encode()),
                0,
                0,
                Long.MAX_VALUE,
                "q",
                null);
        send(cluster, target, new Message.User(slow.encode()));
        send(cluster, target, new Message.User(new SerfMessage.Join(-1, "n2").encode()));
        cluster.run(30 * SECOND);
        assertThat(cluster.allSeeAlive(cluster.members)).isTrue();
        for (Member member : cluster.members) {
            assertThat(member.eventsOf(SerfEvent.QueryReceived.class)).isEmpty();
            assertThat(cluster.stats(member).memberTime()).isLessThan(1000);
        }
        assertThat(cluster.stats(target).metrics().get("messages_rejected")).isEqualTo(6);
    }

    @Test
    void staleGossipDoesNotResurrectAReapedMember() {
        TestCluster cluster = new TestCluster(44);
        for (int i = 1; i <= 5; i++)
            cluster.add(TestCluster.settings("n" + i, TestCluster.address(i)).reapAfterNanos(60 * SECOND, 60 * SECOND));
        for (Member member : cluster.members) cluster.join(member, cluster.members.get(0));
        cluster.run(10 * SECOND);
        Member failing = cluster.members.get(3);
        Member leaving = cluster.members.get(4);
        cluster.command(leaving, new SerfCommand.Leave());
        cluster.run(10 * SECOND);
        cluster.kill(leaving);
        cluster.kill(failing);
        cluster.run(180 * SECOND);
        for (Member viewer : cluster.up()) {
            assertThat(cluster.view(viewer)).extracting(SerfMember::name).containsExactlyInAnyOrder("n1", "n2", "n3");
            assertThat(viewer.eventsOf(SerfEvent.MembersChanged.class))
                    .filteredOn(changed -> changed.change() == SerfEvent.MemberEventType.REAP)
                    .extracting(changed -> changed.members().get(0).member().name())
                    .containsExactlyInAnyOrder("n4", "n5");
        }
        // A peer with stale state still gossips both as alive, with their old incarnations.
        Bytes vsn = Versions.serf(5).bytes();
        for (int i = 4; i <= 5; i++) {
            Bytes ip = NodeAddress.of(TestCluster.address(i)).ip();
            for (Member viewer : cluster.up())
                send(cluster, viewer, new Message.Alive(1, "n" + i, ip, 7946, null, vsn));
        }
        cluster.run(60 * SECOND);
        for (Member viewer : cluster.up()) assertThat(cluster.view(viewer)).hasSize(3);
        Member restarted = cluster.add(4);
        cluster.join(restarted, cluster.members.get(0));
        assertThat(cluster.runUntil(60 * SECOND, () -> cluster.allSeeAlive(cluster.up())))
                .isNotNegative();
    }

    @Test
    @Tag("slow")
    void aFloodOfIntentsAndEventsStaysBounded() {
        TestCluster cluster = new TestCluster(43);
        cluster.grow(3);
        cluster.run(5 * SECOND);
        Member target = cluster.members.get(0);
        for (int i = 1; i <= 30_000; i++) {
            send(cluster, target, new Message.User(new SerfMessage.Join(i, "ghost" + i).encode()));
            send(cluster, target, new Message.User(new SerfMessage.UserEvent(5, "e" + i, null, false).encode()));
        }
        SerfStats stats = cluster.stats(target);
        assertThat(stats.intentQueue()).isLessThanOrEqualTo(8192);
        assertThat(stats.eventQueue()).isLessThanOrEqualTo(256);
        assertThat(stats.members()).isEqualTo(3);
        cluster.run(60 * SECOND);
        assertThat(cluster.allSeeAlive(cluster.members)).isTrue();
    }
}
