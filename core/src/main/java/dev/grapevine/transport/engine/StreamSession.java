package dev.grapevine.transport.engine;

import dev.grapevine.core.Effects;
import dev.grapevine.membership.Member;
import dev.grapevine.wire.Encodable;
import dev.grapevine.wire.Envelope;
import dev.grapevine.wire.Envelope.Binding;
import dev.grapevine.wire.Fields;
import dev.grapevine.wire.Hash;
import dev.grapevine.wire.MalformedPacketException;
import dev.grapevine.wire.MalformedPacketException.Reason;
import dev.grapevine.wire.ProcessSecret.Purpose;
import dev.grapevine.wire.Wire;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Encrypts the packets of one TCP connection. The client speaks first, because some proxies connect only then: its hello
 * names the process that it wants. With a key, each hello has a fresh nonce and the key ids, and the server follows its
 * hello with an empty packet. Every packet is bound to its position and to the SHA-256 of both hellos, so each side's
 * first packet proves that it has the key and saw the same hellos. Inside TLS there is no key, and each hello ends with the name of its sender.
 */
public final class StreamSession {
    private final Envelope envelope;
    private final boolean isClient;
    private final long nonce;
    private final MessageDigest transcript = Hash.sha256();
    private boolean hasHello; // of the peer
    private long sessionId;
    private List<Integer> peerKeyIds = List.of();
    private @Nullable String name; // null without TLS
    private String peerName = "";
    private long sent;
    private long received;

    /** @param stream unique for this envelope; negative on the server's side */
    public StreamSession(Envelope envelope, long stream, long nowNanos) {
        this.envelope = envelope;
        isClient = stream >= 0;
        nonce = envelope.secret().derive(Purpose.HELLO, stream, nowNanos, 0);
    }

    /** Creates a session inside TLS. {@code name} is this member's, or empty for a tool. */
    public static StreamSession insideTls(Envelope plaintext, long stream, String name) {
        StreamSession session = new StreamSession(plaintext, stream, 0);
        session.name = name;
        return session;
    }

    String peerName() {
        return peerName;
    }

    /** Returns whether packets may be sent. That takes the peer's hello and, for a client with a key, its first packet. */
    public boolean isReady() {
        return hasHello && (!isClient || !envelope.isEncrypted() || received > 0);
    }

    /** Like {@link UdpSessions#clearKeyIds}: the peer has the primary key by now, even if its hello predates that. */
    void clearKeyIds() {
        peerKeyIds = List.of();
    }

    Protection protection() {
        return name == null ? Protection.of(envelope) : Protection.TLS;
    }

    /** Returns the client's first frame; {@code receiverTag} is the {@link dev.grapevine.protocol.MemberHashes#nameTag} of the server, or 0 for any. */
    public ByteBuffer clientHello(int receiverTag) {
        return hello(receiverTag);
    }

    ByteBuffer serverHello() {
        ByteBuffer frame = hello(nonce);
        endTranscript();
        return frame;
    }

    private ByteBuffer hello(long value) {
        Fields fields = Fields.growingWriter();
        envelope.writeHelloHeader(fields);
        fields.i64(value);
        if (isClient && envelope.isEncrypted()) fields.i64(nonce);
        for (int id : envelope.keyIds()) fields.u8(id);
        if (name != null) fields.string(name, 0, Member.MAX_NAME_BYTES);
        byte[] hello = fields.toByteArray();
        addToTranscript(ByteBuffer.wrap(hello));
        return ByteBuffer.allocate(FrameDecoder.HEADER_BYTES + hello.length)
                .putInt(hello.length)
                .put(hello)
                .flip();
    }

    /** Handles the client's hello, and returns its receiver tag. */
    int onClientHello(ByteBuffer hello) {
        return (int) readHello(hello);
    }

    /**
     * Handles a frame from the server, until the session {@linkplain #isReady is ready}.
     *
     * @throws MalformedPacketException if its version, cluster, key or encryption setting differs
     */
    public void onServerHello(ByteBuffer frame) {
        if (hasHello) {
            decode(frame);
            return;
        }
        readHello(frame);
        endTranscript();
    }

    private long readHello(ByteBuffer hello) {
        addToTranscript(hello.duplicate());
        envelope.readHelloHeader(hello);
        long value = Wire.i64(hello);
        if (envelope.isEncrypted()) {
            if (!isClient) Wire.i64(hello); // the nonce
            List<Integer> ids = new ArrayList<>();
            while (hello.hasRemaining()) ids.add(Wire.u8(hello));
            if (!ids.contains(envelope.commonKeyId(ids)))
                throw new MalformedPacketException(Reason.UNKNOWN_KEY, hello.position());
            peerKeyIds = ids;
        }
        if (name != null) {
            Fields fields = Fields.reader(hello);
            peerName = fields.string("", 0, Member.MAX_NAME_BYTES);
            fields.check(peerName.isEmpty() || Member.isValidName(peerName));
        }
        hasHello = true;
        return value;
    }

    private void addToTranscript(ByteBuffer hello) {
        transcript.update((byte) hello.remaining());
        transcript.update(hello);
    }

    private void endTranscript() {
        sessionId = ByteBuffer.wrap(transcript.digest()).getLong();
    }

    /**
     * Encodes the next packet as a frame, in a buffer from {@code effects}. The client's first packet must not exceed 64
     * bytes, since the server has not authenticated it yet.
     *
     * @param messages each one or more {@link TypedMessage}s
     */
    public ByteBuffer encodeFrame(Effects effects, Encodable... messages) {
        int length = envelope.overheadBytes();
        for (Encodable message : messages) length += message.sizeBytes();
        ByteBuffer frame = effects.buffer(FrameDecoder.HEADER_BYTES + length);
        envelope.beginPacket(frame.position(FrameDecoder.HEADER_BYTES));
        for (Encodable message : messages) message.encode(frame);
        int keyId = envelope.commonKeyId(peerKeyIds);
        envelope.finishPacket(
                frame, FrameDecoder.HEADER_BYTES, Binding.STREAM, false, bindingOf(sent++, isClient), keyId);
        return frame.putInt(0, frame.position() - FrameDecoder.HEADER_BYTES).flip();
    }

    /** Decrypts the peer's next packet; see {@link Envelope#body(ByteBuffer, long)}. */
    public ByteBuffer decode(ByteBuffer packet) {
        ByteBuffer body = envelope.body(packet, bindingOf(received, !isClient));
        received++;
        return body;
    }

    private long bindingOf(long index, boolean byClient) {
        return Hash.join(sessionId, 2 * index + (byClient ? 1 : 0));
    }
}
