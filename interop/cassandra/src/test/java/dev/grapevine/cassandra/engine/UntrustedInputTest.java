package dev.grapevine.cassandra.engine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.cassandra.EndpointState;
import dev.grapevine.cassandra.VersionedValue;
import dev.grapevine.cassandra.wire.Accept;
import dev.grapevine.cassandra.wire.ConnectionType;
import dev.grapevine.cassandra.wire.Digest;
import dev.grapevine.cassandra.wire.FrameReader;
import dev.grapevine.cassandra.wire.Framing;
import dev.grapevine.cassandra.wire.Gossip;
import dev.grapevine.cassandra.wire.Initiate;
import dev.grapevine.cassandra.wire.Message;
import dev.grapevine.cassandra.wire.Vectors;
import dev.grapevine.cassandra.wire.Verb;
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
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests an observer against unknown, malicious and broken peers. */
class UntrustedInputTest {
    private final ScriptedNode script = new ScriptedNode();

    @Test
    void disconnectsOtherProtocolsAndUnknownSenders() {
        assertThat(script.send(script.accept(), ByteBuffer.wrap("GET / HTTP/1.1".getBytes(StandardCharsets.UTF_8))))
                .contains(new Effect.CloseStream(script.streams));
        assertThat(script.send(
                        script.accept(),
                        Initiate.of(ScriptedNode.SELF.withPort(1), ConnectionType.URGENT)
                                .encode()))
                .as("an unknown sender")
                .containsExactly(new Effect.CloseStream(script.streams));
        assertThat(script.send(script.accept(), Vectors.bytes("v12-initiate-streaming")))
                .contains(new Effect.CloseStream(script.streams));
        assertThat(script.snapshot().rejected()).isEqualTo(3);
        script.accept();
        script.send(
                script.streams,
                Initiate.of(ScriptedNode.NODE, ConnectionType.URGENT).encode().limit(10));
        script.nowNanos += 11 * ScriptedNode.SECOND;
        assertThat(script.handle(new Input.Tick()))
                .as("half a handshake")
                .contains(new Effect.CloseStream(script.streams));
    }

    @Test
    void theEchoRequestIsPostdated() {
        assertThat(script.handle(new Input.StreamConnected(1))).hasSize(1);
        List<Message> sent = new ArrayList<>();
        for (Effect effect : script.send(1, Accept.to(Initiate.MAX_VERSION).encode()))
            if (effect instanceof Effect.WriteStream(long stream, ByteBuffer bytes))
                new FrameReader(Framing.CRC, 1_000).read(bytes, sent::add);
        assertThat(sent.getFirst().verb()).isEqualTo(Verb.ECHO_REQ);
        assertThat(sent.getFirst().createdMillis() - (int) ScriptedNode.EPOCH_MILLIS)
                .isEqualTo(300_000);
    }

    @Test
    void ignoresUnsolicitedGossip() {
        long stream = script.accept();
        script.send(
                stream, Initiate.of(ScriptedNode.NODE, ConnectionType.URGENT).encode());
        Map<Address, EndpointState> states =
                Map.of(ScriptedNode.NODE, new EndpointState(1_796_000_000, 5, new TreeMap<>()));
        script.send(
                stream,
                Message.of(1, 0, 9, Verb.GOSSIP_DIGEST_ACK2, new Gossip.Ack2(states).encode())
                        .encode());
        assertThat(script.snapshot().endpoints()).isEmpty();
        ByteBuffer ack = Message.of(1, 0, 9, Verb.GOSSIP_DIGEST_ACK, new Gossip.Ack(List.of(), states).encode())
                .encode();
        script.send(stream, ack.duplicate());
        assertThat(script.snapshot().endpoints())
                .as("the response to the first SYN")
                .hasSize(1);
        long rejected = script.snapshot().rejected();
        script.send(stream, ack.duplicate());
        assertThat(script.snapshot().rejected()).as("the same again").isEqualTo(rejected + 1);
    }

    @Test
    void incompleteMessagesUseBoundedMemory() {
        ByteBuffer large =
                Message.of(1, 0, 9, Verb.GOSSIP_DIGEST_ACK, new byte[60 << 20]).encode();
        large.limit(large.limit() - 1);
        List<Long> open = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            long stream = script.accept();
            script.send(
                    stream, Initiate.of(ScriptedNode.NODE, ConnectionType.LARGE).encode());
            boolean closed = false;
            for (int offset = 0; offset < large.limit() && !closed; offset += 1 << 20)
                closed = script.send(stream, large.slice(offset, Math.min(1 << 20, large.limit() - offset)))
                        .contains(new Effect.CloseStream(stream));
            if (!closed) open.add(stream);
        }
        assertThat(open).hasSize(2);
    }

    /** 600 bytes of LZ4 become 13,107 messages of ten zeros. */
    @Test
    void aMessageFloodClosesTheConnection() {
        byte[] zeros = new byte[(1 << 17) - 1];
        byte[] compressed = LZ4Factory.safeInstance().fastCompressor().compress(zeros, 0, zeros.length / 10 * 10);
        long stream = script.accept();
        Initiate crc = Initiate.of(ScriptedNode.NODE, ConnectionType.URGENT);
        script.send(
                stream,
                new Initiate(crc.from(), crc.kind(), Framing.LZ4, crc.requested(), crc.min(), crc.max()).encode());
        long rejected = script.snapshot().rejected();
        assertThat(script.send(stream, Vectors.lz4(compressed, zeros.length / 10 * 10)))
                .contains(new Effect.CloseStream(stream));
        assertThat(script.snapshot().rejected() - rejected).isLessThan(1_100);
    }

    @Test
    @Tag("slow")
    void endpointStatesUseBoundedMemory() {
        TreeMap<Integer, VersionedValue> noise = new TreeMap<>();
        for (int i = 0; i < 100; i++) noise.put(i, new VersionedValue("x".repeat(60_000), i));
        Map<Address, EndpointState> known = new LinkedHashMap<>();
        for (int i = 0; i < 20; i++) {
            known.clear();
            known.put(ScriptedNode.NODE, new EndpointState(1_796_000_000, i, new TreeMap<>()));
            known.put(ScriptedNode.NODE.withPort(1_000 + i), new EndpointState(1_796_000_000, 5, noise));
            script.run(10, known);
        }
        long length = script.snapshot().endpoints().stream()
                .mapToLong(endpoint -> endpoint.state().length())
                .sum();
        assertThat(length).isBetween(50_000_000L, 64L << 20);
    }

    @Test
    void rejectsAGenerationFromTheFarFuture() {
        long stream = script.accept();
        script.send(
                stream, Initiate.of(ScriptedNode.NODE, ConnectionType.URGENT).encode());
        Map<Address, EndpointState> states =
                Map.of(ScriptedNode.NODE, new EndpointState(Integer.MAX_VALUE, 5, new TreeMap<>()));
        script.send(
                stream,
                Message.of(1, 0, 9, Verb.GOSSIP_DIGEST_ACK, new Gossip.Ack(List.of(), states).encode())
                        .encode());
        assertThat(script.snapshot().endpoints()).isEmpty();
        assertThat(script.snapshot().rejected()).isEqualTo(1);
    }

    /** The observer survives corrupt payloads inside frames with valid checksums. */
    @Test
    void survivesCorruptPayloads() {
        SplittableRandom random = new SplittableRandom(3);
        List<byte[]> payloads = new ArrayList<>();
        payloads.add(new Gossip.Ack(List.of(new Digest(ScriptedNode.NODE, 1, 2)), Map.of()).encode());
        for (String name : List.of("v12-ack-shadow-reply", "v12-ack-after-shutdown", "v13-ack-left"))
            new FrameReader(Framing.CRC, 10_000).read(Vectors.bytes(name), message -> {
                byte[] payload = new byte[message.payload().remaining()];
                message.payload().get(payload);
                payloads.add(payload);
            });
        for (int i = 0; i < 5_000; i++) {
            long stream = script.accept();
            script.send(
                    stream,
                    Initiate.of(ScriptedNode.NODE, ConnectionType.URGENT).encode());
            byte[] payload = payloads.get(random.nextInt(payloads.size())).clone();
            for (int flips = random.nextInt(5); flips > 0; flips--)
                payload[random.nextInt(payload.length)] = (byte) random.nextInt();
            int verb = random.nextInt(3) == 0 ? random.nextInt(120) : Verb.GOSSIP_DIGEST_ACK;
            script.send(
                    stream, Message.of(random.nextInt(9), 0, 9, verb, payload).encode());
            script.handle(new Input.StreamEnded(stream));
            script.nowNanos += ScriptedNode.SECOND;
            script.handle(new Input.Tick());
        }
        assertThat(script.snapshot().rejected()).isPositive();
    }
}
