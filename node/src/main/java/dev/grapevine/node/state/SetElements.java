package dev.grapevine.node.state;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Base64;

/** Stores an element of a set as a key without a value: text as it is, anything else in Base64 after a prefix. */
public final class SetElements {
    private static final String BINARY = "\1";

    private SetElements() {}

    static boolean isPlain(String text) {
        return !text.isEmpty() && !text.startsWith(BINARY);
    }

    public static String keyOf(byte[] bytes) {
        String text = new String(bytes, StandardCharsets.UTF_8);
        return isPlain(text) && Arrays.equals(text.getBytes(StandardCharsets.UTF_8), bytes)
                ? text
                : BINARY + Base64.getEncoder().withoutPadding().encodeToString(bytes);
    }

    public static byte[] bytesOf(String key) {
        try {
            if (key.startsWith(BINARY)) return Base64.getDecoder().decode(key.substring(1));
        } catch (IllegalArgumentException e) {
            // A peer can send any key, so this is text after all.
        }
        return key.getBytes(StandardCharsets.UTF_8);
    }
}
