package dev.grapevine.redis.bus;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.redis.bus.Message.Gossip;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Tests the codec with captured and handmade invalid messages; the vectors' README lists their sources. */
class BusCodecTest {
    private static final int MAX_BYTES = 1 << 20;

    private static Message decode(String name) throws IOException, BadMessageException {
        return BusCodec.decode(ByteBuffer.wrap(Vectors.bytes(name)));
    }

    static Stream<String> captured() throws Exception {
        try (Stream<Path> files = Files.list(
                Path.of(BusCodecTest.class.getResource(Vectors.FOLDER).toURI()))) {
            return files
                    .map(file -> file.getFileName().toString())
                    .filter(name -> name.matches("\\d.*\\.hex"))
                    .map(name -> name.replace(".hex", ""))
                    .sorted()
                    .toList()
                    .stream();
        }
    }

    @ParameterizedTest
    @MethodSource("captured")
    @Tag("slow")
    void aCapturedMessageIsReadAndWrittenToTheByte(String name) throws Exception {
        byte[] bytes = Vectors.bytes(name);
        Message message = decode(name);
        assertThat(BusCodec.encode(message)).isEqualTo(ByteBuffer.wrap(bytes));
        JsonNode expected;
        try (InputStream in = BusCodecTest.class.getResourceAsStream(Vectors.FOLDER + "decoded.json")) {
            expected = JsonMapper.shared().readTree(in).get(name);
        }
        Header header = message.header();
        if (header == null) {
            assertThat(expected.has("sender")).isFalse();
            return;
        }
        assertThat(header.sender()).isEqualTo(expected.get("sender").asString());
        assertThat(header.master()).isEqualTo(expected.get("slaveof").asString());
        assertThat(header.currentEpoch()).isEqualTo(expected.get("currentEpoch").asLong());
        assertThat(header.configEpoch()).isEqualTo(expected.get("configEpoch").asLong());
        assertThat(header.offset()).isEqualTo(expected.get("offset").asLong());
        assertThat(header.busPort()).isEqualTo(expected.get("cport").asInt());
        assertThat(header.flags()).isEqualTo(expected.get("flags").asInt());
        String slots = expected.get("slots").asString();
        assertThat(header.slots().cardinality() == 0).isEqualTo(slots.isEmpty());
        if (!slots.isEmpty())
            assertThat(header.slots().nextSetBit(0) + "-" + (header.slots().length() - 1))
                    .isEqualTo(slots);
        if (message.body() instanceof Gossip gossip) {
            List<String> nodes = new ArrayList<>();
            for (JsonNode entry : expected.get("gossip"))
                nodes.add(entry.get("name").asString());
            assertThat(gossip.entries()).extracting(Message.Entry::node).isEqualTo(nodes);
            assertThat(gossip.ignored()).isZero();
        }
    }

    @Test
    void decodesExtensions() throws Exception {
        Gossip gossip = (Gossip) decode("32-new-pong-ext-0-1-2-3").body();
        List<Extension> found = gossip.extensions();
        assertThat(found.get(0).text()).isEqualTo("h21012.test");
        assertThat(found.get(2).id()).startsWith("ecd1be5e");
        assertThat(found.get(2).forgottenSeconds()).isEqualTo(59);
        assertThat(new Extension(
                        Extension.HOSTNAME,
                        ByteBuffer.wrap("h21012.test\0\0\0\0\0".getBytes(StandardCharsets.US_ASCII))))
                .isEqualTo(found.get(0));
        assertThat(Extension.shard(found.get(3).id())).isEqualTo(found.get(3));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "neg-03-version-2",
                "neg-04-gossip-count-overrun",
                "neg-05-trailing-bytes",
                "neg-06-ext-length-not-multiple-of-8",
                "neg-07-ext-length-overrun",
                "neg-08-ext-length-zero-many",
                "neg-09-ext-length-high-bits",
                "neg-10-ext-hostname-not-terminated",
                "neg-11-ext-flag-clear-but-present",
                "neg-13-unknown-type-77",
                "neg-15-publish-length-wrap",
                "neg-16-update-short-body",
                "neg-20-module-length-overrun"
            })
    void anInvalidMessageIsDroppedAndTheNextOneRead(String name) throws Exception {
        Framer framer = new Framer();
        framer.feed(ByteBuffer.wrap(Vectors.bytes(name)));
        framer.feed(ByteBuffer.wrap(Vectors.bytes("03-ping-master")));
        ByteBuffer bad = framer.next(MAX_BYTES, MAX_BYTES);
        assertThatThrownBy(() -> BusCodec.decode(bad)).isInstanceOf(BadMessageException.class);
        assertThat(BusCodec.decode(framer.next(MAX_BYTES, MAX_BYTES)).body()).isInstanceOf(Gossip.class);
    }

    @ParameterizedTest
    @ValueSource(strings = {"neg-01-bad-signature", "neg-02-totlen-2255", "neg-14-totlen-4g-header-only"})
    void lostFramingIsFatal(String name) throws Exception {
        Framer framer = new Framer();
        framer.feed(ByteBuffer.wrap(Vectors.bytes(name)));
        assertThatThrownBy(() -> framer.next(MAX_BYTES, MAX_BYTES)).isInstanceOf(BadMessageException.class);
    }

    @Test
    void harmlessInvalidPartsAreIgnored() throws Exception {
        assertThat(((Gossip) decode("neg-12-ext-count-without-flag-or-bytes").body()).extensions())
                .isEmpty();
        assertThat(((Gossip) decode("neg-17-gossip-invalid-id").body()).ignored())
                .isPositive();
        assertThat(((Gossip) decode("neg-17-gossip-invalid-id").body()).entries())
                .isEmpty();
        assertThat(((Gossip) decode("neg-19-gossip-ip-not-terminated").body()).entries())
                .isEmpty();
        assertThat(decode("neg-18-sender-invalid-id").header().sender()).isEmpty();
    }

    @Test
    void framingIsIndependentOfChunkSize() throws Exception {
        byte[] one = Vectors.bytes("35-valkey-ping-all-ext");
        byte[] two = Vectors.bytes("36-valkey-publish-light");
        ByteBuffer all =
                ByteBuffer.allocate(one.length + two.length).put(one).put(two).flip();
        for (int chunk : new int[] {1, 7, 2255, one.length, all.limit()}) {
            Framer framer = new Framer();
            List<Message> read = new ArrayList<>();
            for (int offset = 0; offset < all.limit(); offset += chunk) {
                framer.feed(all.slice(offset, Math.min(chunk, all.limit() - offset)));
                for (ByteBuffer next; (next = framer.next(MAX_BYTES, MAX_BYTES)) != null; )
                    read.add(BusCodec.decode(next));
            }
            assertThat(read).containsExactly(decode("35-valkey-ping-all-ext"), decode("36-valkey-publish-light"));
            assertThat(framer.hasPartialMessage()).isFalse();
        }
    }

    @Test
    void skipsAnOversizedPublish() throws Exception {
        byte[] publish = BusCodec.encode(new Message(
                        decode("03-ping-master").header(),
                        new Message.Publish(false, ByteBuffer.allocate(1), ByteBuffer.allocate(50_000))))
                .array();
        byte[] ping = Vectors.bytes("03-ping-master");
        ByteBuffer all = ByteBuffer.allocate(publish.length + ping.length)
                .put(publish)
                .put(ping)
                .flip();
        for (int chunk : new int[] {10, 4_000, all.limit()}) {
            Framer framer = new Framer();
            List<Message> read = new ArrayList<>();
            for (int offset = 0; offset < all.limit(); offset += chunk) {
                framer.feed(all.slice(offset, Math.min(chunk, all.limit() - offset)));
                for (ByteBuffer next; (next = framer.next(MAX_BYTES, 20_000)) != null; )
                    read.add(BusCodec.decode(next));
            }
            assertThat(read).containsExactly(decode("03-ping-master"));
            assertThat(framer.hasPartialMessage()).isFalse();
        }
    }

    @Test
    void mutatedMessagesDecodeOrThrowBadMessage() throws Exception {
        SplittableRandom random = new SplittableRandom(1);
        for (String name : captured().toList()) {
            byte[] original = Vectors.bytes(name);
            for (int i = 0; i < 300; i++) {
                byte[] mutated = original.clone();
                for (int n = random.nextInt(1, 4); n > 0; n--) {
                    int tail = Math.min(mutated.length, 600);
                    int offset =
                            random.nextInt(4) == 0 ? random.nextInt(8, 16) : mutated.length - 1 - random.nextInt(tail);
                    mutated[offset] = (byte) random.nextInt(256);
                }
                try {
                    Message read = BusCodec.decode(ByteBuffer.wrap(mutated));
                    assertThat(BusCodec.encode(read).limit()).isLessThanOrEqualTo(mutated.length);
                } catch (BadMessageException expected) {
                    assertThat(expected).hasMessageMatching(".+");
                }
            }
        }
    }
}
