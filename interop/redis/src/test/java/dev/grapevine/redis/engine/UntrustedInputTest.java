package dev.grapevine.redis.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Address;
import dev.grapevine.core.Effect;
import dev.grapevine.core.Effects;
import dev.grapevine.core.Input;
import dev.grapevine.redis.bus.BusCodec;
import dev.grapevine.redis.bus.Extension;
import dev.grapevine.redis.bus.Flags;
import dev.grapevine.redis.bus.Header;
import dev.grapevine.redis.bus.Message;
import dev.grapevine.redis.bus.Message.Gossip;
import dev.grapevine.redis.bus.Message.GossipType;
import dev.grapevine.redis.bus.Vectors;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that unknown peers and broken members cannot harm a node. */
class UntrustedInputTest {
    private static final String SELF = "f".repeat(40);
    private static final Address UNKNOWN_PEER = Address.loopback(40_000);
    private static final long SECOND = 1_000_000_000;
    private static final int MUTATIONS = Boolean.getBoolean("grapevine.nightly") ? 2_000 : 100;

    private final Effects effects = new Effects();
    private final RedisMachine machine = new RedisMachine(
            new RedisSettings(SELF, "127.0.0.1", 7000, 17000, 5_000, true), "", new SplittableRandom(1));
    private long now;

    /** The messages that the machine wrote to a stream, and whether it closed the stream. */
    private record Output(List<Message> written, boolean isClosed) {}

    private Output handle(Input input, long stream) throws Exception {
        effects.clear();
        machine.handle(input, now, effects);
        List<Message> written = new ArrayList<>();
        boolean isClosed = false;
        for (Effect effect : effects.list()) {
            if (effect instanceof Effect.WriteStream(long to, ByteBuffer bytes) && to == stream)
                written.add(BusCodec.decode(bytes.duplicate()));
            isClosed |= effect instanceof Effect.CloseStream(long closed) && closed == stream;
        }
        return new Output(written, isClosed);
    }

    private Output receive(byte[] bytes) throws Exception {
        return handle(new Input.StreamBytes(-1, ByteBuffer.wrap(bytes)), -1);
    }

    private void begin() throws Exception {
        handle(new Input.WallClock(1_700_000_000_000L), 0);
        handle(new Input.Tick(), 0);
        handle(new Input.StreamAccepted(-1, UNKNOWN_PEER), -1);
    }

    /** Sends mutated vectors from unknown peers and from members. */
    @Test
    @Tag("slow")
    void mutatedMessagesNeverCrashANodeOrCorruptItsConfig() throws Exception {
        List<byte[]> messages = new ArrayList<>();
        try (var files =
                Files.list(Path.of(Vectors.class.getResource("/vectors/redis/").toURI()))) {
            for (Path vector : files.filter(file -> file.toString().endsWith(".hex"))
                    .sorted()
                    .toList())
                messages.add(Vectors.bytes(vector.getFileName().toString().replace(".hex", "")));
        }
        for (int seed = 1; seed <= MUTATIONS; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            RedisSettings settings = new RedisSettings(SELF, "127.0.0.1", 7000, 17000, 2_000, random.nextBoolean());
            StringBuilder stored = new StringBuilder(SELF + " 127.0.0.1:7000@17000 myself,master - 0 0 0 connected\n");
            Set<String> senders = new TreeSet<>(List.of(SELF));
            for (byte[] vector : messages) {
                if (vector.length < 80) continue;
                String sender = new String(vector, 40, 40, StandardCharsets.ISO_8859_1);
                if (sender.matches(RedisSettings.ID) && senders.add(sender))
                    stored.append(sender + " 127.0.0.1:7001@17001 master - 0 0 1 connected " + senders.size() + "\n");
            }
            RedisMachine node = new RedisMachine(settings, stored.toString(), random);
            node.handle(new Input.WallClock(1_700_000_000_000L), 0, effects);
            for (int i = 1; i < 100; i++) {
                byte[] bytes = messages.get(random.nextInt(messages.size())).clone();
                for (int changes = random.nextInt(5); changes > 0; changes--)
                    bytes[
                                    Math.min(
                                            bytes.length - 1,
                                            random.nextBoolean()
                                                    ? random.nextInt(bytes.length)
                                                    : 2_200 + random.nextInt(300))] =
                            (byte) random.nextInt(-128, 128);
                node.handle(new Input.StreamAccepted(-i, UNKNOWN_PEER), i * SECOND / 10, effects);
                node.handle(new Input.StreamBytes(-i, ByteBuffer.wrap(bytes)), i * SECOND / 10, effects);
                node.handle(new Input.Tick(), i * SECOND / 10, effects);
                effects.clear();
            }
            new RedisMachine(settings, NodesConf.text(node.context()), random); // nodes.conf must stay loadable
        }
    }

    @ParameterizedTest
    @CsvSource({
        "neg-01-bad-signature, close",
        "neg-02-totlen-2255, close",
        "neg-03-version-2, drop",
        "neg-04-gossip-count-overrun, drop",
        "neg-05-trailing-bytes, drop",
        "neg-06-ext-length-not-multiple-of-8, drop",
        "neg-07-ext-length-overrun, drop",
        "neg-08-ext-length-zero-many, drop",
        "neg-09-ext-length-high-bits, drop",
        "neg-10-ext-hostname-not-terminated, drop",
        "neg-11-ext-flag-clear-but-present, drop",
        "neg-12-ext-count-without-flag-or-bytes, pong",
        "neg-13-unknown-type-77, drop",
        "neg-14-totlen-4g-header-only, close",
        "neg-15-publish-length-wrap, drop",
        "neg-16-update-short-body, drop",
        "neg-17-gossip-invalid-id, pong",
        "neg-18-sender-invalid-id, pong",
        "neg-19-gossip-ip-not-terminated, pong",
        "neg-20-module-length-overrun, drop"
    })
    void anInvalidMessageIsCountedAndTheNextOneAnswered(String vector, String expected) throws Exception {
        begin();
        Output output = receive(Vectors.bytes(vector));
        assertThat(output.isClosed()).isEqualTo(expected.equals("close"));
        assertThat(output.written()).hasSize(expected.equals("pong") ? 1 : 0);
        assertThat(machine.context().cluster.nodes()).hasSize(1);
        if (expected.equals("close")) {
            assertThat(machine.context().metrics).containsEntry("bad_streams", 1L);
            return;
        }
        if (expected.equals("drop")) assertThat(machine.context().metrics).containsEntry("bad_messages", 1L);
        assertThat(receive(Vectors.bytes("03-ping-master")).written())
                .singleElement()
                .satisfies(pong -> {
                    assertThat(((Gossip) pong.body()).type()).isEqualTo(GossipType.PONG);
                    assertThat(pong.header().sender()).isEqualTo(SELF);
                });
        assertThat(machine.context().cluster.nodes())
                .as("a ping from an unknown node changes nothing")
                .hasSize(1);
    }

    @Test
    void skipsLargeMessagesFromUnknownPeers() throws Exception {
        begin();
        Header sender = BusCodec.decode(ByteBuffer.wrap(Vectors.bytes("01-meet-fresh-node")))
                .header();
        for (int size : new int[] {100_000, 100}) {
            Message.Body body = new Message.Publish(false, ByteBuffer.allocate(1), ByteBuffer.allocate(size));
            receive(BusCodec.encode(new Message(sender, body)).array());
        }
        assertThat(machine.context().metrics).containsEntry("publish_received", 1L);
    }

    @Test
    void aFloodOfUnknownPeersIsBounded() throws Exception {
        begin();
        Message meet = BusCodec.decode(ByteBuffer.wrap(Vectors.bytes("01-meet-fresh-node")));
        Header known = meet.header();
        for (int port = 1; port <= 2_000; port++) {
            Header other = new Header(
                    port,
                    0,
                    0,
                    0,
                    "%040d".formatted(port),
                    known.slots(),
                    "",
                    "10.9.9.9",
                    0,
                    port,
                    known.flags(),
                    true,
                    0);
            receive(BusCodec.encode(new Message(other, meet.body())).array());
        }
        assertThat(machine.context().cluster.nodes()).hasSizeLessThan(300);
        now += 6 * SECOND;
        handle(new Input.Tick(), 0);
        assertThat(machine.context().cluster.nodes())
                .as("incomplete handshakes time out")
                .hasSize(1);

        for (int stream = 2; stream < 200; stream++) handle(new Input.StreamAccepted(-stream, UNKNOWN_PEER), -stream);
        assertThat(handle(new Input.StreamAccepted(-200, UNKNOWN_PEER), -200).isClosed())
                .isTrue();
        assertThat(handle(new Input.StreamAccepted(-201, Address.ipv4(0x0A000001, 1)), -201)
                        .isClosed())
                .as("others still get in")
                .isFalse();
        now += 61 * SECOND;
        handle(new Input.Tick(), 0);
        assertThat(handle(new Input.StreamAccepted(-202, UNKNOWN_PEER), -202).isClosed())
                .as("idle unidentified links were closed")
                .isFalse();
    }

    @Test
    void anObserverSendsNoGossipAndJoinsOnlyOneCluster() throws Exception {
        begin();
        // Join a cluster with a normal handshake.
        Message ping = BusCodec.decode(ByteBuffer.wrap(Vectors.bytes("03-ping-master")));
        handle(new Input.CommandReceived(1, new RedisCommand.Meet(Address.loopback(31001))), 0);
        now += SECOND;
        handle(new Input.Tick(), 0);
        handle(new Input.StreamConnected(1), 1);
        Gossip gossip = (Gossip) ping.body();
        byte[] pong = BusCodec.encode(new Message(
                        ping.header(), new Gossip(GossipType.PONG, gossip.entries(), gossip.extensions(), 0)))
                .array();
        handle(new Input.StreamBytes(1, ByteBuffer.wrap(pong)), 1);
        Output output = receive(Vectors.bytes("03-ping-master"));
        int known = 2 + gossip.entries().size();
        assertThat(machine.context().cluster.nodes()).hasSize(known);
        assertThat(output.written())
                .singleElement()
                .satisfies(message ->
                        assertThat(((Gossip) message.body()).entries()).isEmpty());

        handle(new Input.StreamAccepted(-2, Address.ipv4(0x0A000001, 1)), -2);
        Output meetOutput = handle(new Input.StreamBytes(-2, ByteBuffer.wrap(Vectors.bytes("34-valkey-meet"))), -2);
        assertThat(meetOutput.written()).as("a pong").hasSize(1);
        assertThat(machine.context().cluster.nodes()).hasSize(known);

        // The member still responds but was reset: it sends no pings, and the others have forgotten it.
        now += 3_601 * SECOND;
        handle(new Input.Tick(), 0);
        handle(new Input.StreamBytes(1, ByteBuffer.wrap(pong)), 1);
        now += 2 * SECOND;
        handle(new Input.Tick(), 0);
        assertThat(machine.context().cluster.find(ping.header().sender())).isNull();

        assertThat(machine.context().cluster.others()).isNotEmpty().noneMatch(ClusterNode::isConnected);
        handle(new Input.StreamAccepted(-3, Address.ipv4(0x0A000001, 2)), -3);
        handle(new Input.StreamBytes(-3, ByteBuffer.wrap(Vectors.bytes("34-valkey-meet"))), -3);
        assertThat(machine.context().cluster.nodes())
                .as("it keeps its cluster while it is cut off")
                .hasSize(known - 1);
    }

    @Test
    void aLateVoteDoesNotTakeTheSlotsOfTheNextMaster() throws Exception {
        String failed = "a".repeat(40);
        String successor = "b".repeat(40);
        String voter = "c".repeat(40);
        String stored = SELF + " 127.0.0.1:7000@17000 myself,slave " + failed + " 0 0 0 connected\n"
                + failed + " 127.0.0.1:7001@17001 master,fail - 0 0 1 connected 0-99\n"
                + successor + " 127.0.0.1:7002@17002 master - 0 0 2 connected 100-199\n"
                + voter + " 127.0.0.1:7003@17003 master - 0 0 3 connected 200-299\n";
        RedisMachine replica = new RedisMachine(
                new RedisSettings(SELF, "127.0.0.1", 7000, 17000, 5_000, false), stored, new SplittableRandom(1));
        replica.handle(new Input.WallClock(1_700_000_000_000L), 0, effects);
        for (int i = 1; i < 20; i++) replica.handle(new Input.Tick(), i * SECOND / 10, effects);
        assertThat(replica.context().cluster.currentEpoch)
                .as("it has requested votes")
                .isEqualTo(4);

        BitSet taken = new BitSet();
        taken.set(0, 200);
        BitSet own = new BitSet();
        own.set(200, 300);
        Gossip ping = new Gossip(GossipType.PING, List.of(), List.of(), 0);
        List<Message> arriving = List.of(
                new Message(master(voter, 7003, 3, own), new Message.Vote()),
                new Message(master(successor, 7002, 5, taken), ping),
                new Message(master(successor, 7002, 5, taken), new Message.Vote()));
        for (int i = 0; i < arriving.size(); i++) {
            replica.handle(new Input.StreamAccepted(-1 - i, UNKNOWN_PEER), 2 * SECOND, effects);
            replica.handle(new Input.StreamBytes(-1 - i, BusCodec.encode(arriving.get(i))), 2 * SECOND, effects);
        }
        ClusterNode self = replica.context().cluster.self;
        assertThat(self.slots.isEmpty()).isTrue();
        assertThat(self.master).isSameAs(replica.context().cluster.find(successor));
    }

    private static Header master(String id, int port, long epoch, BitSet slots) {
        return new Header(port, 5, epoch, 0, id, slots, "", "127.0.0.1", 0, port + 10_000, Flags.MASTER, false, 0);
    }

    @Test
    void extensionsCannotCorruptNodesConf() throws Exception {
        String member = "a".repeat(40);
        RedisSettings settings = new RedisSettings(SELF, "127.0.0.1", 7000, 17000, 5_000, true);
        String stored = SELF + " 127.0.0.1:7000@17000 myself,master - 0 0 0 connected\n" + member
                + " 127.0.0.1:7001@17001 master - 0 0 1 connected\n";
        RedisMachine node = new RedisMachine(settings, stored, new SplittableRandom(1));
        node.handle(new Input.StreamAccepted(-1, UNKNOWN_PEER), 0, effects);
        int messageFlags = Header.EXT_DATA;
        Header header = new Header(
                7001, 0, 1, 0, member, new BitSet(), "", "127.0.0.1", 0, 17001, Flags.MASTER, false, messageFlags);
        for (Extension extension : List.of(
                Extension.shard(" \n".repeat(20)),
                new Extension(
                        Extension.HOSTNAME, ByteBuffer.wrap("a b\n\0\0\0\0".getBytes(StandardCharsets.US_ASCII))))) {
            Gossip gossip = new Gossip(GossipType.PING, List.of(), List.of(extension), 0);
            node.handle(new Input.StreamBytes(-1, BusCodec.encode(new Message(header, gossip))), 0, effects);
        }
        assertThat(node.context().metrics).containsEntry("ping_received", 2L);
        node = new RedisMachine(settings, NodesConf.text(node.context()), new SplittableRandom(1));
        assertThat(node.context().cluster.nodes()).hasSize(2);
    }

    @Test
    void aReplicaKeepsItsMastersShardOverARestart() {
        String shard = "d".repeat(40);
        String stored = SELF + " 127.0.0.1:7000@17000,,shard-id=" + shard + " myself,slave " + "e".repeat(40)
                + " 0 0 0 connected\n" + "e".repeat(40) + " 127.0.0.1:7001@17001,,tls-port=0,shard-id=" + shard
                + " master - 0 0 3 connected 0-100\n";
        RedisSettings settings = new RedisSettings(SELF, "127.0.0.1", 7000, 17000, 5_000, false);
        RedisMachine replica = new RedisMachine(settings, stored, new SplittableRandom(1));
        assertThat(replica.context().cluster.self.shard).isEqualTo(shard);
        replica = new RedisMachine(settings, NodesConf.text(replica.context()), new SplittableRandom(1));
        assertThat(replica.context().cluster.nodes())
                .extracting(node -> node.shard)
                .containsExactly(shard, shard);
    }

    @Test
    void aSlowStartCausesNoSuspicion() throws Exception {
        String stored = SELF + " 127.0.0.1:7000@17000 myself,master - 0 0 0 connected\n"
                + "e".repeat(40) + " 127.0.0.1:7001@17001,,tls-port=0,shard-id=" + "d".repeat(40)
                + " master - 0 0 3 connected 0-100 200 [300->-" + SELF + "]\nvars currentEpoch 5 lastVoteEpoch 0\n";
        RedisMachine restarted = new RedisMachine(
                new RedisSettings(SELF, "127.0.0.1", 7000, 17000, 5_000, true), stored, new SplittableRandom(1));
        restarted.handle(new Input.Paused(SECOND), SECOND, effects);
        restarted.handle(new Input.WallClock(1_700_000_000_000L), SECOND, effects);
        restarted.handle(new Input.Tick(), 2 * SECOND, effects);
        ClusterNode known = restarted.context().cluster.find("e".repeat(40));
        assertThat(Slots.text(known.slots)).isEqualTo("0-100 200");
        assertThat(known.is(Flags.PFAIL)).isFalse();
        assertThat(restarted.context().cluster.currentEpoch).isEqualTo(5);
    }
}
