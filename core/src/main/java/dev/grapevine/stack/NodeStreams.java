package dev.grapevine.stack;

import dev.grapevine.core.Address;
import dev.grapevine.core.CloseReason;
import dev.grapevine.core.Effect;
import dev.grapevine.core.Effects;
import dev.grapevine.core.Timers;
import dev.grapevine.membership.Member;
import dev.grapevine.swim.Membership;
import dev.grapevine.swim.Message;
import dev.grapevine.wire.Encodable;
import dev.grapevine.wire.Envelope;
import dev.grapevine.wire.MalformedPacketException;
import dev.grapevine.wire.ProcessSecret.Purpose;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Manages a node's TCP streams. Short-lived ones carry a single probe or join and its reply. In addition there is at
 * most one outgoing protocol stream per peer, kept open while in use. An accepted stream is unauthenticated until its
 * first valid packet; such streams are limited in number, memory and time.
 */
final class NodeStreams {
    private static final int MAX_STREAM_PACKET = 17 << 20; // a payload of 16 MiB and its envelope
    private static final int MAX_STREAMS = 1024;
    private static final int MAX_UNAUTHENTICATED = 256;
    private static final int MAX_UNAUTHENTICATED_PACKET = 64; // a member's first packet has no messages
    private static final long AUTHENTICATION_TIMEOUT_NANOS = 3_000_000_000L;
    private static final long IDLE_TIMEOUT_NANOS = 15_000_000_000L;
    private static final long PROTOCOL_IDLE_TIMEOUT_NANOS =
            5_000_000_000L; // shorter than the receiver's, so that the sender closes first and loses nothing

    /** Handles what arrives on streams. */
    interface Receiver {
        /** Handles the messages of a valid packet; returns false if one is malformed. */
        boolean onPacket(ByteBuffer body, Stream from);

        /** Reports that a probe's stream connected or failed. */
        void onProbeStream(Membership.Input input);

        /** Reports that the protocol stream to this peer has ended, so messages in flight may be lost. */
        void onStreamFailed(Address peer);

        /** Reports a malformed packet. */
        void onBadPacket(MalformedPacketException.Reason reason, Address from);
    }

    /** A stream that this node opened or accepted. */
    static final class Stream {
        final long id;
        /** The remote end; for an accepted stream the port is ephemeral. */
        final Address peer;
        /** The sequence number of its probe; -1 for none. */
        final int probeSequence;
        /** The sender's advertised address; null until it has identified itself. */
        @Nullable
        Address sender;

        final StreamSession session;
        private final List<TypedMessage> queued = new ArrayList<>(); // until the stream is connected
        private final boolean isProtocolStream;
        private FrameDecoder frames = new FrameDecoder(MAX_STREAM_PACKET);
        private long queuedBytes;
        private boolean connected;
        private boolean replied;
        private boolean closed;
        private boolean corrupt;

        Stream(long id, Address peer, StreamSession session, int probe, boolean isProtocolStream) {
            this.id = id;
            this.session = session;
            this.peer = peer;
            this.probeSequence = probe;
            this.isProtocolStream = isProtocolStream;
        }
    }

    private final long maxBufferedBytes; // of incomplete packets on all streams together
    private final long maxQueuedBytes; // per peer, not counting the message being sent
    private final Receiver receiver;
    private final PacketWriter writer;
    private final Envelope envelope;
    private final Timers<Long> idleTimers = new Timers<>();
    private final Map<Long, Stream> streams = new LinkedHashMap<>();
    private final Map<Address, Stream> protocolStreams = new LinkedHashMap<>();
    private final Set<Long> unauthenticated = new LinkedHashSet<>(); // oldest first
    private final List<Long> finished = new ArrayList<>(); // to close after this input
    private Effects effects = new Effects();
    private long nowNanos;
    private long lastId;
    private long bufferedBytes;
    private @Nullable Member self;

    /** @param bufferBytes see {@link ProtocolSettings#bufferBytes} */
    NodeStreams(Receiver receiver, PacketWriter writer, Envelope envelope, long bufferBytes) {
        this.maxBufferedBytes = Math.max(bufferBytes, MAX_STREAM_PACKET + (3L << 20)); // the largest packet must pass
        this.maxQueuedBytes = Math.max(bufferBytes / 16, 2L << 20); // the protocols' send windows must fit
        this.receiver = receiver;
        this.writer = writer;
        this.envelope = envelope;
    }

    /** Prepares for one input; {@code self} identifies the sender on outgoing streams. */
    void begin(long nowNanos, Effects effects, Member self) {
        this.self = self;
        this.nowNanos = nowNanos;
        this.effects = effects;
    }

    // ---- outgoing ----

    /** Opens a stream and sends {@code message} on it. Replies arrive on the same stream. */
    void open(Address peer, int probe, Message message, long timeoutNanos) {
        Stream stream = new Stream(++lastId, peer, new StreamSession(envelope), probe, false);
        stream.queued.add(TypedMessage.of(message));
        open(stream, timeoutNanos);
    }

    /** Sends a protocol message on the stream to {@code peer}. Returns false if its send buffer is full. */
    boolean send(Address peer, int type, Encodable message, long timeoutNanos) {
        Stream existing = protocolStreams.get(peer);
        Stream stream = existing == null ? new Stream(++lastId, peer, new StreamSession(envelope), -1, true) : existing;
        if (stream.queuedBytes > maxQueuedBytes || existing == null && streams.size() >= MAX_STREAMS) return false;
        stream.queuedBytes += message.sizeBytes();
        if (existing == null) {
            protocolStreams.put(peer, stream);
            open(stream, timeoutNanos);
        }
        TypedMessage typed = new TypedMessage(type, message);
        if (stream.connected) write(stream, typed);
        else stream.queued.add(typed);
        touch(stream);
        return true;
    }

    /** Uses new streams from now on, because a stream keeps the key it started with. The old ones idle out. */
    void rotate() {
        protocolStreams.clear();
    }

    private void open(Stream stream, long timeoutNanos) {
        streams.put(stream.id, stream);
        touch(stream);
        effects.add(new Effect.OpenStream(stream.id, stream.peer, timeoutNanos));
    }

    void onConnected(long id) {
        Stream stream = streams.get(id);
        if (stream == null || stream.closed) return;
        if (stream.probeSequence >= 0)
            receiver.onProbeStream(new Membership.Input.StreamAccepted(stream.peer, stream.probeSequence));
        if (stream.session.isReady()) start(stream);
    }

    private void start(Stream stream) {
        stream.connected = true;
        write(stream); // an empty first packet authenticates the sender cheaply
        TypedMessage sender =
                stream.isProtocolStream && self != null ? TypedMessage.of(new Message.MemberRecord(self)) : null;
        for (TypedMessage typed : stream.queued) {
            if (sender == null) write(stream, typed);
            else write(stream, sender, typed);
            sender = null;
        }
        stream.queued.clear();
    }

    void onDrained(long id) {
        Stream stream = streams.get(id);
        if (stream == null || !stream.isProtocolStream || !stream.queued.isEmpty()) return;
        stream.queuedBytes = 0;
    }

    // ---- accepted ----

    void onAccepted(long id, Address from) {
        if (streams.size() >= MAX_STREAMS) {
            effects.add(new Effect.CloseStream(id));
            return;
        }
        StreamSession session = new StreamSession(envelope, envelope.secret().derive(Purpose.HELLO, id, nowNanos, 0));
        Stream stream = new Stream(id, from, session, -1, false);
        stream.frames.setMaxBytes(MAX_UNAUTHENTICATED_PACKET);
        streams.put(id, stream);
        unauthenticated.add(id);
        idleTimers.set(id, nowNanos + AUTHENTICATION_TIMEOUT_NANOS);
        if (unauthenticated.size() > MAX_UNAUTHENTICATED)
            finish(unauthenticated.iterator().next());
        if (envelope.isEncrypted()) effects.add(new Effect.WriteStream(id, session.hello()));
    }

    /** Replies on a stream if it is still open. */
    void write(long id, TypedMessage typed) {
        Stream stream = streams.get(id);
        if (stream != null && !stream.closed) write(stream, typed);
    }

    void onBytes(long id, ByteBuffer bytes) {
        Stream stream = streams.get(id);
        if (stream == null || stream.corrupt || stream.closed) return;
        if (!unauthenticated.contains(id)) touch(stream);
        bufferedBytes -= stream.frames.bufferedBytes();
        stream.corrupt = !receive(stream, bytes);
        if (stream.corrupt) stream.frames = new FrameDecoder(0);
        bufferedBytes += stream.frames.bufferedBytes();
        // Close a probe's stream after its ack, and any stream after a malformed packet.
        if (stream.corrupt || stream.probeSequence >= 0 && stream.replied) finish(id);
    }

    /** Handles received bytes. Returns false if the stream must be closed. */
    private boolean receive(Stream stream, ByteBuffer bytes) {
        // Bytes must be buffered before they can be authenticated. All streams share one budget, so that attackers
        // cannot exhaust memory.
        if (bufferedBytes + stream.frames.bufferedBytes() + bytes.remaining() > maxBufferedBytes) {
            receiver.onBadPacket(MalformedPacketException.Reason.TOO_LARGE, stream.peer);
            return false;
        }
        stream.frames.add(bytes);
        try {
            for (ByteBuffer packet; (packet = stream.frames.next()) != null; ) {
                if (!stream.session.isReady()) {
                    stream.session.onHello(packet);
                    start(stream);
                    continue;
                }
                ByteBuffer body = stream.session.decode(packet);
                if (unauthenticated.remove(stream.id)) {
                    stream.frames.setMaxBytes(MAX_STREAM_PACKET);
                    touch(stream);
                }
                if (!body.hasRemaining()) continue;
                if (!receiver.onPacket(body, stream)) return false;
                stream.replied = true;
            }
            return true;
        } catch (MalformedPacketException e) {
            receiver.onBadPacket(e.reason(), stream.peer);
            return false;
        }
    }

    /** Closes a stream after this input. */
    void finish(long id) {
        unauthenticated.remove(id);
        finished.add(id);
    }

    // ---- outgoing and accepted ----

    /** Writes messages as one packet. */
    private void write(Stream stream, TypedMessage... messages) {
        for (TypedMessage typed : messages)
            writer.count(typed.type(), typed.message().sizeBytes());
        effects.add(new Effect.WriteStream(stream.id, stream.session.encodeFrame(effects, messages)));
    }

    private void touch(Stream stream) {
        idleTimers.set(
                stream.id, nowNanos + (stream.isProtocolStream ? PROTOCOL_IDLE_TIMEOUT_NANOS : IDLE_TIMEOUT_NANOS));
    }

    void onClosed(long id, CloseReason reason) {
        Stream stream = streams.remove(id);
        if (stream == null) return;
        idleTimers.cancel(id);
        unauthenticated.remove(id);
        bufferedBytes -= stream.frames.bufferedBytes();
        if (stream.probeSequence >= 0 && !stream.replied)
            receiver.onProbeStream(new Membership.Input.StreamFailed(stream.peer, stream.probeSequence, reason));
        if (!stream.isProtocolStream) return;
        protocolStreams.remove(stream.peer, stream);
        // Even with an empty queue: bytes that the kernel has taken may not have arrived.
        receiver.onStreamFailed(stream.peer);
    }

    void tick() {
        for (Long due; (due = idleTimers.pollDue(nowNanos)) != null; ) {
            Stream stream = streams.get(due);
            // Still sending. The driver times the connection out if it stalls.
            if (stream != null && stream.isProtocolStream && stream.queuedBytes > 0) touch(stream);
            else finish(due);
        }
    }

    long nextDeadlineNanos() {
        return idleTimers.nextDeadlineNanos();
    }

    /** Closes finished streams. Runs last, because this input's effects may include replies on them. */
    void closeFinished() {
        for (int i = 0; i < finished.size(); i++) {
            Stream stream = streams.get(finished.get(i));
            if (stream == null || stream.closed) continue;
            stream.closed = true;
            protocolStreams.remove(stream.peer, stream);
            effects.add(new Effect.CloseStream(finished.get(i)));
        }
        finished.clear();
    }

    void closeAll() {
        for (long id : streams.keySet()) effects.add(new Effect.CloseStream(id));
    }
}
