package dev.grapevine.redis.bus;

import dev.grapevine.redis.bus.Message.Body;
import dev.grapevine.redis.bus.Message.Entry;
import dev.grapevine.redis.bus.Message.GossipType;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;

/**
 * Encodes and decodes cluster bus messages, version 1, as laid out in {@code cluster_legacy.h} of Redis and Valkey.
 * Integers are big-endian. A message's length must exactly match its content.
 */
public final class BusCodec {
    /** The length of a node id, which consists of digits and lowercase letters. */
    public static final int ID_BYTES = 40;

    /** The length of a message without a body. */
    public static final int HEADER_BYTES = 2256;

    static final int SIGNATURE = 0x52436D62; // RCmb
    static final int LIGHT_BYTES = 16;
    static final int LIGHT = 0x8000;
    private static final int VERSION = 1;
    private static final int SLOT_BYTES = 2048;
    private static final int IP_BYTES = 46;
    private static final int ENTRY_BYTES = 104;

    // Message types.
    private static final int FAIL = 3;
    static final int PUBLISH = 4;
    private static final int VOTE_REQUEST = 5;
    private static final int VOTE = 6;
    private static final int UPDATE = 7;
    private static final int START_FAILOVER = 8;
    static final int MODULE = 9;
    static final int PUBLISH_SHARDED = 10;

    private BusCodec() {}

    /** Reads a frame with bounds checks. */
    private static final class Cursor {
        private final ByteBuffer frame;

        Cursor(ByteBuffer frame) {
            this.frame = frame;
        }

        /** Skips {@code bytes} bytes and returns their start offset. */
        int skip(long bytes) throws BadMessageException {
            int offset = frame.position();
            if (bytes < 0 || bytes > frame.remaining())
                throw new BadMessageException("need " + bytes + " bytes but only " + frame.remaining() + " remain");
            frame.position(offset + (int) bytes);
            return offset;
        }

        String id() throws BadMessageException {
            String id = text(frame, skip(ID_BYTES), ID_BYTES);
            if (!Message.isId(id)) throw new BadMessageException("invalid node id");
            return id;
        }

        BitSet slots() throws BadMessageException {
            return BitSet.valueOf(frame.slice(skip(SLOT_BYTES), SLOT_BYTES));
        }

        ByteBuffer copy(long bytes) throws BadMessageException {
            int offset = skip(bytes);
            byte[] copy = new byte[(int) bytes];
            frame.get(offset, copy);
            return ByteBuffer.wrap(copy).asReadOnlyBuffer();
        }
    }

    /**
     * Decodes a message.
     *
     * @param frame the complete message, starting at the signature
     * @throws BadMessageException if it is invalid
     */
    public static Message decode(ByteBuffer frame) throws BadMessageException {
        Cursor cursor = new Cursor(frame);
        int start = cursor.skip(LIGHT_BYTES);
        if (frame.getInt(start) != SIGNATURE || frame.getInt(start + 4) != frame.limit() - start)
            throw new BadMessageException("invalid signature or length");
        if (u16(frame, start + 8) != VERSION)
            throw new BadMessageException("unsupported version " + u16(frame, start + 8));
        int type = u16(frame, start + 12);
        Header header = null;
        Body body;
        if ((type & LIGHT) != 0) {
            body = body(type & ~LIGHT, cursor);
        } else {
            cursor.skip(HEADER_BYTES - LIGHT_BYTES);
            header = header(frame, start);
            body = type < GossipType.values().length ? gossip(header, type, start, cursor) : body(type, cursor);
        }
        if (frame.hasRemaining()) throw new BadMessageException(frame.remaining() + " trailing bytes");
        return new Message(header, body);
    }

    private static Header header(ByteBuffer frame, int offset) throws BadMessageException {
        String sender = text(frame, offset + 40, ID_BYTES);
        String master = text(frame, offset + 2128, ID_BYTES);
        if (!master.isEmpty() && !Message.isId(master)) throw new BadMessageException("invalid master id");
        return new Header(
                u16(frame, offset + 10),
                frame.getLong(offset + 16),
                frame.getLong(offset + 24),
                frame.getLong(offset + 32),
                Message.isId(sender) ? sender : "",
                BitSet.valueOf(frame.slice(offset + 80, SLOT_BYTES)),
                master,
                text(frame, offset + 2168, IP_BYTES),
                u16(frame, offset + 2246),
                u16(frame, offset + 2248),
                u16(frame, offset + 2250),
                frame.get(offset + 2252) != 0,
                frame.get(offset + 2253) & 0xFF);
    }

    private static Body gossip(Header header, int type, int start, Cursor cursor) throws BadMessageException {
        ByteBuffer frame = cursor.frame;
        int count = u16(frame, start + 14);
        int first = cursor.skip((long) count * ENTRY_BYTES);
        List<Entry> entries = new ArrayList<>(count);
        boolean invalidId = false;
        for (int offset = first; offset < first + count * ENTRY_BYTES; offset += ENTRY_BYTES) {
            String node = text(frame, offset, ID_BYTES);
            invalidId |= !Message.isId(node);
            if (frame.get(offset + 48 + IP_BYTES - 1) != 0) continue;
            entries.add(new Entry(
                    node,
                    frame.getInt(offset + 40) & 0xFFFF_FFFFL,
                    frame.getInt(offset + 44) & 0xFFFF_FFFFL,
                    text(frame, offset + 48, IP_BYTES),
                    u16(frame, offset + 94),
                    u16(frame, offset + 96),
                    u16(frame, offset + 98),
                    u16(frame, offset + 100)));
        }
        if (invalidId) entries.clear(); // one invalid id makes the whole section untrustworthy
        List<Extension> extensions = new ArrayList<>();
        if (header.has(Header.EXT_DATA))
            for (int remaining = u16(frame, start + 2214); remaining > 0; remaining--) {
                int offset = cursor.skip(Extension.HEAD_BYTES);
                long length = frame.getInt(offset) & 0xFFFF_FFFFL;
                if (length < Extension.HEAD_BYTES || length % 8 != 0)
                    throw new BadMessageException("invalid extension length " + length);
                Extension extension = new Extension(u16(frame, offset + 4), cursor.copy(length - Extension.HEAD_BYTES));
                extension.check();
                extensions.add(extension);
            }
        return new Message.Gossip(GossipType.values()[type], entries, extensions, count - entries.size());
    }

    private static Body body(int type, Cursor cursor) throws BadMessageException {
        ByteBuffer frame = cursor.frame;
        return switch (type) {
            case FAIL -> new Message.Fail(cursor.id());
            case PUBLISH, PUBLISH_SHARDED -> {
                int offset = cursor.skip(8);
                yield new Message.Publish(
                        type == PUBLISH_SHARDED,
                        cursor.copy(frame.getInt(offset) & 0xFFFF_FFFFL),
                        cursor.copy(frame.getInt(offset + 4) & 0xFFFF_FFFFL));
            }
            case VOTE_REQUEST -> new Message.VoteRequest();
            case VOTE -> new Message.Vote();
            case UPDATE -> new Message.Update(frame.getLong(cursor.skip(8)), cursor.id(), cursor.slots());
            case START_FAILOVER -> new Message.StartFailover();
            case MODULE -> {
                int offset = cursor.skip(13);
                yield new Message.Module(
                        frame.getLong(offset),
                        frame.get(offset + 12) & 0xFF,
                        cursor.copy(frame.getInt(offset + 8) & 0xFFFF_FFFFL));
            }
            default -> throw new BadMessageException("unknown message type " + type);
        };
    }

    /** Encodes a message into a new buffer. */
    public static ByteBuffer encode(Message message) {
        Header header = message.header();
        int headBytes = header == null ? LIGHT_BYTES : HEADER_BYTES;
        int size = headBytes + bytes(message.body());
        ByteBuffer out = ByteBuffer.allocate(size).order(ByteOrder.BIG_ENDIAN);
        out.putInt(0, SIGNATURE).putInt(4, size).putShort(8, (short) VERSION);
        out.putShort(12, (short) (type(message.body()) | (header == null ? LIGHT : 0)));
        if (header != null) header(header, out);
        return body(message.body(), out.position(headBytes)).flip();
    }

    private static void header(Header header, ByteBuffer out) {
        out.putShort(10, (short) header.port());
        out.putLong(16, header.currentEpoch()).putLong(24, header.configEpoch()).putLong(32, header.offset());
        text(header.sender(), out, 40);
        out.put(80, header.slots().toByteArray());
        text(header.master(), out, 2128);
        text(header.ip(), out, 2168);
        out.putShort(2246, (short) header.plainPort()).putShort(2248, (short) header.busPort());
        out.putShort(2250, (short) header.flags());
        out.put(2252, (byte) (header.isDown() ? 1 : 0)).put(2253, (byte) header.messageFlags());
    }

    private static int type(Body body) {
        return switch (body) {
            case Message.Gossip gossip -> gossip.type().ordinal();
            case Message.Fail fail -> FAIL;
            case Message.Publish publish -> publish.isSharded() ? PUBLISH_SHARDED : PUBLISH;
            case Message.VoteRequest request -> VOTE_REQUEST;
            case Message.Vote vote -> VOTE;
            case Message.Update update -> UPDATE;
            case Message.StartFailover start -> START_FAILOVER;
            case Message.Module module -> MODULE;
        };
    }

    private static int bytes(Body body) {
        return switch (body) {
            case Message.Gossip gossip -> {
                int bytes = gossip.entries().size() * ENTRY_BYTES;
                for (Extension extension : gossip.extensions())
                    bytes += Extension.HEAD_BYTES + extension.data().limit();
                yield bytes;
            }
            case Message.Fail fail -> ID_BYTES;
            case Message.Publish publish ->
                8 + publish.channel().limit() + publish.message().limit();
            case Message.Update update -> 8 + ID_BYTES + SLOT_BYTES;
            case Message.Module module -> 13 + module.payload().limit();
            case Message.VoteRequest request -> 0;
            case Message.Vote vote -> 0;
            case Message.StartFailover start -> 0;
        };
    }

    private static ByteBuffer body(Body body, ByteBuffer out) {
        switch (body) {
            case Message.Gossip gossip -> {
                out.putShort(14, (short) gossip.entries().size());
                out.putShort(2214, (short) gossip.extensions().size());
                for (Entry entry : gossip.entries()) {
                    int offset = out.position();
                    text(entry.node(), out, offset);
                    out.putInt(offset + 40, (int) entry.pingSent()).putInt(offset + 44, (int) entry.pongReceived());
                    text(entry.ip(), out, offset + 48);
                    out.putShort(offset + 94, (short) entry.port()).putShort(offset + 96, (short) entry.busPort());
                    out.putShort(offset + 98, (short) entry.flags()).putShort(offset + 100, (short) entry.plainPort());
                    out.position(offset + ENTRY_BYTES);
                }
                for (Extension entry : gossip.extensions()) {
                    out.putInt(Extension.HEAD_BYTES + entry.data().limit());
                    out.putShort((short) entry.type())
                            .putShort((short) 0)
                            .put(entry.data().duplicate());
                }
            }
            case Message.Fail(String node) -> id(node, out);
            case Message.Publish(boolean sharded, ByteBuffer channel, ByteBuffer message) ->
                out.putInt(channel.limit())
                        .putInt(message.limit())
                        .put(channel.duplicate())
                        .put(message.duplicate());
            case Message.Update(long configEpoch, String node, BitSet slots) -> {
                id(node, out.putLong(configEpoch));
                out.put(out.position(), slots.toByteArray()).position(out.position() + SLOT_BYTES);
            }
            case Message.Module(long module, int type, ByteBuffer payload) ->
                out.putLong(module).putInt(payload.limit()).put((byte) type).put(payload.duplicate());
            case Message.VoteRequest request -> {}
            case Message.Vote vote -> {}
            case Message.StartFailover start -> {}
        }
        return out;
    }

    private static void id(String id, ByteBuffer out) {
        text(id, out, out.position());
        out.position(out.position() + ID_BYTES);
    }

    private static void text(String text, ByteBuffer out, int offset) {
        out.put(offset, text.getBytes(StandardCharsets.ISO_8859_1));
    }

    /** Returns the string up to the first NUL, at most {@code bytes} long. */
    static String text(ByteBuffer from, int offset, int bytes) {
        int length = 0;
        while (length < bytes && from.get(offset + length) != 0) length++;
        byte[] text = new byte[length];
        from.get(offset, text);
        return new String(text, StandardCharsets.ISO_8859_1);
    }

    static int u16(ByteBuffer from, int offset) {
        return from.getShort(offset) & 0xFFFF;
    }
}
