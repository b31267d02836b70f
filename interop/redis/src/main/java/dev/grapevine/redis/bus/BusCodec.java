package dev.grapevine.redis.bus;

import dev.grapevine.redis.bus.Message.Body;
import dev.grapevine.redis.bus.Message.Entry;
import dev.grapevine.redis.bus.Message.Greeting;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;

/**
 * Reads and writes messages of the bus, version 1, as {@code cluster_legacy.h} of Redis and Valkey lays them out. All
 * numbers are in network order. A message must be exactly as long as its parts say.
 */
public final class BusCodec {
    /** The length of an id in characters: digits and small letters. */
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

    // Types of messages.
    private static final int FAIL = 3;
    static final int PUBLISH = 4;
    private static final int VOTE_REQUEST = 5;
    private static final int VOTE = 6;
    private static final int UPDATE = 7;
    private static final int START_FAILOVER = 8;
    static final int MODULE = 9;
    static final int PUBLISH_SHARDED = 10;

    private BusCodec() {}

    /** The next bytes of a message, each length checked against what is there. */
    private static final class Cursor {
        private final ByteBuffer frame;

        Cursor(ByteBuffer frame) {
            this.frame = frame;
        }

        /** The position before the next {@code bytes} bytes, which are skipped. */
        int skip(long bytes) throws BadMessageException {
            int at = frame.position();
            if (bytes < 0 || bytes > frame.remaining())
                throw new BadMessageException("a part of " + bytes + " bytes where " + frame.remaining() + " are left");
            frame.position(at + (int) bytes);
            return at;
        }

        String id() throws BadMessageException {
            String id = text(frame, skip(ID_BYTES), ID_BYTES);
            if (!Message.isId(id)) throw new BadMessageException("an id that is none");
            return id;
        }

        BitSet slots() throws BadMessageException {
            return BitSet.valueOf(frame.slice(skip(SLOT_BYTES), SLOT_BYTES));
        }

        ByteBuffer copy(long bytes) throws BadMessageException {
            int at = skip(bytes);
            byte[] copy = new byte[(int) bytes];
            frame.get(at, copy);
            return ByteBuffer.wrap(copy).asReadOnlyBuffer();
        }
    }

    /**
     * Reads a whole message.
     *
     * @param frame from the signature to the last byte
     * @throws BadMessageException if it is none; then nothing in it may be used
     */
    public static Message decode(ByteBuffer frame) throws BadMessageException {
        Cursor cursor = new Cursor(frame);
        int start = cursor.skip(LIGHT_BYTES);
        if (frame.getInt(start) != SIGNATURE || frame.getInt(start + 4) != frame.limit() - start)
            throw new BadMessageException("a wrong signature or length");
        if (u16(frame, start + 8) != VERSION) throw new BadMessageException("version " + u16(frame, start + 8));
        int type = u16(frame, start + 12);
        Header header = null;
        Body body;
        if ((type & LIGHT) != 0) {
            body = body(type & ~LIGHT, cursor);
        } else {
            cursor.skip(HEADER_BYTES - LIGHT_BYTES);
            header = header(frame, start);
            body = type < Greeting.values().length ? gossip(header, type, start, cursor) : body(type, cursor);
        }
        if (frame.hasRemaining()) throw new BadMessageException(frame.remaining() + " bytes too many");
        return new Message(header, body);
    }

    private static Header header(ByteBuffer frame, int at) throws BadMessageException {
        String sender = text(frame, at + 40, ID_BYTES);
        String master = text(frame, at + 2128, ID_BYTES);
        if (!master.isEmpty() && !Message.isId(master)) throw new BadMessageException("a master's id that is none");
        return new Header(
                u16(frame, at + 10),
                frame.getLong(at + 16),
                frame.getLong(at + 24),
                frame.getLong(at + 32),
                Message.isId(sender) ? sender : "",
                BitSet.valueOf(frame.slice(at + 80, SLOT_BYTES)),
                master,
                text(frame, at + 2168, IP_BYTES),
                u16(frame, at + 2246),
                u16(frame, at + 2248),
                u16(frame, at + 2250),
                frame.get(at + 2252) != 0,
                frame.get(at + 2253) & 0xFF);
    }

    private static Body gossip(Header header, int type, int start, Cursor cursor) throws BadMessageException {
        ByteBuffer frame = cursor.frame;
        int count = u16(frame, start + 14);
        int first = cursor.skip((long) count * ENTRY_BYTES);
        List<Entry> entries = new ArrayList<>(count);
        boolean spoiled = false;
        for (int at = first; at < first + count * ENTRY_BYTES; at += ENTRY_BYTES) {
            String node = text(frame, at, ID_BYTES);
            spoiled |= !Message.isId(node);
            if (frame.get(at + 48 + IP_BYTES - 1) != 0) continue;
            entries.add(new Entry(
                    node,
                    frame.getInt(at + 40) & 0xFFFF_FFFFL,
                    frame.getInt(at + 44) & 0xFFFF_FFFFL,
                    text(frame, at + 48, IP_BYTES),
                    u16(frame, at + 94),
                    u16(frame, at + 96),
                    u16(frame, at + 98),
                    u16(frame, at + 100)));
        }
        if (spoiled) entries.clear(); // a sender that has one such id may have made up the others
        List<Extension> extensions = new ArrayList<>();
        if (header.has(Header.EXTENSIBLE))
            for (int left = u16(frame, start + 2214); left > 0; left--) {
                int at = cursor.skip(Extension.HEAD_BYTES);
                long length = frame.getInt(at) & 0xFFFF_FFFFL;
                if (length < Extension.HEAD_BYTES || length % 8 != 0)
                    throw new BadMessageException("an extension of " + length + " bytes");
                Extension extension = new Extension(u16(frame, at + 4), cursor.copy(length - Extension.HEAD_BYTES));
                extension.check();
                extensions.add(extension);
            }
        return new Message.Gossip(Greeting.values()[type], entries, extensions, count - entries.size());
    }

    private static Body body(int type, Cursor cursor) throws BadMessageException {
        ByteBuffer frame = cursor.frame;
        return switch (type) {
            case FAIL -> new Message.Fail(cursor.id());
            case PUBLISH, PUBLISH_SHARDED -> {
                int at = cursor.skip(8);
                yield new Message.Publish(
                        type == PUBLISH_SHARDED,
                        cursor.copy(frame.getInt(at) & 0xFFFF_FFFFL),
                        cursor.copy(frame.getInt(at + 4) & 0xFFFF_FFFFL));
            }
            case VOTE_REQUEST -> new Message.VoteRequest();
            case VOTE -> new Message.Vote();
            case UPDATE -> new Message.Update(frame.getLong(cursor.skip(8)), cursor.id(), cursor.slots());
            case START_FAILOVER -> new Message.StartFailover();
            case MODULE -> {
                int at = cursor.skip(13);
                yield new Message.Module(
                        frame.getLong(at), frame.get(at + 12) & 0xFF, cursor.copy(frame.getInt(at + 8) & 0xFFFF_FFFFL));
            }
            default -> throw new BadMessageException("the unknown type " + type);
        };
    }

    /** Writes a message into a new buffer. */
    public static ByteBuffer encode(Message message) {
        Header header = message.header();
        int headBytes = header == null ? LIGHT_BYTES : HEADER_BYTES;
        int size = headBytes + bytes(message.body());
        ByteBuffer to = ByteBuffer.allocate(size).order(ByteOrder.BIG_ENDIAN);
        to.putInt(0, SIGNATURE).putInt(4, size).putShort(8, (short) VERSION);
        to.putShort(12, (short) (type(message.body()) | (header == null ? LIGHT : 0)));
        if (header != null) header(header, to);
        return body(message.body(), to.position(headBytes)).flip();
    }

    private static void header(Header header, ByteBuffer to) {
        to.putShort(10, (short) header.port());
        to.putLong(16, header.currentEpoch()).putLong(24, header.configEpoch()).putLong(32, header.offset());
        text(header.sender(), to, 40);
        to.put(80, header.slots().toByteArray());
        text(header.master(), to, 2128);
        text(header.ip(), to, 2168);
        to.putShort(2246, (short) header.plainPort()).putShort(2248, (short) header.busPort());
        to.putShort(2250, (short) header.flags());
        to.put(2252, (byte) (header.isDown() ? 1 : 0)).put(2253, (byte) header.marks());
    }

    private static int type(Body body) {
        return switch (body) {
            case Message.Gossip gossip -> gossip.greeting().ordinal();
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
                for (Extension each : gossip.extensions())
                    bytes += Extension.HEAD_BYTES + each.data().limit();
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

    private static ByteBuffer body(Body body, ByteBuffer to) {
        switch (body) {
            case Message.Gossip gossip -> {
                to.putShort(14, (short) gossip.entries().size());
                to.putShort(2214, (short) gossip.extensions().size());
                for (Entry each : gossip.entries()) {
                    int at = to.position();
                    text(each.node(), to, at);
                    to.putInt(at + 40, (int) each.pingSent()).putInt(at + 44, (int) each.pongReceived());
                    text(each.ip(), to, at + 48);
                    to.putShort(at + 94, (short) each.port()).putShort(at + 96, (short) each.busPort());
                    to.putShort(at + 98, (short) each.flags()).putShort(at + 100, (short) each.plainPort());
                    to.position(at + ENTRY_BYTES);
                }
                for (Extension each : gossip.extensions()) {
                    to.putInt(Extension.HEAD_BYTES + each.data().limit());
                    to.putShort((short) each.type())
                            .putShort((short) 0)
                            .put(each.data().duplicate());
                }
            }
            case Message.Fail(String node) -> id(node, to);
            case Message.Publish(boolean sharded, ByteBuffer channel, ByteBuffer message) ->
                to.putInt(channel.limit())
                        .putInt(message.limit())
                        .put(channel.duplicate())
                        .put(message.duplicate());
            case Message.Update(long configEpoch, String node, BitSet slots) -> {
                id(node, to.putLong(configEpoch));
                to.put(to.position(), slots.toByteArray()).position(to.position() + SLOT_BYTES);
            }
            case Message.Module(long module, int type, ByteBuffer payload) ->
                to.putLong(module).putInt(payload.limit()).put((byte) type).put(payload.duplicate());
            case Message.VoteRequest request -> {}
            case Message.Vote vote -> {}
            case Message.StartFailover start -> {}
        }
        return to;
    }

    private static void id(String id, ByteBuffer to) {
        text(id, to, to.position());
        to.position(to.position() + ID_BYTES);
    }

    private static void text(String text, ByteBuffer to, int at) {
        to.put(at, text.getBytes(StandardCharsets.ISO_8859_1));
    }

    /** The characters before the first zero byte, or all {@code bytes}. */
    static String text(ByteBuffer from, int at, int bytes) {
        int length = 0;
        while (length < bytes && from.get(at + length) != 0) length++;
        byte[] text = new byte[length];
        from.get(at, text);
        return new String(text, StandardCharsets.ISO_8859_1);
    }

    static int u16(ByteBuffer from, int at) {
        return from.getShort(at) & 0xFFFF;
    }
}
