package dev.grapevine.cassandra;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.cassandra.wire.Accept;
import dev.grapevine.cassandra.wire.Digest;
import dev.grapevine.cassandra.wire.EndpointState;
import dev.grapevine.cassandra.wire.FrameReader;
import dev.grapevine.cassandra.wire.Framing;
import dev.grapevine.cassandra.wire.Gossip;
import dev.grapevine.cassandra.wire.Initiate;
import dev.grapevine.cassandra.wire.LinkKind;
import dev.grapevine.cassandra.wire.Message;
import dev.grapevine.cassandra.wire.Vectors;
import dev.grapevine.cassandra.wire.Verb;
import dev.grapevine.cassandra.wire.VersionedValue;
import dev.grapevine.core.Address;
import dev.grapevine.core.Effect;
import dev.grapevine.core.Input;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import net.jpountz.lz4.LZ4Factory;
import org.junit.jupiter.api.Test;

/** Strangers and broken nodes connect to an observer. */
class HostileTest {
    private final Scripted script = new Scripted();

    @Test
    void whoSpeaksAnotherProtocolOrIsUnknownIsDisconnected() {
        assertThat(script.send(script.accept(), ByteBuffer.wrap("GET / HTTP/1.1".getBytes(StandardCharsets.UTF_8))))
                .contains(new Effect.CloseStream(script.streams));
        assertThat(script.send(
                        script.accept(),
                        Initiate.of(Scripted.SELF.withPort(1), LinkKind.URGENT).encode()))
                .as("a stranger")
                .containsExactly(new Effect.CloseStream(script.streams));
        assertThat(script.send(script.accept(), Vectors.bytes("v12-initiate-streaming")))
                .contains(new Effect.CloseStream(script.streams));
        assertThat(script.look().refused()).isEqualTo(3);
        script.accept();
        script.send(
                script.streams,
                Initiate.of(Scripted.NODE, LinkKind.URGENT).encode().limit(10));
        script.nowNanos += 11 * Scripted.SECOND;
        assertThat(script.give(new Input.Tick()))
                .as("half a handshake")
                .contains(new Effect.CloseStream(script.streams));
    }

    @Test
    void theFirstQuestionIsNotTooOldThoughOurClockIsLate() {
        assertThat(script.give(new Input.StreamConnected(1))).hasSize(1);
        List<Message> sent = new ArrayList<>();
        for (Effect each : script.send(1, Accept.to(Initiate.MAX_VERSION).encode()))
            if (each instanceof Effect.WriteStream(long stream, ByteBuffer bytes))
                new FrameReader(Framing.CRC, 1_000).read(bytes, sent::add);
        assertThat(sent.getFirst().verb()).isEqualTo(Verb.ECHO_REQ);
        assertThat(sent.getFirst().createdMillis() - (int) Scripted.EPOCH_MILLIS)
                .isEqualTo(300_000);
    }

    @Test
    void gossipThatNobodyAskedForIsIgnored() {
        long stream = script.accept();
        script.send(stream, Initiate.of(Scripted.NODE, LinkKind.URGENT).encode());
        Map<Address, EndpointState> states =
                Map.of(Scripted.NODE, new EndpointState(1_796_000_000, 5, new TreeMap<>()));
        script.send(
                stream,
                Message.of(1, 0, 9, Verb.GOSSIP_DIGEST_ACK2, new Gossip.Ack2(states).encode())
                        .encode());
        assertThat(script.look().endpoints()).isEmpty();
        ByteBuffer answer = Message.of(1, 0, 9, Verb.GOSSIP_DIGEST_ACK, new Gossip.Ack(List.of(), states).encode())
                .encode();
        script.send(stream, answer.duplicate());
        assertThat(script.look().endpoints())
                .as("the answer to the first question")
                .hasSize(1);
        long refused = script.look().refused();
        script.send(stream, answer.duplicate());
        assertThat(script.look().refused()).as("the same again").isEqualTo(refused + 1);
    }

    @Test
    void unfinishedMessagesTakeLimitedMemory() {
        ByteBuffer large =
                Message.of(1, 0, 9, Verb.GOSSIP_DIGEST_ACK, new byte[60 << 20]).encode();
        large.limit(large.limit() - 1);
        List<Long> open = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            long stream = script.accept();
            script.send(stream, Initiate.of(Scripted.NODE, LinkKind.LARGE).encode());
            boolean closed = false;
            for (int at = 0; at < large.limit() && !closed; at += 1 << 20)
                closed = script.send(stream, large.slice(at, Math.min(1 << 20, large.limit() - at)))
                        .contains(new Effect.CloseStream(stream));
            if (!closed) open.add(stream);
        }
        assertThat(open).hasSize(2);
    }

    /** 600 bytes of LZ4 become 13,107 messages of ten zeros. */
    @Test
    void aFloodOfMessagesEndsTheLink() {
        byte[] zeros = new byte[(1 << 17) - 1];
        byte[] packed = LZ4Factory.safeInstance().fastCompressor().compress(zeros, 0, zeros.length / 10 * 10);
        long stream = script.accept();
        Initiate crc = Initiate.of(Scripted.NODE, LinkKind.URGENT);
        script.send(
                stream,
                new Initiate(crc.from(), crc.kind(), Framing.LZ4, crc.requested(), crc.min(), crc.max()).encode());
        long refused = script.look().refused();
        assertThat(script.send(stream, Vectors.lz4(packed, zeros.length / 10 * 10)))
                .contains(new Effect.CloseStream(stream));
        assertThat(script.look().refused() - refused).isLessThan(1_100);
    }

    @Test
    void aNodeThatPublishesNoiseTakesLimitedMemory() {
        TreeMap<Integer, VersionedValue> noise = new TreeMap<>();
        for (int i = 0; i < 100; i++) noise.put(i, new VersionedValue("x".repeat(60_000), i));
        Map<Address, EndpointState> known = new LinkedHashMap<>();
        for (int i = 0; i < 20; i++) {
            known.clear();
            known.put(Scripted.NODE, new EndpointState(1_796_000_000, i, new TreeMap<>()));
            known.put(Scripted.NODE.withPort(1_000 + i), new EndpointState(1_796_000_000, 5, noise));
            script.run(10, known);
        }
        long length = script.look().endpoints().stream()
                .mapToLong(each -> each.state().length())
                .sum();
        assertThat(length).isBetween(50_000_000L, 64L << 20);
    }

    @Test
    void aStateFromTheFarFutureIsRefused() {
        long stream = script.accept();
        script.send(stream, Initiate.of(Scripted.NODE, LinkKind.URGENT).encode());
        Map<Address, EndpointState> states =
                Map.of(Scripted.NODE, new EndpointState(Integer.MAX_VALUE, 5, new TreeMap<>()));
        script.send(
                stream,
                Message.of(1, 0, 9, Verb.GOSSIP_DIGEST_ACK, new Gossip.Ack(List.of(), states).encode())
                        .encode());
        assertThat(script.look().endpoints()).isEmpty();
        assertThat(script.look().refused()).isEqualTo(1);
    }

    /** Whatever a node answers, in frames whose checksums are right, the observer goes on. */
    @Test
    void aBrokenNodeDoesNoHarm() {
        SplittableRandom random = new SplittableRandom(3);
        List<byte[]> payloads = new ArrayList<>();
        payloads.add(new Gossip.Ack(List.of(new Digest(Scripted.NODE, 1, 2)), Map.of()).encode());
        for (String name : List.of("v12-ack-shadow-reply", "v12-ack-after-shutdown", "v13-ack-left"))
            new FrameReader(Framing.CRC, 10_000).read(Vectors.bytes(name), message -> {
                byte[] payload = new byte[message.payload().remaining()];
                message.payload().get(payload);
                payloads.add(payload);
            });
        for (int i = 0; i < 5_000; i++) {
            long stream = script.accept();
            script.send(stream, Initiate.of(Scripted.NODE, LinkKind.URGENT).encode());
            byte[] payload = payloads.get(random.nextInt(payloads.size())).clone();
            for (int flips = random.nextInt(5); flips > 0; flips--)
                payload[random.nextInt(payload.length)] = (byte) random.nextInt();
            int verb = random.nextInt(3) == 0 ? random.nextInt(120) : Verb.GOSSIP_DIGEST_ACK;
            script.send(
                    stream, Message.of(random.nextInt(9), 0, 9, verb, payload).encode());
            script.give(new Input.StreamEnded(stream));
            script.nowNanos += Scripted.SECOND;
            script.give(new Input.Tick());
        }
        assertThat(script.look().refused()).isPositive();
    }
}
