package dev.grapevine;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.grapevine.wire.Wire;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.MalformedInputException;

/** {@link Codec#STRING}. It uses {@link String}'s fast conversions, which replace what is malformed, and checks them. */
final class Utf8Codec implements Codec<String> {
    private static final char REPLACEMENT = '\uFFFD';

    @Override
    public byte[] encode(String value) throws CharacterCodingException {
        if (!Wire.isValidUnicode(value)) throw new MalformedInputException(1);
        return value.getBytes(UTF_8);
    }

    @Override
    public String decode(byte[] bytes) throws CharacterCodingException {
        return decode(bytes, 0, bytes.length);
    }

    String decode(byte[] bytes, int offset, int length) throws CharacterCodingException {
        String text = new String(bytes, offset, length, UTF_8);
        if (text.indexOf(REPLACEMENT) < 0) return text;
        // Only the strict decoder can tell whether the sender wrote that character.
        return UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes, offset, length)).toString();
    }
}
