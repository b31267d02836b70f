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
 * Manages a node's streams. Some carry one probe or join and its answer. In addition there is at most one outgoing
 * stream per peer for all protocol messages, open while it is in use. The sender on an accepted stream is a stranger
 * until its first valid packet arrives. Strangers get few streams, little memory and little time.
 */
final class NodeStreams {
    private static final int MAX_STREAM_PACKET = 17 << 20; // a payload of 16 MiB and its envelope
    private static final long MAX_HELD_BYTES = 64L << 20; // of incomplete packets on all streams together
    private static final long MAX_WAITING_BYTES = 4L << 20; // for one peer, besides the message being sent
    private static final int MAX_STREAMS = 1024;
    private static final int MAX_STRANGERS = 256;
    private static final int MAX_STRANGER_PACKET = 64; // a member's first packet has no messages
    private static final long STRANGER_NANOS = 3_000_000_000L;
    private static final long IDLE_NANOS = 15_000_000_000L;
    private static final long PEER_IDLE_NANOS = 5_000_000_000L; // we close first, so that no message gets lost

    /** Handles what arrives on streams. */
    interface Receiver {
        /** Handles the messages of a valid packet; returns false if they are bad. */
        boolean messages(ByteBuffer body, Stream from);

        /** The host at the other end accepted the stream of a probe, or that stream has failed. */
        void probed(Membership.Input outcome);

        /** The protocol stream to this peer broke, and messages on their way are lost. */
        void broken(Address peer);

        /** A packet was bad. */
        void bad(MalformedPacketException.Reason reason, Address from);
    }

    /** A stream that this node opened or accepted. */
    static final class Stream {
        final long id;
        /** The remote end; for an accepted stream its port is random. */
        final Address peer;
        /** The sequence of a probe, -1 for none. */
        final int probe;
        /** The sender of the protocol messages; null until it has named itself. */
        @Nullable
        Address sender;

        final StreamSession seal;
        private final List<TypedMessage> waiting = new ArrayList<>(); // until it is connected
        private final boolean ofParts;
        private FrameDecoder frames = new FrameDecoder(MAX_STREAM_PACKET);
        private long waitingBytes;
        private boolean connected;
        private boolean answered;
        private boolean closed;
        private boolean useless;
        private boolean refusedMore;

        Stream(long id, Address peer, StreamSession seal, int probe, boolean ofParts) {
            this.id = id;
            this.seal = seal;
            this.peer = peer;
            this.probe = probe;
            this.ofParts = ofParts;
        }
    }

    private final Receiver receiver;
    private final PacketWriter writer;
    private final Envelope envelope;
    private final Timers<Long> idle = new Timers<>();
    private final Map<Long, Stream> streams = new LinkedHashMap<>();
    private final Map<Address, Stream> ofParts = new LinkedHashMap<>();
    private final Set<Long> strangers = new LinkedHashSet<>(); // oldest first
    private final List<Long> finished = new ArrayList<>(); // to close after this input
    private Effects effects = new Effects();
    private long nowNanos;
    private long last;
    private long heldBytes;
    private @Nullable Member self;

    NodeStreams(Receiver receiver, PacketWriter writer, Envelope envelope) {
        this.receiver = receiver;
        this.writer = writer;
        this.envelope = envelope;
    }

    /** @param self named as the sender on outgoing streams */
    void begin(long nowNanos, Effects effects, Member self) {
        this.self = self;
        this.nowNanos = nowNanos;
        this.effects = effects;
    }

    // ---- outgoing ----

    /** Opens a stream and sends {@code message} on it. Answers arrive on the same stream. */
    void open(Address peer, int probe, Message message, long timeoutNanos) {
        Stream made = new Stream(++last, peer, new StreamSession(envelope), probe, false);
        made.waiting.add(TypedMessage.of(message));
        open(made, timeoutNanos);
    }

    /** Sends a protocol message on the stream to {@code peer}. Returns false if too much waits for it already. */
    boolean send(Address peer, int type, Encodable message, long timeoutNanos) {
        Stream known = ofParts.get(peer);
        Stream stream = known == null ? new Stream(++last, peer, new StreamSession(envelope), -1, true) : known;
        if (stream.waitingBytes > MAX_WAITING_BYTES || known == null && streams.size() >= MAX_STREAMS) {
            stream.refusedMore = true;
            return false;
        }
        stream.waitingBytes += message.sizeBytes();
        if (known == null) {
            ofParts.put(peer, stream);
            open(stream, timeoutNanos);
        }
        TypedMessage part = new TypedMessage(type, message);
        if (stream.connected) write(stream, part);
        else stream.waiting.add(part);
        used(stream);
        return true;
    }

    /** Sends what follows on new streams, since a stream keeps the key with which it began. The old ones become idle. */
    void renew() {
        ofParts.clear();
    }

    private void open(Stream made, long timeoutNanos) {
        streams.put(made.id, made);
        used(made);
        effects.add(new Effect.OpenStream(made.id, made.peer, timeoutNanos));
    }

    void connected(long id) {
        Stream ours = streams.get(id);
        if (ours == null || ours.closed) return;
        if (ours.probe >= 0) receiver.probed(new Membership.Input.StreamAccepted(ours.peer, ours.probe));
        if (ours.seal.isReady()) start(ours);
    }

    private void start(Stream ours) {
        ours.connected = true;
        write(ours); // a first packet without messages proves the sender at little cost for the receiver
        TypedMessage sender = ours.ofParts && self != null ? TypedMessage.of(new Message.MemberRecord(self)) : null;
        for (TypedMessage part : ours.waiting) {
            if (sender == null) write(ours, part);
            else write(ours, sender, part);
            sender = null;
        }
        ours.waiting.clear();
    }

    void drained(long id) {
        Stream ours = streams.get(id);
        if (ours == null || !ours.ofParts || !ours.waiting.isEmpty()) return;
        ours.waitingBytes = 0;
        ours.refusedMore = false;
    }

    // ---- accepted ----

    void accepted(long id, Address from) {
        if (streams.size() >= MAX_STREAMS) {
            effects.add(new Effect.CloseStream(id));
            return;
        }
        StreamSession seal = new StreamSession(envelope, envelope.secret().derive(Purpose.HELLO, id, nowNanos, 0));
        Stream theirs = new Stream(id, from, seal, -1, false);
        theirs.frames.allow(MAX_STRANGER_PACKET);
        streams.put(id, theirs);
        strangers.add(id);
        idle.set(id, nowNanos + STRANGER_NANOS);
        if (strangers.size() > MAX_STRANGERS) finish(strangers.iterator().next());
        if (envelope.isEncrypted()) effects.add(new Effect.WriteStream(id, seal.greeting()));
    }

    /** Answers on a stream if it is still open. */
    void write(long id, TypedMessage part) {
        Stream known = streams.get(id);
        if (known != null && !known.closed) write(known, part);
    }

    void bytes(long id, ByteBuffer bytes) {
        Stream known = streams.get(id);
        if (known == null || known.useless || known.closed) return;
        if (!strangers.contains(id)) used(known);
        heldBytes -= known.frames.heldBytes();
        known.useless = !take(known, bytes);
        if (known.useless) known.frames = new FrameDecoder(0);
        heldBytes += known.frames.heldBytes();
        // Close a probe's stream after its answer, and any stream with a bad packet.
        if (known.useless || known.probe >= 0 && known.answered) finish(id);
    }

    /** Handles a piece of a stream. Returns false if the stream is now useless. */
    private boolean take(Stream known, ByteBuffer bytes) {
        // Bytes must be stored before they can be checked. All streams share one budget, so that strangers cannot fill
        // the memory.
        if (heldBytes + known.frames.heldBytes() + bytes.remaining() > MAX_HELD_BYTES) {
            receiver.bad(MalformedPacketException.Reason.TOO_LARGE, known.peer);
            return false;
        }
        known.frames.add(bytes);
        try {
            for (ByteBuffer packet; (packet = known.frames.next()) != null; ) {
                if (!known.seal.isReady()) {
                    known.seal.onHello(packet);
                    start(known);
                    continue;
                }
                ByteBuffer body = known.seal.decode(packet);
                if (strangers.remove(known.id)) {
                    known.frames.allow(MAX_STREAM_PACKET);
                    used(known);
                }
                if (!body.hasRemaining()) continue;
                if (!receiver.messages(body, known)) return false;
                known.answered = true;
            }
            return true;
        } catch (MalformedPacketException e) {
            receiver.bad(e.reason(), known.peer);
            return false;
        }
    }

    /** Closes a stream after this input. */
    void finish(long id) {
        strangers.remove(id);
        finished.add(id);
    }

    // ---- both ----

    /** Writes messages as one packet. */
    private void write(Stream stream, TypedMessage... parts) {
        for (TypedMessage part : parts) writer.count(part.type(), part.message().sizeBytes());
        effects.add(new Effect.WriteStream(stream.id, stream.seal.encodeFrame(effects, parts)));
    }

    private void used(Stream stream) {
        idle.set(stream.id, nowNanos + (stream.ofParts ? PEER_IDLE_NANOS : IDLE_NANOS));
    }

    void closed(long id, CloseReason reason) {
        Stream gone = streams.remove(id);
        if (gone == null) return;
        idle.cancel(id);
        strangers.remove(id);
        heldBytes -= gone.frames.heldBytes();
        if (gone.probe >= 0 && !gone.answered)
            receiver.probed(new Membership.Input.StreamFailed(gone.peer, gone.probe, reason));
        if (!gone.ofParts) return;
        ofParts.remove(gone.peer, gone);
        if (gone.waitingBytes > 0 || gone.refusedMore) receiver.broken(gone.peer);
    }

    void tick() {
        for (Long due; (due = idle.pollDue(nowNanos)) != null; ) {
            Stream stream = streams.get(due);
            // Messages are still being sent. The driver closes the connection if it gets stuck.
            if (stream != null && stream.ofParts && stream.waitingBytes > 0) used(stream);
            else finish(due);
        }
    }

    long nextDeadlineNanos() {
        return idle.nextDeadlineNanos();
    }

    /** Closes finished streams. Runs last, since the effects of this input may include answers on them. */
    void closeFinished() {
        for (int i = 0; i < finished.size(); i++) {
            Stream stream = streams.get(finished.get(i));
            if (stream == null || stream.closed) continue;
            stream.closed = true;
            ofParts.remove(stream.peer, stream);
            effects.add(new Effect.CloseStream(finished.get(i)));
        }
        finished.clear();
    }

    void closeAll() {
        for (long id : streams.keySet()) effects.add(new Effect.CloseStream(id));
    }
}
