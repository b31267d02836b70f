package dev.grapevine.serf.memberlist;

import dev.grapevine.serf.msgpack.Encoding;
import dev.grapevine.serf.msgpack.MalformedMessageException;
import dev.grapevine.serf.msgpack.MsgPackReader;
import dev.grapevine.serf.msgpack.MsgPackWriter;
import dev.grapevine.serf.msgpack.RecordCodec;
import dev.grapevine.serf.msgpack.Unsigned;
import dev.grapevine.serf.types.Bytes;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.zip.CRC32;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and decodes UDP packets. The layers are {@code [label] [encrypt] [crc] [compress] message}, where the message
 * may be a compound. Source: hashicorp/memberlist, net.go, rawSendMsgPacket and ingestPacket.
 */
public final class PacketCodec {
    /** The maximum number of parts in a compound message. */
    public static final int MAX_PARTS = 255;

    /**
     * Limit on the decompressed size of a packet. A legitimate sender never compresses more than one packet's worth.
     */
    static final int MAX_DECOMPRESSED_BYTES = 256 * 1024;

    private static final int MAX_NESTING = 4;

    /** Messages as short as a ping or an ack do not compress. */
    private static final int MIN_COMPRESSIBLE_BYTES = 64;

    private record Compressed(
            @Unsigned(8) int algo, @Nullable Bytes buf) {}

    private final WireSettings wire;
    private final Encryptor encryptor;
    private final byte[] label;
    private final Lzw lzw = new Lzw();
    private final CRC32 crc32 = new CRC32();
    private final MsgPackWriter scratch = new MsgPackWriter(Encoding.GOSSIP);
    private long partsRejected;

    /** Creates a codec. The encryptor's keyring may change later. */
    public PacketCodec(WireSettings wire, Encryptor encryptor) {
        this.wire = wire;
        this.encryptor = encryptor;
        this.label = wire.label().array();
    }

    /** Returns the bytes to reserve for the label and encryption. */
    public int overheadBytes() {
        return wire.overheadBytes(encrypts());
    }

    /** Returns the number of compound parts dropped from otherwise valid packets. */
    public long partsRejected() {
        return partsRejected;
    }

    private boolean encrypts() {
        return !encryptor.keyring().isEmpty();
    }

    /**
     * Encodes one message as a packet.
     *
     * @param message the output of {@link Message#write} or {@link #compound}
     * @param crc whether to add a checksum, which requires protocol 5 or later at the peer
     * @param out receives the packet
     */
    public void encode(ByteBuffer message, boolean crc, ByteBuffer out) {
        ByteBuffer plain = wire.compression() ? compress(message) : message;
        if (crc) plain = withChecksum(plain);
        if (label.length > 0)
            out.put((byte) Message.HAS_LABEL).put((byte) label.length).put(label);
        if (!encrypts()) {
            out.put(plain);
            return;
        }
        byte[] copy = new byte[plain.remaining()];
        plain.get(copy);
        out.put(encryptor.encrypt(wire.encryptionVersion(), copy, label));
    }

    /** Returns the compressed message if that is shorter, otherwise {@code message}. */
    private ByteBuffer compress(ByteBuffer message) {
        if (message.remaining() < MIN_COMPRESSIBLE_BYTES) return message;
        byte[] compressed =
                lzw.compress(message.array(), message.arrayOffset() + message.position(), message.remaining());
        scratch.clear();
        writeCompressed(scratch, compressed);
        return scratch.size() < message.remaining() ? scratch.view() : message;
    }

    static void writeCompressed(MsgPackWriter out, byte[] compressed) {
        RecordCodec.write(new Compressed(0, Bytes.of(compressed)), out.octet(Message.COMPRESS));
    }

    private ByteBuffer withChecksum(ByteBuffer plain) {
        crc32.reset();
        crc32.update(plain.duplicate());
        ByteBuffer checked = ByteBuffer.allocate(5 + plain.remaining());
        return checked.put((byte) Message.HAS_CRC)
                .putInt((int) crc32.getValue())
                .put(plain)
                .flip();
    }

    /**
     * Appends a compound message.
     *
     * @param parts {@code 1..255} messages with their type bytes, each at most 65535 bytes
     */
    public static void compound(List<Bytes> parts, MsgPackWriter out) {
        if (parts.isEmpty() || parts.size() > MAX_PARTS)
            throw new IllegalArgumentException("a compound message needs 1..255 parts: " + parts.size());
        out.octet(Message.COMPOUND).octet(parts.size());
        for (Bytes part : parts) out.octet(part.size() >>> 8).octet(part.size() & 0xFF);
        for (Bytes part : parts) out.raw(part);
    }

    /**
     * Decodes a packet and appends its messages in order. Malformed parts of a compound message are skipped.
     *
     * @throws MalformedMessageException if the packet as a whole is invalid
     */
    public void decode(ByteBuffer packet, List<Message> into) {
        if (!packet.hasRemaining()) throw new MalformedMessageException("empty packet", 0);
        byte[] bytes = new byte[packet.remaining()];
        packet.get(packet.position(), bytes);
        int from = skipLabel(bytes);
        if (encrypts()) {
            bytes = encryptor.decrypt(bytes, from, bytes.length - from, label);
            from = 0;
        }
        if (bytes.length - from >= 5 && bytes[from] == Message.HAS_CRC) {
            crc32.reset();
            crc32.update(bytes, from + 5, bytes.length - from - 5);
            int expected = ByteBuffer.wrap(bytes).getInt(from + 1);
            if ((int) crc32.getValue() != expected) throw new MalformedMessageException("bad checksum", from);
            from += 5;
        }
        dispatch(bytes, from, bytes.length, new int[] {MAX_DECOMPRESSED_BYTES}, 0, into);
    }

    /** Verifies the label and returns the offset after it. */
    private int skipLabel(byte[] bytes) {
        boolean labelled = (bytes[0] & 0xFF) == Message.HAS_LABEL;
        if (!labelled) {
            if (label.length > 0) throw new MalformedMessageException("missing label", 0);
            return 0;
        }
        int length = bytes.length < 2 ? 0 : bytes[1] & 0xFF;
        if (length == 0 || bytes.length < 2 + length) throw new MalformedMessageException("malformed label", 1);
        if (!Bytes.of(bytes, 2, length).equals(wire.label())) throw new MalformedMessageException("label mismatch", 2);
        return 2 + length;
    }

    private void dispatch(byte[] bytes, int from, int end, int[] budget, int depth, List<Message> into) {
        if (from >= end) throw new MalformedMessageException("no message", from);
        if (depth > MAX_NESTING) throw new MalformedMessageException("layers nested too deep", from);
        int type = bytes[from] & 0xFF;
        switch (type) {
            case Message.COMPOUND -> decodeCompound(bytes, from + 1, end, budget, depth, into);
            case Message.COMPRESS -> {
                Lzw.Decompressor decompressor =
                        decompressor(new MsgPackReader(ByteBuffer.wrap(bytes, from + 1, end - from - 1)), budget[0]);
                while (decompressor.advance(budget[0])) continue;
                byte[] plain = decompressor.result();
                budget[0] -= plain.length;
                dispatch(plain, 0, plain.length, budget, depth + 1, into);
            }
            case Message.PUSH_PULL, Message.ENCRYPT, Message.HAS_CRC, Message.ERR ->
                throw new MalformedMessageException("message type " + type + " in a packet", from);
            default ->
                into.add(Message.read(type, new MsgPackReader(ByteBuffer.wrap(bytes, from + 1, end - from - 1))));
        }
    }

    /** Starts decompressing the body of a compress message. */
    static Lzw.Decompressor decompressor(MsgPackReader in, int maxBytes) {
        Compressed body = RecordCodec.read(Compressed.class, in);
        if (body.algo != 0) throw new MalformedMessageException("unknown compression " + body.algo, in.offset());
        Bytes compressed = body.buf;
        if (compressed == null) throw new MalformedMessageException("nothing to decompress", in.offset());
        byte[] array = compressed.array();
        return new Lzw.Decompressor(array, 0, array.length, maxBytes);
    }

    private void decodeCompound(byte[] bytes, int from, int end, int[] budget, int depth, List<Message> into) {
        int count = from < end ? bytes[from] & 0xFF : 0;
        int offset = from + 1 + 2 * count;
        if (offset > end) throw new MalformedMessageException("truncated compound message", from);
        for (int i = 0; i < count; i++) {
            int lengthOffset = from + 1 + 2 * i;
            int length = (bytes[lengthOffset] & 0xFF) << 8 | bytes[lengthOffset + 1] & 0xFF;
            if (length > end - offset) {
                partsRejected += count - i;
                return;
            }
            try {
                dispatch(bytes, offset, offset + length, budget, depth + 1, into);
            } catch (MalformedMessageException e) {
                partsRejected++;
            }
            offset += length;
        }
    }
}
