package dev.grapevine.stack;

import static dev.grapevine.swim.Members.address;
import static dev.grapevine.swim.Members.member;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.core.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.ProbeResult;
import dev.grapevine.membership.ProbeType;
import dev.grapevine.membership.Status;
import dev.grapevine.membership.Tags;
import dev.grapevine.protocol.MemberHashes;
import dev.grapevine.swim.HyParView;
import dev.grapevine.swim.Message;
import dev.grapevine.swim.Message.FailureReport;
import dev.grapevine.swim.Message.Update;
import dev.grapevine.wire.MalformedPacketException;
import dev.grapevine.wire.Wire;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class MembershipMessageTest {
    // Types in docs/reference/wire-format.md.
    private static final int PING_REQUEST = 3;
    private static final int NACK = 4;
    private static final int CONFIRM_REQUEST = 5;
    private static final int SYNC_REQUEST = 8;
    private static final int SYNC_SUMMARY = 9;
    private static final int SYNC_PULL = 10;
    private static final int MEMBER_RECORD = 11;
    private static final int FAILED = 15;

    private static final Member EXTREME_MEMBER = new Member(
            "näme",
            Member.MAX_GENERATION,
            Member.MAX_INCARNATION,
            Status.SUSPECT,
            Address.parse("[2001:db8::1]:65535", 0),
            Tags.of(Map.of("role", "db", "zone", "eu")),
            1,
            255);

    static List<Message> messages() {
        return List.of(
                new Message.Ping(0, 0, 0),
                new Message.Ping(0xFFFF, -1, Integer.MIN_VALUE),
                new Message.Ack(300, 77),
                new Message.PingRequest(5, 6, address(1)),
                new Message.PingRequest(5, 6, EXTREME_MEMBER.address()),
                new Message.Nack(0xFFFF),
                new Message.ConfirmRequest("a", 1, 2),
                new Message.Join(member(1), address(2), 0),
                new Message.Join(member(1), address(2), MemberHashes.nameTag(member(2))),
                new Message.Join(EXTREME_MEMBER, EXTREME_MEMBER.address(), 0),
                new Message.MemberRecord(EXTREME_MEMBER.withAlternateAddress(address(1))),
                new Message.ObservedAddress(EXTREME_MEMBER.address()),
                new Message.Overlay(EXTREME_MEMBER, new HyParView.Message.ForwardJoin(address(1), 6)),
                new Message.Overlay(
                        EXTREME_MEMBER,
                        new HyParView.Message.Shuffle(address(1), List.of(EXTREME_MEMBER.address()), 6)),
                new Message.SyncRequest(4, new int[16]),
                new Message.SyncRequest(8, new int[256]),
                new Message.SyncSummary(5, 31, 1, -1, new int[0], new int[0]),
                new Message.SyncSummary(8, 255, 0, 9, new int[] {1, 2}, new int[] {3, 4}),
                new Message.SyncPull(new int[0]),
                new Message.SyncPull(new int[] {-1, 0, 1}),
                new Message.MemberRecord(EXTREME_MEMBER.withStatus(Status.LEFT, 1)),
                new Message.MemberRecord(EXTREME_MEMBER.withStatus(Status.FAILED, 1), 86_400_000),
                new Message.NameConflict(EXTREME_MEMBER, 86_400_000),
                new Message.Announce(0, 0, -1, Message.Announce.Kind.JOINED, List.of(), List.of()),
                new Message.Announce(
                        1, 2, 3, Message.Announce.Kind.JOINED_SINGLY, List.of(member(1)), List.of(), 70_000),
                new Message.Announce(
                        0xFFFF,
                        Long.MIN_VALUE,
                        7,
                        Message.Announce.Kind.RETURNED,
                        List.of(EXTREME_MEMBER, member(1)),
                        List.of(member(2))),
                new Update.Alive(EXTREME_MEMBER, 255),
                new Update.Suspect("a", 1, 2, "b", 3),
                new Update.Failed("a", 1, 2, new FailureReport("j", List.of(), List.of(), 0, 0), 3),
                new Update.Failed("a", 1, 2, failureReport(), 0),
                new Update.Left("a", 1, 2, "operator", 9));
    }

    private static FailureReport failureReport() {
        return new FailureReport(
                "reporter",
                List.of("a", "b", "c", "d"),
                List.of(
                        new FailureReport.Probe(ProbeType.UDP, ProbeResult.TIMEOUT, 200),
                        new FailureReport.Probe(ProbeType.INDIRECT, ProbeResult.NACK, 0),
                        new FailureReport.Probe(ProbeType.TCP, ProbeResult.REFUSED, (1L << 40) - 1)),
                8,
                123_456);
    }

    private static ByteBuffer encoded(Message message) {
        ByteBuffer buffer = ByteBuffer.allocate(4096);
        TestPackets.typed(message).encode(buffer);
        return buffer.flip();
    }

    private static Message decoded(ByteBuffer packet) {
        int type = Wire.u8(packet);
        int length = (int) Wire.varint(packet, 4096);
        assertThat(packet.remaining()).isEqualTo(length);
        return Message.decode(type, packet, member -> member);
    }

    @ParameterizedTest
    @MethodSource("messages")
    void aMessageIsReadAsWrittenAndItsSizeIsExact(Message message) {
        ByteBuffer packet = encoded(message);
        assertThat(TestPackets.typed(message).sizeBytes()).isEqualTo(packet.remaining());
        Message decoded = decoded(packet);
        assertThat(packet.hasRemaining()).isFalse();
        // Records with arrays have no value equality, so compare their bytes.
        assertThat(decoded).hasSameClassAs(message);
        assertThat(encoded(decoded)).isEqualTo(encoded(message));
        assertThat(decoded).usingRecursiveComparison().usingOverriddenEquals().isEqualTo(message);
    }

    @ParameterizedTest
    @MethodSource("messages")
    void everyTruncatedBodyIsMalformed(Message message) {
        ByteBuffer packet = encoded(message);
        int type = Wire.u8(packet);
        int length = (int) Wire.varint(packet);
        boolean hasOptionalField = message instanceof Message.Ack ack
                && ack.digest() != 0; // an ack's digest (the last four bytes) is optional
        for (int truncatedLength = 0; truncatedLength < length; truncatedLength++) {
            if (hasOptionalField && truncatedLength == length - 4) continue;
            ByteBuffer body = packet.slice(packet.position(), truncatedLength);
            assertThatThrownBy(() -> Message.decode(type, body, member -> member))
                    .as("%d of %d bytes", truncatedLength, length)
                    .isInstanceOf(MalformedPacketException.class);
        }
    }

    @ParameterizedTest
    @MethodSource("messages")
    void fieldsOfANewerVersionAreSkipped(Message message) {
        ByteBuffer packet = encoded(message);
        int type = Wire.u8(packet);
        int length = (int) Wire.varint(packet);
        ByteBuffer longer = ByteBuffer.allocate(length + 3).put(packet).flip().limit(length + 3);
        Message decoded = Message.decode(type, longer, member -> member);
        assertThat(decoded).isNotNull();
        assertThat(encoded(decoded)).isEqualTo(encoded(message));
        assertThat(longer.remaining()).isEqualTo(3);
    }

    @Test
    void anUnknownTypeIsDecodedAsNull() {
        for (int type = 19; type < 256; type++)
            assertThat(Message.decode(type, ByteBuffer.allocate(9), member -> member))
                    .isNull();
        assertThat(Message.decode(0, ByteBuffer.allocate(9), member -> member)).isNull();
    }

    @Test
    void aPingAndItsAckStayWithinTheIdleBudget() {
        // docs/reference/wire-format.md: a probe's sequence number takes at most two bytes.
        assertThat(TestPackets.typed(new Message.Ping((1 << 14) - 1, -1, -1)).sizeBytes())
                .isEqualTo(12);
        assertThat(TestPackets.typed(new Message.Ack((1 << 14) - 1, 0)).sizeBytes())
                .isEqualTo(4);
    }

    private static void assertMalformed(int type, int... body) {
        byte[] bytes = new byte[body.length];
        for (int i = 0; i < body.length; i++) bytes[i] = (byte) body[i];
        assertThatThrownBy(() -> Message.decode(type, ByteBuffer.wrap(bytes), member -> member))
                .isInstanceOf(MalformedPacketException.class);
    }

    @Test
    void aValueOutOfItsRangeIsMalformed() {
        assertMalformed(NACK, 0x80, 0x80, 4); // sequence number 65536
        assertMalformed(CONFIRM_REQUEST, 0, 1, 1); // empty name
        assertMalformed(CONFIRM_REQUEST, 1, 'a', 255, 255, 255, 255, 255, 255, 127, 0); // generation above 48 bits
        assertMalformed(CONFIRM_REQUEST, 1, 'a', 0, 255, 255, 255, 255, 255, 127); // incarnation above 40 bits
        assertMalformed(MEMBER_RECORD, 4, 1, 'a', 0, 0, 4, 10, 0, 0, 1, 0, 1, 1, 1, 0); // no such status
        assertMalformed(MEMBER_RECORD, 0, 1, 'a', 0, 0, 4, 10, 0, 0, 1, 0, 0, 1, 1, 0); // port 0
        assertMalformed(MEMBER_RECORD, 0, 1, 'a', 0, 0, 4, 0, 0, 0, 0, 0, 1, 1, 1, 0); // wildcard address
        // Asks a relay to send to port 0.
        assertMalformed(PING_REQUEST, 0, 0, 0, 0, 0, 4, 10, 0, 0, 1, 0, 0);
        assertMalformed(
                MEMBER_RECORD, 0, 1, 'a', 0, 0, 4, 10, 0, 0, 1, 0, 1, 2, 1, 0); // min protocol version above max
        assertMalformed(SYNC_REQUEST, 3);
        assertMalformed(SYNC_REQUEST, 9);
        assertMalformed(SYNC_SUMMARY, 4, 16, 0, 0, 0, 0, 0, 0, 0, 0, 0); // bucket 16 of 16
        assertMalformed(SYNC_PULL, 0x81, 0x20); // 4097 tags
        assertMalformed(FAILED, 1, 'a', 0, 0, 1, 'j', 5); // five confirmers
        assertMalformed(FAILED, 1, 'a', 0, 0, 1, 'j', 0, 7); // seven probes
        assertMalformed(FAILED, 1, 'a', 0, 0, 1, 'j', 0, 1, 3, 0, 0, 0, 0); // no such probe type
        assertMalformed(FAILED, 1, 'a', 0, 0, 1, 'j', 0, 1, 0, 6, 0, 0, 0); // no such probe result
    }
}
