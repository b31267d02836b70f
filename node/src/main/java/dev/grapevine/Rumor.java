package dev.grapevine;

import java.nio.charset.StandardCharsets;
import java.time.Instant;

/**
 * A delivered rumor, from a peer or from this node.
 *
 * @param origin the name of the node that started it
 * @param bytes a copy of the payload
 * @param at when this node received it
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
public record Rumor(String origin, byte[] bytes, Instant at) {
    /** Returns the payload decoded as UTF-8. */
    public String asString() {
        return new String(bytes, StandardCharsets.UTF_8);
    }

    @Override
    public String toString() {
        return "rumor from " + origin + ", " + bytes.length + " bytes";
    }
}
