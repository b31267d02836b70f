package dev.grapevine.stack;

import dev.grapevine.core.Effects;
import dev.grapevine.wire.Envelope;
import dev.grapevine.wire.Envelope.Binding;
import dev.grapevine.wire.Hash;
import dev.grapevine.wire.Wire;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Encrypts the packets of one TCP connection and binds each to its position in it, so that a recorded packet cannot be
 * replayed elsewhere. The accepting side first sends a hello with a fresh nonce and its key ids; the initiator's first
 * packet contributes a second nonce. Plaintext connections have no hello.
 */
public final class StreamSession {
    private final Envelope envelope;
    private final boolean isInitiator;
    private boolean ready;
    private long sessionId;
    private int keyId = -1;
    private int sent;
    private int received;

    /** Creates the initiator's side. */
    public StreamSession(Envelope envelope) {
        this.envelope = envelope;
        this.isInitiator = true;
        this.ready = !envelope.isEncrypted();
    }

    /** Creates the accepting side; {@code hello} is a fresh nonce. */
    StreamSession(Envelope envelope, long hello) {
        this.envelope = envelope;
        this.isInitiator = false;
        this.ready = true;
        this.sessionId = hello;
    }

    /** Returns whether packets may be sent, which requires the peer's hello. */
    public boolean isReady() {
        return ready;
    }

    /** Returns the hello frame, to be sent first on an encrypted connection. */
    ByteBuffer hello() {
        byte[] hello = envelope.hello(sessionId);
        ByteBuffer frame = ByteBuffer.allocate(FrameDecoder.HEADER_BYTES + hello.length);
        return frame.putInt(hello.length).put(hello).flip();
    }

    /** Handles the peer's hello. */
    public void onHello(ByteBuffer hello) {
        sessionId = envelope.readHello(hello);
        List<Integer> ids = new ArrayList<>();
        while (hello.hasRemaining()) ids.add(Wire.u8(hello));
        keyId = envelope.commonKeyId(ids);
        ready = true;
    }

    /**
     * Encodes the next packet as a frame, in a buffer from {@code effects}. The initiator's first packet has no
     * messages.
     */
    public ByteBuffer encodeFrame(Effects effects, TypedMessage... messages) {
        int length = envelope.overheadBytes();
        for (TypedMessage message : messages) length += message.sizeBytes();
        ByteBuffer frame = effects.buffer(FrameDecoder.HEADER_BYTES + length);
        envelope.beginPacket(frame.position(FrameDecoder.HEADER_BYTES));
        for (TypedMessage message : messages) message.put(frame);
        envelope.finishPacket(
                frame, FrameDecoder.HEADER_BYTES, Binding.STREAM, false, bindingOf(sent++, isInitiator), keyId);
        if (isInitiator && sent == 1) mixInNonce(frame, FrameDecoder.HEADER_BYTES);
        return frame.putInt(0, frame.position() - FrameDecoder.HEADER_BYTES).flip();
    }

    /** Decrypts the peer's next packet; see {@link Envelope#body(ByteBuffer, long)}. */
    public ByteBuffer decode(ByteBuffer packet) {
        ByteBuffer body = envelope.body(packet, bindingOf(received, !isInitiator));
        if (!isInitiator && received == 0) {
            mixInNonce(packet, packet.position());
            if (envelope.isEncrypted()) keyId = envelope.keyId(packet);
        }
        received++;
        return body;
    }

    private void mixInNonce(ByteBuffer first, int start) {
        if (envelope.isEncrypted()) sessionId = Hash.join(sessionId, envelope.packetId(first, start));
    }

    private long bindingOf(int index, boolean byInitiator) {
        return Hash.join(sessionId, 2L * index + (byInitiator ? 1 : 0));
    }
}
