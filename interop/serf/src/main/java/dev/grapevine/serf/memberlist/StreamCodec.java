package dev.grapevine.serf.memberlist;

import dev.grapevine.serf.msgpack.Encoding;
import dev.grapevine.serf.msgpack.MsgPackWriter;
import dev.grapevine.serf.msgpack.RecordCodec;
import dev.grapevine.serf.msgpack.Signed;
import dev.grapevine.serf.types.Bytes;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Encodes messages for TCP streams: {@code [label header, from the dialing side only] [encrypt] [compress] message}.
 * Source: hashicorp/memberlist, net.go, rawSendMsgStream and encryptLocalState.
 */
public record StreamCodec(WireSettings wire, Encryptor encryptor) {
    /** Limit on the encrypted size of a message. */
    public static final int MAX_ENCRYPTED_BYTES = 20 * 1024 * 1024;
    /** Limit on the decompressed size of a message. */
    public static final int MAX_DECOMPRESSED_BYTES = 40 * 1024 * 1024;

    /** The bytes to compress or decompress in one incremental step. */
    static final int STEP_BYTES = 1024;

    /** The header between the type byte and the payload of a {@link Message.User} on a stream. */
    record UserHeader(@Signed long userMsgLen) {}

    /** Encodes {@code message} for an outbound or inbound stream. */
    public Bytes encode(Message message, boolean outbound) {
        return encode(serialize(message), outbound);
    }

    /** Compresses, encrypts and frames a message that is already serialized with its type byte. */
    public Bytes encode(MsgPackWriter message, boolean outbound) {
        List<Bytes> result = new ArrayList<>();
        BooleanSupplier task = encodeIncrementally(message, outbound, result::add);
        while (task.getAsBoolean()) continue;
        return result.getFirst();
    }

    private static MsgPackWriter serialize(Message message) {
        MsgPackWriter out = new MsgPackWriter(Encoding.GOSSIP);
        if (message instanceof Message.User(Bytes payload))
            RecordCodec.write(new UserHeader(payload.size()), out.octet(Message.USER))
                    .raw(payload);
        else Message.write(message, out);
        return out;
    }

    /** Returns an incremental task that encodes {@code message} and passes the result to {@code onEncoded}. */
    public BooleanSupplier encodeIncrementally(Message message, boolean outbound, Consumer<Bytes> onEncoded) {
        return encodeIncrementally(serialize(message), outbound, onEncoded);
    }

    private BooleanSupplier encodeIncrementally(MsgPackWriter message, boolean outbound, Consumer<Bytes> onEncoded) {
        byte[] plain = message.toBytes().array();
        Lzw lzw = new Lzw();
        if (wire.compression()) lzw.begin(plain, 0, plain.length);
        return () -> {
            if (wire.compression() && lzw.advance(STEP_BYTES)) return true;
            onEncoded.accept(wrap(plain, wire.compression() ? lzw.finish() : null, outbound));
            return false;
        };
    }

    private Bytes wrap(byte[] plain, byte @Nullable [] compressed, boolean outbound) {
        MsgPackWriter out = new MsgPackWriter(Encoding.GOSSIP);
        byte[] body = plain;
        if (compressed != null) {
            PacketCodec.writeCompressed(out, compressed);
            // memberlist sends the compressed form even if it is longer. Receivers accept both, so send the shorter
            // one.
            if (out.size() < plain.length) body = out.toBytes().array();
            out.clear();
        }
        if (outbound && wire.label().size() > 0)
            out.octet(Message.HAS_LABEL).octet(wire.label().size()).raw(wire.label());
        if (encryptor.keyring().isEmpty()) return out.raw(body, 0, body.length).toBytes();
        byte[] header = header(Encryptor.encryptedSize(wire.encryptionVersion(), body.length));
        byte[] encrypted = encryptor.encrypt(wire.encryptionVersion(), body, aad(header));
        return out.raw(header, 0, header.length)
                .raw(encrypted, 0, encrypted.length)
                .toBytes();
    }

    static byte[] header(int encryptedSize) {
        return ByteBuffer.allocate(5)
                .put((byte) Message.ENCRYPT)
                .putInt(encryptedSize)
                .array();
    }

    /** Returns the additional authenticated data: the five header bytes and the label, in both directions. */
    byte[] aad(byte[] header) {
        byte[] label = wire.label().array();
        return ByteBuffer.allocate(header.length + label.length)
                .put(header)
                .put(label)
                .array();
    }
}
