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
 * Binds each packet of a connection to its place there, so that no recorded packet opens elsewhere. The accepting side
 * first sends a greeting with a new number and the ids of its keys. The other side's first packet adds a new number
 * too. In clear there is no greeting.
 */
public final class StreamSession {
    private final Envelope envelope;
    private final boolean ours;
    private boolean ready;
    private long bond;
    private int keyId = -1;
    private int sent;
    private int received;

    /** For the side that opened the connection. */
    public StreamSession(Envelope envelope) {
        this.envelope = envelope;
        this.ours = true;
        this.ready = !envelope.isEncrypted();
    }

    /** For the side that accepted it; {@code greeting} is a new number. */
    StreamSession(Envelope envelope, long greeting) {
        this.envelope = envelope;
        this.ours = false;
        this.ready = true;
        this.bond = greeting;
    }

    /** Whether packets may be sent, since the greeting has arrived. */
    public boolean isReady() {
        return ready;
    }

    /** The greeting as a frame, to send at once. There is none in clear. */
    ByteBuffer greeting() {
        byte[] greeting = envelope.hello(bond);
        ByteBuffer frame = ByteBuffer.allocate(FrameDecoder.HEADER_BYTES + greeting.length);
        return frame.putInt(greeting.length).put(greeting).flip();
    }

    /** Reads the peer's greeting. */
    public void onHello(ByteBuffer greeting) {
        bond = envelope.readHello(greeting);
        List<Integer> ids = new ArrayList<>();
        while (greeting.hasRemaining()) ids.add(Wire.u8(greeting));
        keyId = envelope.commonKeyId(ids);
        ready = true;
    }

    /** The next packet as a frame, in a buffer of {@code effects}. The opener's first one has no messages. */
    public ByteBuffer encodeFrame(Effects effects, TypedMessage... parts) {
        int length = envelope.overheadBytes();
        for (TypedMessage part : parts) length += part.sizeBytes();
        ByteBuffer frame = effects.buffer(FrameDecoder.HEADER_BYTES + length);
        envelope.beginPacket(frame.position(FrameDecoder.HEADER_BYTES));
        for (TypedMessage part : parts) part.put(frame);
        envelope.finishPacket(frame, FrameDecoder.HEADER_BYTES, Binding.STREAM, false, place(sent++, ours), keyId);
        if (ours && sent == 1) join(frame, FrameDecoder.HEADER_BYTES);
        return frame.putInt(0, frame.position() - FrameDecoder.HEADER_BYTES).flip();
    }

    /** Opens the peer's next packet; see {@link Envelope#body(ByteBuffer, long)}. */
    public ByteBuffer decode(ByteBuffer packet) {
        ByteBuffer body = envelope.body(packet, place(received, !ours));
        if (!ours && received == 0) {
            join(packet, packet.position());
            if (envelope.isEncrypted()) keyId = envelope.keyId(packet);
        }
        received++;
        return body;
    }

    private void join(ByteBuffer first, int start) {
        if (envelope.isEncrypted()) bond = Hash.join(bond, envelope.packetId(first, start));
    }

    private long place(int index, boolean byOpener) {
        return Hash.join(bond, 2L * index + (byOpener ? 1 : 0));
    }
}
