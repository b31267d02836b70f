package dev.grapevine.redis.bus;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/**
 * Something more that a node says of itself or of others in its gossip.
 *
 * @param type see the constants; from 4 on, Redis and Valkey mean different things
 * @param data padded with zeros to a multiple of eight bytes; read only
 */
public record Extension(int type, ByteBuffer data) {
    public static final int HOSTNAME = 0;
    /** A name for people. */
    public static final int NAME = 1;
    /** An operator has removed a node. */
    public static final int FORGOTTEN = 2;

    public static final int SHARD = 3;

    static final int HEAD_BYTES = 8;
    private static final int FORGOTTEN_BYTES = BusCodec.ID_BYTES + 8;

    /** A text that ends with a zero byte. */
    public static Extension text(int type, String text) {
        return of(type, text.getBytes(StandardCharsets.US_ASCII), 1);
    }

    /** The shard that a node belongs to. */
    public static Extension shard(String id) {
        return of(SHARD, id.getBytes(StandardCharsets.US_ASCII), 0);
    }

    private static Extension of(int type, byte[] bytes, int more) {
        ByteBuffer data = ByteBuffer.allocate((bytes.length + more + 7) / 8 * 8);
        return new Extension(type, data.put(0, bytes).asReadOnlyBuffer());
    }

    /** The text before the first zero byte, or everything. */
    public String text() {
        return BusCodec.text(data, 0, data.limit());
    }

    /** The id at the beginning of the data of {@link #FORGOTTEN} and {@link #SHARD}. */
    public String id() {
        return BusCodec.text(data, 0, BusCodec.ID_BYTES);
    }

    /** For how many seconds a forgotten node must stay away. */
    public long forgottenSeconds() {
        return data.getLong(BusCodec.ID_BYTES);
    }

    void check() throws BadMessageException {
        boolean good = switch (type) {
            case HOSTNAME, NAME -> text().length() < data.limit();
            case FORGOTTEN -> data.limit() == FORGOTTEN_BYTES && forgottenSeconds() >= 0;
            case SHARD -> data.limit() == BusCodec.ID_BYTES;
            default -> true;
        };
        if (!good) throw new BadMessageException("an extension of type " + type + " with unusable content");
    }
}
