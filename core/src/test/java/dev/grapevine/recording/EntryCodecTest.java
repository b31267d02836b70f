package dev.grapevine.recording;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.core.Address;
import dev.grapevine.core.CloseReason;
import dev.grapevine.core.Command;
import dev.grapevine.core.Effect;
import dev.grapevine.core.Effects;
import dev.grapevine.core.GossipMode;
import dev.grapevine.core.Input;
import dev.grapevine.core.Limit;
import dev.grapevine.core.Limits;
import dev.grapevine.core.RejectionReason;
import dev.grapevine.internal.Secret;
import dev.grapevine.management.OverviewReport;
import dev.grapevine.membership.Evidence;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.membership.Profile;
import dev.grapevine.membership.Status;
import dev.grapevine.membership.Tags;
import dev.grapevine.rumor.RumorSettings;
import dev.grapevine.stack.NodeEvent;
import dev.grapevine.stack.NodeSettings;
import dev.grapevine.stack.ProtocolSettings;
import dev.grapevine.swim.KnownPeer;
import dev.grapevine.swim.MemberCommand;
import dev.grapevine.swim.MembershipSettings;
import dev.grapevine.transport.engine.TransportSettings;
import dev.grapevine.wire.EncryptionKeys;
import dev.grapevine.wire.Fields;
import dev.grapevine.wire.ProcessSecret;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class EntryCodecTest {
    enum Color {
        RED
    }

    record Part(long number, Color color) {}

    record AllTypes(
            boolean flag,
            int intValue,
            Integer boxed,
            short shortValue,
            byte byteValue,
            char charValue,
            double doubleValue,
            float floatValue,
            String text,
            byte[] bytes,
            long[] numbers,
            List<Part> list,
            Map<String, Long> map,
            Set<String> set,
            Color color,
            Address address,
            Tags tags,
            Duration duration,
            @Nullable Part missing,
            Part part,
            Command command)
            implements Command {
        AllTypes with(byte[] bytes, long[] numbers) {
            return new AllTypes(
                    flag,
                    intValue,
                    boxed,
                    shortValue,
                    byteValue,
                    charValue,
                    doubleValue,
                    floatValue,
                    text,
                    bytes,
                    numbers,
                    list,
                    map,
                    set,
                    color,
                    address,
                    tags,
                    duration,
                    missing,
                    part,
                    command);
        }
    }

    record SecretCommand(@Secret byte[] key) implements Command {}

    record OpaqueCommand(Object value) implements Command {}

    private static final Address V4 = Address.loopback(7946);
    private static final Address V6 = Address.of(new byte[] {32, 1, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1}, 9);
    private static final Effects NO_EFFECTS = new Effects();

    private static AllTypes allTypes() {
        return new AllTypes(
                true,
                -5,
                7,
                (short) -3,
                (byte) -1,
                'ü',
                0.1,
                0.25f,
                "gräpe 🍇",
                new byte[] {1, 2},
                new long[] {3, Long.MIN_VALUE},
                List.of(new Part(1, Color.RED)),
                Map.of("a", 1L, "b", 2L, "c", 3L),
                Set.of("x", "y", "z"),
                Color.RED,
                V6,
                Tags.of(Map.of("role", "db")),
                Duration.ofMillis(-5),
                null,
                new Part(Long.MAX_VALUE, Color.RED),
                new MemberCommand.Leave());
    }

    private static List<Input> inputs() {
        return List.of(
                new Input.Datagram(V4, ByteBuffer.wrap(new byte[] {1, 2, 3})),
                new Input.Datagram(V6, ByteBuffer.allocate(0)),
                new Input.StreamAccepted(-1, V4),
                new Input.StreamConnected(1),
                new Input.StreamBytes(Long.MAX_VALUE, ByteBuffer.wrap(new byte[70_000])),
                new Input.StreamDrained(2),
                new Input.StreamEnded(Long.MIN_VALUE),
                new Input.StreamClosed(3, CloseReason.OVERLOADED),
                new Input.CommandReceived(4, new MemberCommand.Join(List.of("a:1", "b"))),
                new Input.WallClock(1_700_000_000_000L),
                new Input.Resolved("host", 65_535, List.of(V4, V6)),
                new Input.Resolved("nobody", 0, List.of()),
                new Input.Paused(Long.MAX_VALUE),
                new Input.Tick());
    }

    private static byte[] segment(List<Input> inputs) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        bytes.writeBytes(ByteBuffer.allocate(8).putLong(EntryEncoder.MAGIC).array());
        EntryEncoder encoder = new EntryEncoder();
        for (int i = 0; i < inputs.size(); i++) {
            encoder.input(inputs.get(i), i * 1_000L);
            write(encoder.result(NO_EFFECTS, i - 3, i == 5 ? new IllegalStateException() : null), bytes);
        }
        write(encoder.gap(17), bytes);
        write(encoder.end(31), bytes);
        return bytes.toByteArray();
    }

    private static void write(ByteBuffer record, ByteArrayOutputStream to) {
        to.write(record.array(), record.arrayOffset() + record.position(), record.remaining());
    }

    private static List<RecordingEntry> read(byte[] segment) {
        EntryDecoder decoder = new EntryDecoder(ByteBuffer.wrap(segment), "it", KeyFinder.NONE);
        List<RecordingEntry> entries = new ArrayList<>();
        for (RecordingEntry entry; (entry = decoder.next()) != null; ) entries.add(entry);
        return entries;
    }

    private static Command roundTrip(Command command, KeyFinder keys) {
        Fields sink = Fields.growingWriter();
        new ValueWriter().write(command, sink);
        return new ValueReader(keys).read(sink.asByteBuffer(), Command.class);
    }

    @Test
    void everyKindOfInputIsReadAsWritten() {
        List<Input> inputs = inputs();
        List<RecordingEntry> entries = read(segment(inputs));
        for (int i = 0; i < inputs.size(); i++) {
            RecordingEntry.Handled handled = (RecordingEntry.Handled) entries.get(i);
            assertThat(handled.input()).isEqualTo(inputs.get(i));
            assertThat(handled.nowNanos()).isEqualTo(i * 1_000L);
            String thrown = i == 5 ? IllegalStateException.class.getName() : null;
            assertThat(handled.result())
                    .usingRecursiveComparison()
                    .isEqualTo(new InputResult(new long[0], i - 3, thrown));
        }
        assertThat(entries.subList(inputs.size(), entries.size()))
                .containsExactly(new RecordingEntry.Gap(17), new RecordingEntry.End(31));
    }

    @Test
    void membershipEventsAreRecordedInFullBesideTheHash() {
        Member member = new Member("b", 7, 1, Status.FAILED, V4, Tags.NONE, 1, 1);
        Evidence evidence = new Evidence(5, Status.FAILED, 1, "c", List.of("d"), List.of(), 0, V6, 2, "unreachable");
        var failed = new MembershipEvent.MemberChanged(MembershipEvent.Kind.FAILED, member, null, evidence);
        var rejoined = new MembershipEvent.Rejoined(V4, 9);
        Effects effects = new Effects();
        effects.add(new Effect.Publish(failed));
        effects.add(new Effect.Publish(new NodeEvent.KnownPeersChanged(List.of(new KnownPeer("b", V4)))));
        effects.add(new Effect.Publish(rejoined));
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        bytes.writeBytes(ByteBuffer.allocate(8).putLong(EntryEncoder.MAGIC).array());
        EntryEncoder encoder = new EntryEncoder();
        encoder.input(new Input.Tick(), 0);
        write(encoder.result(effects, 0, null), bytes);
        EntryDecoder decoder = new EntryDecoder(ByteBuffer.wrap(bytes.toByteArray()), "it", KeyFinder.NONE);
        RecordingEntry.Handled handled = (RecordingEntry.Handled) decoder.next();
        assertThat(handled.result().effects()).hasSize(3);
        assertThat(decoder.membershipEvents()).containsExactly(failed, rejoined);
    }

    @Test
    void anInputThatThrewKeepsItsEventsUnlessItViolatedAnInvariant() {
        var rejoined = new MembershipEvent.Rejoined(V4, 9);
        Effects effects = new Effects();
        effects.add(new Effect.Publish(rejoined));
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        bytes.writeBytes(ByteBuffer.allocate(8).putLong(EntryEncoder.MAGIC).array());
        EntryEncoder encoder = new EntryEncoder();
        for (Throwable thrown : List.of(new IllegalStateException(), new AssertionError())) {
            encoder.input(new Input.Tick(), 0);
            write(encoder.result(effects, 0, thrown), bytes);
        }
        EntryDecoder decoder = new EntryDecoder(ByteBuffer.wrap(bytes.toByteArray()), "it", KeyFinder.NONE);
        decoder.next();
        assertThat(decoder.membershipEvents()).containsExactly(rejoined);
        decoder.next();
        assertThat(decoder.membershipEvents()).isEmpty();
    }

    @Test
    void writingAnInputDoesNotMoveItsBuffer() {
        ByteBuffer packet = ByteBuffer.wrap(new byte[] {9, 1, 2, 9}).position(1).limit(3);
        EntryEncoder encoder = new EntryEncoder();
        encoder.input(new Input.Datagram(V4, packet), 0);
        assertThat(packet.position()).isEqualTo(1);
        assertThat(packet.limit()).isEqualTo(3);
    }

    @Test
    void aCommandOfPlainValuesCanBeRecorded() {
        AllTypes original = allTypes();
        AllTypes decoded = (AllTypes) roundTrip(original, KeyFinder.NONE);
        assertThat(decoded.bytes()).isEqualTo(original.bytes());
        assertThat(decoded.numbers()).isEqualTo(original.numbers());
        assertThat(decoded.with(original.bytes(), original.numbers()))
                .isEqualTo(original); // arrays are compared by identity
    }

    @Test
    void equalValuesHaveEqualBytesForAnyOrderOfTheirMaps() {
        Fields first = Fields.growingWriter();
        Fields other = Fields.growingWriter();
        new ValueWriter().write(Map.of("a", 1, "b", 2, "c", 3, "d", 4), first);
        Map<String, Integer> backwards = new java.util.HashMap<>(2);
        for (String key : List.of("d", "c", "b", "a")) backwards.put(key, key.charAt(0) - 'a' + 1);
        new ValueWriter().write(backwards, other);
        assertThat(first.toByteArray()).isEqualTo(other.toByteArray());
    }

    @Test
    void aKeyIsWrittenAsItsFingerprintAndFoundAmongTheGivenKeys() {
        byte[] key = new byte[32];
        new SplittableRandom(1).nextBytes(key);
        Fields sink = Fields.growingWriter();
        new ValueWriter().write(new SecretCommand(key), sink);
        assertThat(sink.position()).isLessThan(100);
        KeyFinder keys = KeyFinder.among(List.of(new byte[32], key));
        assertThat(((SecretCommand) roundTrip(new SecretCommand(key), keys)).key())
                .isEqualTo(key);
        assertThatThrownBy(() -> roundTrip(new SecretCommand(key), KeyFinder.NONE))
                .isInstanceOf(MissingKeyException.class)
                .hasMessageContaining(Long.toHexString(EncryptionKeys.fingerprint(key)));
        assertThat(((SecretCommand) roundTrip(new SecretCommand(new byte[3]), KeyFinder.NONE)).key())
                .hasSize(3);
    }

    @Test
    void theSettingsOfANodeAreReadAsWritten() {
        byte[] key = new byte[32];
        NodeSettings original = new NodeSettings(
                "cluster",
                "name",
                5,
                V4,
                Tags.of(Map.of("k", "v")),
                EncryptionKeys.of(key),
                ProcessSecret.simulated(77),
                MembershipSettings.of(Profile.WAN),
                new RumorSettings(5, 2, GossipMode.PULL, true),
                List.of(new KnownPeer("peer", V6)),
                ProtocolSettings.DEFAULT.withLimits(new Limits(Map.of(Limit.TREE_FANOUT, 2))),
                TransportSettings.DEFAULT);
        RecordingEntry.Header header =
                new RecordingEntry.Header("node", "name", 1, 0, 0, 0, 0, EntryEncoder.settings(original));
        NodeSettings decoded = EntryDecoder.settings(header, NodeSettings.class, KeyFinder.among(List.of(key)));
        assertThat(decoded.keys().fingerprints()).isEqualTo(original.keys().fingerprints());
        assertThat(decoded.membership()).isEqualTo(original.membership());
        assertThat(decoded.rumors()).isEqualTo(original.rumors());
        assertThat(decoded.tags()).isEqualTo(original.tags());
        assertThat(decoded.knownPeers()).isEqualTo(original.knownPeers());
        assertThat(decoded.protocols()).isEqualTo(original.protocols());

        // The default limits are left out, so that recordings from before there were limits stay valid.
        byte[] plain = EntryEncoder.settings(original.withProtocols(ProtocolSettings.DEFAULT));
        assertThat(new String(plain, StandardCharsets.ISO_8859_1)).doesNotContain("limits");
        header = new RecordingEntry.Header("node", "name", 1, 0, 0, 0, 0, plain);
        decoded = EntryDecoder.settings(header, NodeSettings.class, KeyFinder.among(List.of(key)));
        assertThat(decoded.protocols()).isEqualTo(ProtocolSettings.DEFAULT);
    }

    @Test
    void anUnsupportedValueIsRecordedAsUnrecordable() {
        EntryEncoder encoder = new EntryEncoder();
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        bytes.writeBytes(ByteBuffer.allocate(8).putLong(EntryEncoder.MAGIC).array());
        for (Object value : List.of(new StringBuilder(), "half a \uD83C", List.of(new int[][] {{1}}, new Thread()))) {
            encoder.input(new Input.CommandReceived(1, new OpaqueCommand(value)), 5);
            write(encoder.result(NO_EFFECTS, 0, null), bytes);
        }
        assertThat(read(bytes.toByteArray()))
                .allSatisfy(entry -> assertThat(
                                ((Input.CommandReceived) ((RecordingEntry.Handled) entry).input()).command())
                        .isInstanceOf(Unrecordable.class));
    }

    @Test
    void aFileCannotInstantiateAClassOfTheWrongType() {
        Fields sink = Fields.growingWriter();
        new ValueWriter().write(new Part(1, Color.RED), sink); // a record, but not a command
        ByteBuffer bytes = sink.asByteBuffer();
        assertThatThrownBy(() -> new ValueReader(KeyFinder.NONE).read(bytes, Command.class))
                .isInstanceOf(RecordingException.class)
                .hasMessageContaining("is not a Command");
    }

    @Test
    void aClassNameIsNotLoadedIfTheExpectedTypeCannotMatch() {
        for (Class<?> expectedType : List.of(OverviewReport.class, String.class, List.class, int.class)) {
            Fields sink = Fields.growingWriter();
            sink.u8(ValueWriter.NAMED_RECORD);
            sink.string("chosen.ByAnAttacker", 0, ValueWriter.MAX_NAME);
            assertThatThrownBy(() -> new ValueReader(KeyFinder.NONE).read(sink.asByteBuffer(), expectedType))
                    .hasMessage("chosen.ByAnAttacker is not a " + expectedType.getSimpleName())
                    .hasNoCause();
        }
    }

    @Test
    @Tag("slow")
    void everyBitFlipIsDetectedAndEveryTornTailIsIgnored() {
        List<Input> inputs = new ArrayList<>(inputs());
        inputs.remove(4); // the 70,000-byte input
        byte[] segment = segment(inputs);
        for (int offset = 0; offset < segment.length; offset++) {
            byte[] corrupt = segment.clone();
            for (int bit = 1; bit < 256; bit <<= 1) {
                corrupt[offset] = (byte) (segment[offset] ^ bit);
                assertThatThrownBy(() -> read(corrupt)).isInstanceOf(RecordingException.class);
            }
            EntryDecoder torn =
                    new EntryDecoder(ByteBuffer.wrap(java.util.Arrays.copyOf(segment, offset)), "it", KeyFinder.NONE);
            int complete = 0;
            while (torn.next() != null) complete++;
            assertThat(complete).isLessThan(inputs.size() + 2);
            assertThat(torn.offset() + torn.tornBytes()).isEqualTo(offset);
        }
    }

    @Test
    void randomBytesWithAValidChecksumAreRejected() {
        SplittableRandom random = new SplittableRandom(5);
        for (int i = 0; i < 20_000; i++) {
            byte[] body = new byte[random.nextInt(1, 60)];
            random.nextBytes(body);
            body[0] = (byte) random.nextInt(17);
            ByteBuffer segment = ByteBuffer.allocate(16 + body.length).putLong(EntryEncoder.MAGIC);
            java.util.zip.CRC32C crc = new java.util.zip.CRC32C();
            crc.update(body);
            segment.putInt(body.length << 8 | EntryEncoder.lengthCheckByte(body.length))
                    .putInt((int) crc.getValue());
            segment.put(body).flip();
            try {
                new EntryDecoder(segment, "it", fingerprint -> new byte[32]).next();
            } catch (RecordingException expected) {
                assertThat(expected).hasMessageContaining("byte 8");
            }
        }
    }

    @Test
    void anEffectsHashChangesWithEveryByteAndAddressInIt() {
        EffectHash hash = new EffectHash();
        byte[] bytes = new byte[37];
        List<Long> hashes = new ArrayList<>();
        hashes.add(hash.of(new Effect.SendDatagram(V4, ByteBuffer.wrap(bytes))));
        for (int i = 0; i < bytes.length; i++) {
            byte[] other = bytes.clone();
            other[i] ^= 1;
            hashes.add(hash.of(new Effect.SendDatagram(V4, ByteBuffer.wrap(other))));
        }
        hashes.add(hash.of(new Effect.SendDatagram(V6, ByteBuffer.wrap(bytes))));
        hashes.add(hash.of(new Effect.SendDatagram(V4.withPort(1), ByteBuffer.wrap(bytes))));
        hashes.add(hash.of(new Effect.SendDatagram(V4, ByteBuffer.wrap(new byte[38]))));
        hashes.add(hash.of(new Effect.WriteStream(1, ByteBuffer.wrap(bytes))));
        hashes.add(hash.of(new Effect.WriteStream(2, ByteBuffer.wrap(bytes))));
        hashes.add(hash.of(new Effect.EndStream(1)));
        hashes.add(hash.of(new Effect.CloseStream(1)));
        hashes.add(hash.of(new Effect.Reject(1, RejectionReason.CLOSED, "no")));
        hashes.add(hash.of(new Effect.Complete(1, "no")));
        hashes.add(hash.of(new Effect.Complete(1, List.of("no"))));
        assertThat(hashes).doesNotHaveDuplicates();
    }
}
