package dev.grapevine.stack;

import dev.grapevine.core.Effects;
import dev.grapevine.wire.Envelope;
import dev.grapevine.wire.Envelope.Purpose;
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
public final class StreamSeal {
    private final Envelope envelope;
    private final boolean ours;
    private boolean ready;
    private long bond;
    private int keyId = -1;
    private int sent;
    private int received;

    /** For the side that opened the connection. */
    public StreamSeal(Envelope envelope) {
        this.envelope = envelope;
        this.ours = true;
        this.ready = !envelope.sealed();
    }

    /** For the side that accepted it; {@code greeting} is a new number. */
    StreamSeal(Envelope envelope, long greeting) {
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
        byte[] greeting = envelope.greeting(bond);
        ByteBuffer frame = ByteBuffer.allocate(Frames.HEADER_BYTES + greeting.length);
        return frame.putInt(greeting.length).put(greeting).flip();
    }

    /** Reads the peer's greeting. */
    public void greeted(ByteBuffer greeting) {
        bond = envelope.greeted(greeting);
        List<Integer> ids = new ArrayList<>();
        while (greeting.hasRemaining()) ids.add(Wire.u8(greeting));
        keyId = envelope.commonKeyId(ids);
        ready = true;
    }

    /** The next packet as a frame, in a buffer of {@code effects}. The opener's first one has no messages. */
    public ByteBuffer frame(Effects effects, Part... parts) {
        int length = envelope.overheadBytes();
        for (Part part : parts) length += part.sizeBytes();
        ByteBuffer frame = effects.buffer(Frames.HEADER_BYTES + length);
        envelope.open(frame.position(Frames.HEADER_BYTES));
        for (Part part : parts) part.put(frame);
        envelope.close(frame, Frames.HEADER_BYTES, Purpose.STREAM, false, place(sent++, ours), keyId);
        if (ours && sent == 1) join(frame, Frames.HEADER_BYTES);
        return frame.putInt(0, frame.position() - Frames.HEADER_BYTES).flip();
    }

    /** Opens the peer's next packet; see {@link Envelope#body(ByteBuffer, long)}. */
    public ByteBuffer open(ByteBuffer packet) {
        ByteBuffer body = envelope.body(packet, place(received, !ours));
        if (!ours && received == 0) {
            join(packet, packet.position());
            if (envelope.sealed()) keyId = envelope.keyId(packet);
        }
        received++;
        return body;
    }

    private void join(ByteBuffer first, int start) {
        if (envelope.sealed()) bond = Hash.join(bond, envelope.number(first, start));
    }

    private long place(int index, boolean byOpener) {
        return Hash.join(bond, 2L * index + (byOpener ? 1 : 0));
    }
}
