package dev.grapevine.transport.engine;

import dev.grapevine.core.Address;
import dev.grapevine.core.CloseReason;
import dev.grapevine.transport.engine.TransportMessage.Sender;
import dev.grapevine.transport.engine.TransportMessage.StreamAck;
import dev.grapevine.wire.Encodable;
import dev.grapevine.wire.Envelope;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A connection of the {@link ConnectionPool}, or an accepted one that may join it. Both ends may send. Each acks what it
 * has read, so the other knows its real backlog, notices a stall, and knows at the end whether anything was lost.
 */
final class PooledConnection implements Stream.Handler {
    /** The connect timeout, in ack timeouts. On a LAN it covers one retransmitted SYN. */
    static final int CONNECT_TIMEOUTS = 5;

    /** After how many ack timeouts without progress a connection counts as stalled. */
    static final int STALL_TIMEOUTS = 8;

    private static final long IDLE_NANOS = 5_000_000_000L;
    private static final long IDLE_WITHOUT_UDP_NANOS = 20_000_000_000L; // probes come back to it
    private static final long ACCEPTED_IDLE_NANOS = 25_000_000_000L; // the client closes first
    private static final int ACK_EVERY_BYTES = 512 << 10;
    private static final long NEVER = Long.MAX_VALUE;

    private record Queued(Encodable messages, boolean isReliable) {}

    private final TransportContext context;
    private final Streams streams;
    private final ConnectionPool pool;
    private final List<Queued> queued = new ArrayList<>(); // until the peer has answered the hello
    private @Nullable Stream stream; // null while it waits for room in the pool
    private @Nullable Address peer; // null on an accepted connection that has not named its sender
    private long queuedBytes;
    private long dataEnd; // offsets into the written bytes: the end of the last packet that needs an ack,
    private long reliableEnd; // of the last reliable message,
    private long drainedEnd; // of what the driver no longer buffers,
    private long ackedEnd; // and of what the peer has read
    private long ackSentEnd; // of the received bytes
    private long ackDueNanos = NEVER;
    private long readyNanos;
    private long activeNanos;
    private long receivedNanos;
    private long progressNanos;
    private long stallDueNanos = NEVER;
    private long bypassDueNanos = NEVER;
    private boolean isBypassed;
    private boolean replacesUdp;
    private boolean isHandshaking;

    /** @param peer null for an accepted connection */
    PooledConnection(TransportContext context, Streams streams, ConnectionPool pool, @Nullable Address peer) {
        this.context = context;
        this.streams = streams;
        this.pool = pool;
        this.peer = peer;
        activeNanos = context.nowNanos;
    }

    void open(Address to, Envelope envelope) {
        stream =
                streams.open(to, context.host.receiverTag(to), CONNECT_TIMEOUTS * context.timeoutNanos, envelope, this);
        bypassDueNanos = context.nowNanos + context.timeoutNanos;
        onProgress(true);
        schedule();
    }

    boolean isReady() {
        return stream != null && stream.isReady();
    }

    /** Returns whether reliable messages take another way, because connecting or the TLS handshake is slow. */
    boolean isBypassed() {
        return isBypassed && !isReady();
    }

    /** Returns whether closing it would lose nothing. */
    boolean isIdle() {
        return isReady() && ackedEnd >= dataEnd;
    }

    /** Returns whether it has made no progress for half the stall timeout. */
    boolean isStuck() {
        return stallDueNanos != NEVER
                && !isHandshaking
                && context.nowNanos - progressNanos >= STALL_TIMEOUTS / 2 * context.timeoutNanos;
    }

    /** Returns whether the peer has opened it and may be about to close it. */
    boolean mayBeClosedByPeer() {
        return stream != null && stream.isAccepted() && isIdle() && context.nowNanos - activeNanos > IDLE_NANOS / 2;
    }

    /** Returns when the peer answered the hello; 0 on an accepted connection. */
    long readyNanos() {
        return readyNanos;
    }

    /** Returns now while it waits for a TLS handshake with a host that has accepted it, or for those of other connections. */
    long handshakeEndNanos() {
        return isHandshaking || stream == null ? context.nowNanos : readyNanos;
    }

    /** Returns whether TLS says that it leads to another than the member at that address. */
    boolean leadsElsewhere(Address address) {
        return stream != null && stream.isReady() && context.isOtherThanMemberAt(address, stream.peer);
    }

    long activeNanos() {
        return activeNanos;
    }

    // ---- sending

    void clearKeyIds() {
        if (stream != null) stream.session.clearKeyIds();
    }

    long backlogBytes() {
        return queuedBytes + (stream == null ? 0 : stream.writtenBytes - Math.max(drainedEnd, ackedEnd));
    }

    /** Sends messages as one packet. Returns false if the backlog is full. */
    boolean send(Encodable messages, boolean isReliable) {
        if (backlogBytes() > context.maxQueuedBytes) return false;
        replacesUdp |= !isReliable;
        if (stream != null && stream.isReady()) {
            write(stream, messages, isReliable);
        } else {
            queued.add(new Queued(messages, isReliable));
            queuedBytes += messages.sizeBytes();
        }
        return true;
    }

    private void write(Stream to, Encodable messages, boolean isReliable) {
        if (ackDueNanos == NEVER || peer == null) streams.write(to, messages);
        else streams.write(to, takeAck(to), messages);
        activeNanos = context.nowNanos;
        if (peer == null) return; // the client of an exchange sends no acks
        dataEnd = to.writtenBytes;
        if (isReliable) reliableEnd = dataEnd;
        if (stallDueNanos != NEVER) return;
        onProgress(true);
        schedule();
    }

    private TypedMessage takeAck(Stream from) {
        ackDueNanos = NEVER;
        ackSentEnd = from.receivedBytes;
        return new StreamAck(ackSentEnd).typed();
    }

    private void onProgress(boolean expectsMore) {
        progressNanos = context.nowNanos;
        stallDueNanos = expectsMore ? progressNanos + STALL_TIMEOUTS * context.timeoutNanos : NEVER;
    }

    @Override
    public void onConnected(Stream connected) {
        isHandshaking = context.settings.dialsTls();
        if (isHandshaking) stallDueNanos = context.nowNanos + Streams.AUTHENTICATION_TIMEOUT_NANOS;
        else bypassDueNanos = NEVER;
    }

    @Override
    public void onReady(Stream ready) {
        isHandshaking = false;
        bypassDueNanos = NEVER;
        readyNanos = context.nowNanos;
        activeNanos = context.nowNanos;
        onProgress(false);
        streams.write(ready, new Sender(context.self.address()).typed());
        for (Queued packet : queued) write(ready, packet.messages, packet.isReliable);
        queued.clear();
        queuedBytes = 0;
        pool.onOpened(ready.remote);
    }

    @Override
    public void onDrained(Stream drained) {
        drainedEnd = drained.writtenBytes;
    }

    // ---- receiving

    @Override
    public boolean onPacket(Stream from, ByteBuffer body) {
        stream = from;
        return pool.onPacket(this, from, body);
    }

    @Nullable
    Address peer() {
        return peer;
    }

    /** Returns whether a packet has arrived in part, and has not stalled. */
    boolean isReceiving() {
        return stream != null
                && stream.frames.hasPartialFrame()
                && context.nowNanos - receivedNanos < STALL_TIMEOUTS * context.timeoutNanos;
    }

    /** Handles the first packet of a peer's pooled connection. */
    void onSender(Address sender) {
        if (peer == null) peer = sender;
    }

    /** Notes a packet that the peer expects an ack for. */
    void onData() {
        activeNanos = context.nowNanos;
        if (peer != null && ackDueNanos == NEVER) ackDueNanos = context.nowNanos + context.timeoutNanos;
    }

    void onAck(long bytes) {
        if (stream == null || bytes <= ackedEnd || bytes > stream.writtenBytes) return;
        ackedEnd = bytes;
        onProgress(ackedEnd < dataEnd);
    }

    @Override
    public void onBytes(Stream from) {
        stream = from;
        receivedNanos = context.nowNanos;
        if (from.frames.hasPartialFrame()) onData(); // a long packet is acked as it arrives
        if (from.frames.hasPartialFrame() && stallDueNanos != NEVER) onProgress(true); // acks wait behind it
        if (ackDueNanos != NEVER && from.receivedBytes - ackSentEnd >= ACK_EVERY_BYTES)
            streams.write(from, takeAck(from));
        schedule();
    }

    // ---- timeouts and closing

    private long idleDueNanos(Stream open) {
        if (stallDueNanos != NEVER) return NEVER; // the driver ends it if nothing moves at all
        return activeNanos
                + (open.isAccepted() ? ACCEPTED_IDLE_NANOS : replacesUdp ? IDLE_WITHOUT_UDP_NANOS : IDLE_NANOS);
    }

    private void schedule() {
        if (stream == null) return;
        long dueNanos = Math.min(Math.min(ackDueNanos, stallDueNanos), bypassDueNanos);
        streams.setDeadline(stream, Math.min(dueNanos, idleDueNanos(stream)));
    }

    @Override
    public void onDeadline(Stream open) {
        long now = context.nowNanos;
        if (now >= bypassDueNanos) bypass(open.remote);
        if (now >= ackDueNanos) streams.write(open, takeAck(open));
        if (now >= idleDueNanos(open)
                || now >= stallDueNanos
                        && peer != null
                        && (isHandshaking || pool.listener.givesUp(peer, progressNanos))) {
            streams.close(open);
            return;
        }
        if (now >= stallDueNanos) stallDueNanos = now + 2 * context.timeoutNanos;
        schedule();
    }

    /**
     * Races the attempt with another way, as in RFC 8305. Behind a firewall that drops TCP, a message would otherwise
     * wait for the connect timeout at each hop of its gossip. And a TLS handshake on a busy host would hold up every
     * request that follows one large one.
     */
    private void bypass(Address to) {
        bypassDueNanos = NEVER;
        isBypassed = pool.listener.hasOtherWay(to);
        if (isBypassed) pool.listener.onUnsent(to, takeReliable());
    }

    private List<Encodable> takeReliable() {
        List<Encodable> reliable = new ArrayList<>();
        for (Queued packet : queued) {
            if (!packet.isReliable) continue;
            reliable.add(packet.messages);
            queuedBytes -= packet.messages.sizeBytes();
        }
        queued.removeIf(Queued::isReliable);
        return reliable;
    }

    void close() {
        if (stream == null) return;
        if (ackDueNanos != NEVER) streams.write(stream, takeAck(stream));
        streams.close(stream);
    }

    @Override
    public void onClosed(Stream closed, CloseReason reason) {
        boolean hasStalled = context.nowNanos - progressNanos >= STALL_TIMEOUTS * context.timeoutNanos;
        boolean hasFailed = !closed.session.isReady() || closed.isRefused || ackedEnd < dataEnd && hasStalled;
        List<Encodable> unsent = takeReliable();
        queued.clear();
        pool.onClosed(this, hasFailed, ackedEnd < reliableEnd, unsent);
    }
}
