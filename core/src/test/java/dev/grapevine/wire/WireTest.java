package dev.grapevine.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.core.Address;
import dev.grapevine.wire.MalformedPacketException.Reason;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.function.Function;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class WireTest {
    private final ByteBuffer buffer = ByteBuffer.allocate(4096);

    private static ByteBuffer bytes(int... values) {
        byte[] bytes = new byte[values.length];
        for (int i = 0; i < values.length; i++) bytes[i] = (byte) values[i];
        return ByteBuffer.wrap(bytes);
    }

    private static void assertMalformed(Reason reason, int offset, ThrowingCallable read) {
        assertThatThrownBy(read).isInstanceOfSatisfying(MalformedPacketException.class, e -> {
            assertThat(e.reason()).isEqualTo(reason);
            assertThat(e.offset()).isEqualTo(offset);
            assertThat(e.getStackTrace()).isEmpty();
        });
    }

    /** Asserts that every prefix of a valid encoding is rejected as truncated. */
    private void assertEveryPrefixIsTruncated(Function<ByteBuffer, ?> read) {
        buffer.flip();
        for (int length = 0; length < buffer.limit(); length++) {
            ByteBuffer prefix = buffer.duplicate().limit(length);
            assertThatThrownBy(() -> read.apply(prefix))
                    .isInstanceOfSatisfying(
                            MalformedPacketException.class,
                            e -> assertThat(e.reason()).isEqualTo(Reason.TRUNCATED));
        }
    }

    @ParameterizedTest(name = "{0} takes {1} bytes")
    @CsvSource({
        "0, 1",
        "1, 1",
        "127, 1",
        "128, 2",
        "16383, 2",
        "16384, 3",
        "4294967295, 5",
        "9223372036854775807, 9",
        "-1, 10",
        "-9223372036854775808, 10"
    })
    void aVarintIsMinimalAndRoundTrips(long value, int size) {
        assertThat(Wire.varintSize(value)).isEqualTo(size);
        Wire.putVarint(buffer, value);
        assertThat(buffer.position()).isEqualTo(size);
        assertThat(Wire.varint(buffer.flip())).isEqualTo(value);
        assertThat(buffer.hasRemaining()).isFalse();
        assertEveryPrefixIsTruncated(Wire::varint);
    }

    @Test
    void aVarintThatIsPaddedOrTooLongIsMalformed() {
        assertMalformed(Reason.BAD_VALUE, 0, () -> Wire.varint(bytes(0x80, 0)));
        assertMalformed(Reason.BAD_VALUE, 0, () -> Wire.varint(bytes(255, 255, 255, 255, 255, 255, 255, 255, 255, 2)));
        assertMalformed(
                Reason.BAD_VALUE, 0, () -> Wire.varint(bytes(255, 255, 255, 255, 255, 255, 255, 255, 255, 129, 0)));
        assertMalformed(Reason.TOO_LARGE, 0, () -> Wire.varint(bytes(11), 10));
        assertMalformed(
                Reason.TOO_LARGE,
                0,
                () -> Wire.varint(bytes(255, 255, 255, 255, 255, 255, 255, 255, 255, 1), Long.MAX_VALUE));
        assertThat(Wire.varint(bytes(10), 10)).isEqualTo(10);
    }

    @ParameterizedTest(name = "\"{0}\"")
    @ValueSource(strings = {"", "a", "grapevine", "größe", "漢字", "🍇", "a🍇ß漢", "\u0000\u007f\u0080\u07ff\u0800\uffff"})
    void aStringIsEncodedLikeTheJdksUtf8(String text) {
        byte[] utf8 = text.getBytes(StandardCharsets.UTF_8);
        assertThat(Wire.utf8Size(text)).isEqualTo(utf8.length);
        Wire.putString(buffer, text);
        assertThat(buffer.position()).isEqualTo(Wire.stringSize(text));
        assertThat(buffer.array())
                .startsWith(ByteBuffer.allocate(1 + utf8.length)
                        .put((byte) utf8.length)
                        .put(utf8)
                        .array());
        assertThat(Wire.string(buffer.flip(), 100)).isEqualTo(text);
        ByteBuffer direct =
                ByteBuffer.allocateDirect(64).put(buffer.duplicate().rewind()).flip();
        assertThat(Wire.string(direct, 100)).isEqualTo(text);
        buffer.position(buffer.limit());
        assertEveryPrefixIsTruncated(from -> Wire.string(from, 100));
    }

    @Test
    void anUnpairedSurrogateBecomesAQuestionMark() {
        Wire.putString(buffer, "a\uD800b\uDC00");
        assertThat(buffer.position()).isEqualTo(Wire.stringSize("a\uD800b\uDC00"));
        assertThat(Wire.string(buffer.flip(), 10)).isEqualTo("a?b?");
    }

    @Test
    void theLengthOfAStringIsCheckedBeforeItsBytesAreRead() {
        assertMalformed(Reason.TOO_LARGE, 0, () -> Wire.string(bytes(5, 'a'), 4));
        assertMalformed(
                Reason.TOO_LARGE,
                0,
                () -> Fields.reader(bytes(255, 255, 255, 255, 7)).bytes(new byte[0], 1 << 20));
        assertMalformed(
                Reason.TRUNCATED, 2, () -> Fields.reader(bytes(100, 'a')).bytes(new byte[0], 1 << 20));
        assertMalformed(Reason.BAD_UTF8, 1, () -> Wire.string(bytes(2, 0xC0, 0x80), 4)); // an overlong NUL
        assertMalformed(Reason.BAD_UTF8, 1, () -> Wire.string(bytes(3, 0xED, 0xA0, 0x80), 4)); // a surrogate
        assertMalformed(Reason.BAD_UTF8, 1, () -> Wire.string(bytes(1, 0xFF), 4));
    }

    @ParameterizedTest
    @ValueSource(strings = {"127.0.0.1:1", "255.255.255.255:65535", "[::1]:7946", "[ffff:ffff::ffff:0:1]:0"})
    void anAddressIsReadAsWritten(String text) {
        Address address = Address.parse(text, 0);
        Wire.putAddress(buffer, address);
        assertThat(buffer.position()).isEqualTo(Wire.addressSize(address));
        assertThat(Wire.address(buffer.flip())).isEqualTo(address);
        assertEveryPrefixIsTruncated(Wire::address);
    }

    @Test
    void anAddressOfNoKnownVersionIsMalformed() {
        assertMalformed(Reason.BAD_VALUE, 0, () -> Wire.address(bytes(5, 0, 0, 0, 0, 0, 0)));
    }

    @Test
    void truncatedNumbersAndBytesAreMalformed() {
        assertThat(Wire.u8(bytes(255))).isEqualTo(255);
        assertThat(Wire.i32(bytes(0x80, 0, 0, 1))).isEqualTo(0x80000001);
        assertThat(Wire.i64(bytes(0x80, 0, 0, 0, 0, 0, 0, 1))).isEqualTo(0x8000_0000_0000_0001L);
        assertMalformed(Reason.TRUNCATED, 0, () -> Wire.u8(bytes()));
        assertMalformed(Reason.TRUNCATED, 3, () -> Wire.i32(bytes(0, 0, 0)));
        assertMalformed(Reason.TRUNCATED, 7, () -> Wire.i64(bytes(0, 0, 0, 0, 0, 0, 0)));
        Fields.writer(buffer).bytes(new byte[200], 200);
        assertThat(Fields.reader(buffer.flip()).bytes(new byte[0], 200)).hasSize(200);
    }
}
