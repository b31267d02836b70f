package dev.grapevine.wire;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.MalformedInputException;

/** Strict UTF-8. It uses {@link String}'s fast conversions, which replace what is malformed, and checks them. */
public final class Utf8 {
    private static final char REPLACEMENT = '\uFFFD';

    private Utf8() {}

    public static byte[] encode(String value) throws CharacterCodingException {
        if (!Wire.isValidUnicode(value)) throw new MalformedInputException(1);
        return value.getBytes(UTF_8);
    }

    public static String decode(byte[] bytes, int offset, int length) throws CharacterCodingException {
        String text = new String(bytes, offset, length, UTF_8);
        if (text.indexOf(REPLACEMENT) < 0) return text;
        // Only the strict decoder can tell whether the sender wrote that character.
        return UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes, offset, length)).toString();
    }
}
