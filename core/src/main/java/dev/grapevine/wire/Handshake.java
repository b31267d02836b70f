package dev.grapevine.wire;

import java.nio.ByteBuffer;
import java.util.List;

/**
 * A cookie exchange by which two nodes validate each other's addresses. It precedes the messages of a packet.
 *
 * @param echo the cookie that the receiver sent to this address; 0 for none
 * @param cookie for the receiver to echo; 0 for none
 * @param identity that packets for the sender must be bound to; 0 for plaintext
 * @param generation of the sender, so that a restart supersedes this handshake; 0 for plaintext
 * @param keyIds the sender's installed keys
 */
public record Handshake(long echo, long cookie, long identity, long generation, List<Integer> keyIds)
        implements Encodable {
    public Handshake {
        keyIds = List.copyOf(keyIds);
    }

    /** Visits the fields; plaintext handshakes have only the two cookies. */
    @Override
    public Handshake visitFields(Fields f) {
        long visitedEcho = f.i64(echo);
        long visitedCookie = f.i64(cookie);
        if (keyIds.isEmpty()) return new Handshake(visitedEcho, visitedCookie, 0, 0, keyIds);
        return new Handshake(
                visitedEcho,
                visitedCookie,
                f.i64(identity),
                f.u48(generation),
                f.list(keyIds, EncryptionKeys.MAX_KEYS, 1, 0, (id, fields) -> f.u8(id)));
    }

    /** Decodes a handshake. The messages remain in the buffer. */
    public static Handshake decode(ByteBuffer from, boolean encrypted) {
        Fields f = Fields.reader(from);
        Handshake read = new Handshake(0, 0, 0, 0, encrypted ? List.of(0) : List.of()).visitFields(f);
        f.check(read.keyIds.isEmpty() != encrypted);
        return read;
    }
}
