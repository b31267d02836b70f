package dev.grapevine.wire;

import java.nio.ByteBuffer;
import java.util.List;

/**
 * Proves the addresses of two nodes to each other. It stands before the messages of a packet.
 *
 * @param echo the cookie that the receiver sent to this address, as proof; 0 for none
 * @param cookie for the receiver to send back; 0 for none
 * @param identity to which packets for this node are bound; 0 in clear
 * @param generation of this node, so that a later start replaces this; 0 in clear
 * @param keyIds of the keys that this node has
 */
public record Handshake(long echo, long cookie, long identity, long generation, List<Integer> keyIds)
        implements Encodable {
    public Handshake {
        keyIds = List.copyOf(keyIds);
    }

    /** In clear there are no fields about keys. */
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
                f.list(keyIds, KeyRing.MAX_KEYS, 1, 0, (id, fields) -> f.u8(id)));
    }

    /** Reads an introduction. The messages remain in the buffer. */
    public static Handshake decode(ByteBuffer from, boolean encrypted) {
        Fields f = Fields.reader(from);
        Handshake read = new Handshake(0, 0, 0, 0, encrypted ? List.of(0) : List.of()).visitFields(f);
        f.check(read.keyIds.isEmpty() != encrypted);
        return read;
    }
}
