package dev.grapevine.transport.engine;

import dev.grapevine.core.Address;
import dev.grapevine.core.CloseReason;
import java.nio.ByteBuffer;

/** A connection of its own for one request and its reply. How it fails is evidence about the peer. */
final class Exchange implements Stream.Handler {
    /** How long a member waits for the next bytes. */
    static final long SILENCE_NANOS = 15_000_000_000L;

    private final TransportContext context;
    private final Streams streams;
    private final Inbox inbox;
    private final int id;
    private final TypedMessage request;
    private final Runnable onReply;
    private long silenceNanos;
    private long activeNanos;
    private boolean hasReply;

    /** @param id passed to the host; if it is negative, the host is told nothing and more replies may follow */
    Exchange(TransportContext context, Streams streams, Inbox inbox, int id, TypedMessage request, Runnable onReply) {
        this.onReply = onReply;
        this.context = context;
        this.streams = streams;
        this.inbox = inbox;
        this.id = id;
        this.request = request;
    }

    void open(Address to, int receiverTag, long connectTimeoutNanos, long silenceNanos) {
        this.silenceNanos = silenceNanos;
        activeNanos = context.nowNanos;
        streams.setDeadline(streams.open(to, receiverTag, connectTimeoutNanos, this), activeNanos + silenceNanos);
    }

    @Override
    public void onConnected(Stream stream) {
        if (id >= 0) context.host.onExchangeAccepted(stream.remote, id);
    }

    @Override
    public void onReady(Stream stream) {
        // A member table is encoded once, instead of being measured twice before.
        TypedMessage encoded = new TypedMessage(request.type(), Encoded.of(request.message()));
        context.count(encoded);
        streams.write(stream); // an empty first packet authenticates the sender cheaply
        streams.write(stream, encoded);
    }

    @Override
    public boolean onPacket(Stream stream, ByteBuffer body) {
        if (!hasReply) onReply.run(); // first, since the reply may cause messages
        if (!inbox.onExchange(body, stream)) return false;
        hasReply = true;
        return true;
    }

    @Override
    public void onBytes(Stream stream) {
        activeNanos = context.nowNanos;
        if (hasReply && id >= 0) streams.finish(stream.id);
    }

    @Override
    public void onDeadline(Stream stream) {
        if (context.nowNanos - activeNanos >= silenceNanos) streams.finish(stream.id);
        else streams.setDeadline(stream, activeNanos + silenceNanos);
    }

    @Override
    public void onClosed(Stream stream, CloseReason reason) {
        // That this node does not admit the peer is as conclusive as a closed port.
        boolean isEvicted = stream.isRefused && stream.peer != null && context.gate.check(stream.peer) != null;
        if (id >= 0 && !hasReply)
            context.host.onExchangeFailed(stream.remote, id, isEvicted ? CloseReason.REFUSED : reason);
    }
}
