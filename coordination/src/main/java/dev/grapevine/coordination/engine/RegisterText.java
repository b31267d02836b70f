package dev.grapevine.coordination.engine;

import dev.grapevine.wire.Fields;
import dev.grapevine.wire.MalformedPacketException;
import java.nio.ByteBuffer;
import java.util.Base64;

/**
 * A job's register as the arbiter keeps it: {@value #PREFIX} and the Base64 of its fields, in at most 2,000 characters. One
 * version has the same text on all members, so each can guess what a compare-and-set must expect.
 */
final class RegisterText {
    private static final String PREFIX = "job1:";

    /** What Base64 leaves, after the version and the longest name of a writer. */
    private static final int MAX_VALUE_BYTES = 1_320;

    private RegisterText() {}

    /** Leaves out what is only for people if there is no room for it: the ends of long texts, older runs, a trigger's trace. */
    static String encode(Register register) {
        byte[] value = register.value();
        if (value.length > MAX_VALUE_BYTES)
            value = Register.encode(
                    register.key().startsWith(Keys.JOB_RECORD)
                            ? JobRecord.of(register).shortenedTo(MAX_VALUE_BYTES)
                            : JobControl.of(register).withoutHeaders());
        Register stored = new Register("-", register.token(), register.sequence(), register.writer(), value, 0);
        return PREFIX + Base64.getEncoder().encodeToString(Register.encode(stored));
    }

    /** @throws MalformedPacketException if the text is not one of {@link #encode} */
    static Register decode(String key, String text) {
        Register stored = Register.absent(key).visitFields(Fields.reader(ByteBuffer.wrap(bytesOf(text))));
        return new Register(
                key,
                stored.token(),
                stored.sequence(),
                stored.writer(),
                stored.value(),
                key.startsWith(Keys.JOB_RECORD)
                        ? JobRecord.of(stored).retentionNanos()
                        : JobControl.of(stored).retentionNanos());
    }

    private static byte[] bytesOf(String text) {
        try {
            if (text.startsWith(PREFIX)) return Base64.getDecoder().decode(text.substring(PREFIX.length()));
        } catch (IllegalArgumentException notBase64) {
            // As unreadable as an empty text.
        }
        return new byte[0];
    }
}
