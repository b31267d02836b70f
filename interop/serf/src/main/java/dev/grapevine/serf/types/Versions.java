package dev.grapevine.serf.types;

import org.jspecify.annotations.Nullable;

/**
 * A node's protocol versions: the minimum, maximum and current version of memberlist and of its delegate (Serf). On the
 * wire each is one byte, in this order.
 */
public record Versions(
        int protocolMin, int protocolMax, int protocolCur, int delegateMin, int delegateMax, int delegateCur) {
    /** Decodes six bytes. Returns null for any other length, which makes every push/pull fail in memberlist. */
    public static @Nullable Versions of(@Nullable Bytes bytes) {
        if (bytes == null || bytes.size() != 6) return null;
        return new Versions(bytes.at(0), bytes.at(1), bytes.at(2), bytes.at(3), bytes.at(4), bytes.at(5));
    }

    /** Returns the versions advertised by a node with Serf protocol {@code serfProtocol} (2 to 5). */
    public static Versions serf(int serfProtocol) {
        return new Versions(1, 5, 2, 2, 5, serfProtocol);
    }

    public Bytes bytes() {
        return Bytes.of(new byte[] {
            (byte) protocolMin, (byte) protocolMax, (byte) protocolCur,
            (byte) delegateMin, (byte) delegateMax, (byte) delegateCur
        });
    }
}
