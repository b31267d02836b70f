package dev.grapevine.transport.engine;

import dev.grapevine.core.Effects;
import dev.grapevine.wire.Encodable;
import dev.grapevine.wire.Envelope;
import dev.grapevine.wire.Envelope.Binding;
import dev.grapevine.wire.Hash;
import dev.grapevine.wire.Wire;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Encrypts the packets of one TCP connection and binds each to its position in it, so that a recorded packet cannot be
 * replayed elsewhere. The client speaks first, because some proxies connect only then: its hello names the process that
 * it wants. The server's hello has a fresh nonce and its key ids; the client's first packet contributes a second nonce.
 */
public final class StreamSession {
    private final Envelope envelope;
    private final boolean isClient;
    private boolean ready;
    private long sessionId;
    private int keyId = -1;
    private int sent;
    private int received;

    /** Creates the client's side. */
    public StreamSession(Envelope envelope) {
        this.envelope = envelope;
        this.isClient = true;
    }

    /** Creates the server's side; {@code nonce} is fresh. */
    StreamSession(Envelope envelope, long nonce) {
        this.envelope = envelope;
        this.isClient = false;
        this.sessionId = nonce;
    }

    /** Returns whether packets may be sent, which requires the peer's hello. */
    public boolean isReady() {
        return ready;
    }

    boolean isEncrypted() {
        return envelope.isEncrypted();
    }

    /** Returns the client's first frame; {@code receiverTag} is the {@link dev.grapevine.protocol.MemberHashes#nameTag} of the server, or 0 for any. */
    public ByteBuffer clientHello(int receiverTag) {
        return frame(envelope.hello(receiverTag));
    }

    ByteBuffer serverHello() {
        return frame(envelope.hello(sessionId));
    }

    private static ByteBuffer frame(byte[] hello) {
        ByteBuffer frame = ByteBuffer.allocate(FrameDecoder.HEADER_BYTES + hello.length);
        return frame.putInt(hello.length).put(hello).flip();
    }

    /** Handles the client's hello, and returns its receiver tag. */
    int onClientHello(ByteBuffer hello) {
        int receiverTag = (int) envelope.readHello(hello);
        ready = true;
        return receiverTag;
    }

    /**
     * Handles the server's hello.
     *
     * @throws dev.grapevine.wire.MalformedPacketException if its version, cluster or encryption setting differs
     */
    public void onServerHello(ByteBuffer hello) {
        sessionId = envelope.readHello(hello);
        List<Integer> ids = new ArrayList<>();
        while (hello.hasRemaining()) ids.add(Wire.u8(hello));
        keyId = envelope.commonKeyId(ids);
        ready = true;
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
        envelope.finishPacket(
                frame, FrameDecoder.HEADER_BYTES, Binding.STREAM, false, bindingOf(sent++, isClient), keyId);
        if (isClient && sent == 1) mixInNonce(frame, FrameDecoder.HEADER_BYTES);
        return frame.putInt(0, frame.position() - FrameDecoder.HEADER_BYTES).flip();
    }

    /** Decrypts the peer's next packet; see {@link Envelope#body(ByteBuffer, long)}. */
    public ByteBuffer decode(ByteBuffer packet) {
        ByteBuffer body = envelope.body(packet, bindingOf(received, !isClient));
        if (!isClient && received == 0) {
            mixInNonce(packet, packet.position());
            if (envelope.isEncrypted()) keyId = envelope.keyId(packet);
        }
        received++;
        return body;
    }

    private void mixInNonce(ByteBuffer first, int start) {
        if (envelope.isEncrypted()) sessionId = Hash.join(sessionId, envelope.packetId(first, start));
    }

    private long bindingOf(int index, boolean byClient) {
        return Hash.join(sessionId, 2L * index + (byClient ? 1 : 0));
    }
}
