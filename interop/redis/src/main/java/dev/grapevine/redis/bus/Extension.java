package dev.grapevine.redis.bus;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/**
 * An extension of a PING, PONG or MEET message.
 *
 * @param type see the constants; Redis and Valkey disagree from 4 on
 * @param data zero-padded to a multiple of eight bytes; read-only
 */
public record Extension(int type, ByteBuffer data) {
    public static final int HOSTNAME = 0;
    /** A human-readable node name. */
    public static final int NAME = 1;
    /** A node removed by {@code CLUSTER FORGET}. */
    public static final int FORGOTTEN = 2;

    public static final int SHARD = 3;

    static final int HEAD_BYTES = 8;
    private static final int FORGOTTEN_BYTES = BusCodec.ID_BYTES + 8;

    /** Creates a shard id extension. */
    public static Extension shard(String id) {
        byte[] bytes = id.getBytes(StandardCharsets.US_ASCII);
        ByteBuffer padded = ByteBuffer.allocate((bytes.length + 7) / 8 * 8);
        return new Extension(SHARD, padded.put(0, bytes).asReadOnlyBuffer());
    }

    /** Returns the data up to the first NUL. */
    public String text() {
        return BusCodec.text(data, 0, data.limit());
    }

    /** Returns the id at the start of a {@link #FORGOTTEN} or {@link #SHARD} extension. */
    public String id() {
        return BusCodec.text(data, 0, BusCodec.ID_BYTES);
    }

    /** Returns how long a forgotten node stays blacklisted. */
    public long forgottenSeconds() {
        return data.getLong(BusCodec.ID_BYTES);
    }

    void check() throws BadMessageException {
        boolean valid = switch (type) {
            case HOSTNAME, NAME -> text().length() < data.limit();
            case FORGOTTEN -> data.limit() == FORGOTTEN_BYTES && forgottenSeconds() >= 0;
            case SHARD -> data.limit() == BusCodec.ID_BYTES;
            default -> true;
        };
        if (!valid) throw new BadMessageException("invalid data in extension of type " + type);
    }
}
