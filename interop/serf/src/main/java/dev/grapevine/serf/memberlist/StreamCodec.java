package dev.grapevine.serf.memberlist;

import dev.grapevine.serf.msgpack.Bytes;
import dev.grapevine.serf.msgpack.Dialect;
import dev.grapevine.serf.msgpack.MsgPackWriter;
import dev.grapevine.serf.msgpack.Records;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Encodes the messages of streams: {@code [label header, by the side that dialled] [encrypt] [compress] message}.
 * Source: hashicorp/memberlist, net.go, rawSendMsgStream and encryptLocalState.
 */
public final class StreamCodec {
    /** Limit for the encrypted bytes of a stream. */
    public static final int MAX_SEALED_BYTES = 20 * 1024 * 1024;
    /** Limit for the decompressed bytes of a stream. */
    public static final int MAX_UNPACKED_BYTES = 40 * 1024 * 1024;

    /** Bytes to compress or decompress in one step of a chore. */
    static final int STEP_BYTES = 1024;

    /** What precedes the bytes of a {@link Message.User} on a stream, behind the type byte. */
    record UserHeader(long userMsgLen) {}

    private final Wire wire;
    private final Sealer sealer;

    /** A codec. The sealer's keyring may change later. */
    public StreamCodec(Wire wire, Sealer sealer) {
        this.wire = wire;
        this.sealer = sealer;
    }

    Wire wire() {
        return wire;
    }

    Sealer sealer() {
        return sealer;
    }

    /** The bytes of {@code message} on a stream that we dialled or accepted. */
    public Bytes seal(Message message, boolean dialled) {
        return seal(encoded(message), dialled);
    }

    /** As above, for a message that is encoded already, from its type byte on. */
    public Bytes seal(MsgPackWriter message, boolean dialled) {
        List<Bytes> result = new ArrayList<>();
        BooleanSupplier sealing = sealing(message, dialled, result::add);
        while (sealing.getAsBoolean()) continue;
        return result.getFirst();
    }

    private static MsgPackWriter encoded(Message message) {
        MsgPackWriter out = new MsgPackWriter(Dialect.GOSSIP);
        if (message instanceof Message.User(Bytes payload))
            Records.write(new UserHeader(payload.size()), out.octet(Message.USER))
                    .raw(payload);
        else Message.write(message, out);
        return out;
    }

    /** As above, as a chore. {@code sealed} receives the bytes at the end. */
    public BooleanSupplier sealing(Message message, boolean dialled, Consumer<Bytes> sealed) {
        return sealing(encoded(message), dialled, sealed);
    }

    private BooleanSupplier sealing(MsgPackWriter message, boolean dialled, Consumer<Bytes> sealed) {
        byte[] plain = message.toBytes().array();
        Lzw lzw = new Lzw();
        if (wire.compression()) lzw.begin(plain, 0, plain.length);
        return () -> {
            if (wire.compression() && lzw.goOn(STEP_BYTES)) return true;
            sealed.accept(wrapped(plain, wire.compression() ? lzw.packed() : null, dialled));
            return false;
        };
    }

    private Bytes wrapped(byte[] plain, byte @Nullable [] packed, boolean dialled) {
        MsgPackWriter out = new MsgPackWriter(Dialect.GOSSIP);
        byte[] body = plain;
        if (packed != null) {
            PacketCodec.writeCompressed(out, packed);
            // The reference sends the compressed form even if it is longer. Receivers read both forms, so we send the
            // shorter one.
            if (out.size() < plain.length) body = out.toBytes().array();
            out.clear();
        }
        if (dialled && wire.label().size() > 0)
            out.octet(Message.HAS_LABEL).octet(wire.label().size()).raw(wire.label());
        if (sealer.keyring().isEmpty()) return out.raw(body, 0, body.length).toBytes();
        byte[] header = header(Sealer.sealedBytes(wire.encryptionVersion(), body.length));
        byte[] sealed = sealer.seal(wire.encryptionVersion(), body, aad(header));
        return out.raw(header, 0, header.length).raw(sealed, 0, sealed.length).toBytes();
    }

    static byte[] header(int sealedBytes) {
        return new byte[] {
            Message.ENCRYPT,
            (byte) (sealedBytes >>> 24),
            (byte) (sealedBytes >>> 16),
            (byte) (sealedBytes >>> 8),
            (byte) sealedBytes
        };
    }

    /** The additional data to authenticate: the five header bytes and our label, in both directions. */
    byte[] aad(byte[] header) {
        byte[] aad =
                java.util.Arrays.copyOf(header, header.length + wire.label().size());
        System.arraycopy(
                wire.label().array(), 0, aad, header.length, wire.label().size());
        return aad;
    }
}
