package dev.grapevine;

import java.nio.charset.StandardCharsets;

/**
 * One member's response to an {@link Rpc} request or a {@link Query}.
 *
 * @param member the name of the member that responded
 * @param bytes the payload
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
public record Response(String member, byte[] bytes) {
    /** Returns the payload decoded as UTF-8. */
    public String asString() {
        return new String(bytes, StandardCharsets.UTF_8);
    }

    @Override
    public String toString() {
        return "response from " + member + ", " + bytes.length + " bytes";
    }
}
