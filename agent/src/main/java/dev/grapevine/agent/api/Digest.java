package dev.grapevine.agent.api;

import dev.grapevine.wire.Hash;
import java.nio.ByteBuffer;

/** Tells whether content has changed, without keeping it. */
final class Digest {
    private Digest() {}

    /** Returns the first 64 bits of the content's SHA-256. */
    static long of(byte[] content) {
        return ByteBuffer.wrap(Hash.sha256().digest(content)).getLong();
    }
}
