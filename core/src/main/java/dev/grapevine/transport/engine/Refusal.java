package dev.grapevine.transport.engine;

import dev.grapevine.wire.Fields;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Why a node closes a connection. It says so in a frame of one byte, the ordinal, so that both sides can report it. */
public enum Refusal {
    TLS_REQUIRED(
            "connected without TLS to a node that requires it: give it a certificate, or move to TLS in stages with the encryption mode"),
    TLS_UNEXPECTED(
            "connected with TLS to a node without it: give both a certificate, or move to TLS in stages with the encryption mode"),
    EXPIRED("has an expired certificate: renew it, and check the clocks"),
    DENIED("has a certificate that is on the denylist: issue one with another name, or take it off the list"),
    NOT_ALLOWED(
            "has a certificate with no subject alternative name on the allowlist: issue one that has, or extend the list"),
    WRONG_NAME("has a certificate for another member name: issue one for its name, or correct the member name rule");

    private static final List<Refusal> ALL = List.of(values());

    private final String predicate;

    Refusal(String predicate) {
        this.predicate = predicate;
    }

    /** Returns the rest of a sentence about the refused node, with the remedy. */
    public String predicate() {
        return predicate;
    }

    /** Returns the refusal in a received frame; null if it is a hello or a packet. */
    public static @Nullable Refusal in(ByteBuffer frame) {
        return frame.remaining() == 1 ? Fields.reader(frame).enumValue(DENIED, ALL) : null;
    }

    ByteBuffer frame() {
        return ByteBuffer.allocate(FrameDecoder.HEADER_BYTES + 1)
                .putInt(1)
                .put((byte) ordinal())
                .flip();
    }
}
