package dev.grapevine.transport.engine;

import dev.grapevine.core.Address;
import dev.grapevine.core.CloseReason;
import dev.grapevine.core.Effect;
import dev.grapevine.core.PeerIdentity;
import dev.grapevine.internal.Timers;
import dev.grapevine.membership.Member;
import dev.grapevine.protocol.MemberHashes;
import dev.grapevine.wire.Encodable;
import dev.grapevine.wire.Envelope;
import dev.grapevine.wire.MalformedPacketException;
import dev.grapevine.wire.MalformedPacketException.Reason;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Opens, accepts and closes TCP connections, and turns their bytes into packets. A connection, whoever opened it,
 * gets no memory until its peer is authenticated. Accepted ones are also limited in number and time until then.
 */
final class Streams {
    static final int MAX_ACCEPTED = 1024;

    private static final int MAX_UNAUTHENTICATED = 256;
    static final int MAX_UNAUTHENTICATED_PACKET = 64; // a hello, or a packet with only the sender's address
    private static final int TLS_HANDSHAKE_RECORD = 22; // RFC 8446, section 5.1
    static final long AUTHENTICATION_TIMEOUT_NANOS = 3_000_000_000L;

    private final TransportContext context;
    private final Timers<Long> deadlines = new Timers<>();
    private final Map<Long, Stream> streams = new LinkedHashMap<>();
    private final Set<Long> unauthenticated = new LinkedHashSet<>(); // oldest first
    private final List<Stream> finished = new ArrayList<>(); // to close after this input
    private final Set<Stream> untrimmed = new LinkedHashSet<>(); // they keep their buffers until the next tick
    private final Queue<PeerRefused> refusals = new ArrayDeque<>(); // to tell the host after this input
    private long lastId;
    private int accepted;

    Streams(TransportContext context) {
        this.context = context;
    }

    Stream open(Address to, int receiverTag, long connectTimeoutNanos, Stream.Handler handler) {
        return open(to, receiverTag, connectTimeoutNanos, context.envelope, handler);
    }

    Stream open(Address to, int receiverTag, long connectTimeoutNanos, Envelope envelope, Stream.Handler handler) {
        Stream stream = new Stream(++lastId, to, handler, new StreamSession(envelope, lastId, context.nowNanos));
        stream.receiverTag = receiverTag;
        streams.put(stream.id, stream);
        context.effects.add(new Effect.OpenStream(stream.id, context.socketAddress(to), connectTimeoutNanos));
        return stream;
    }

    /** Returns the open stream with this id; null if there is none. */
    @Nullable
    Stream get(long id) {
        Stream stream = streams.get(id);
        return stream == null || stream.isClosed ? null : stream;
    }

    int acceptedCount() {
        return accepted;
    }

    void onConnected(long id) {
        Stream stream = get(id);
        if (stream == null) return;
        if (!context.settings.dialsTls()) write(stream, stream.session.clientHello(stream.receiverTag));
        stream.handler.onConnected(stream);
    }

    void onSecured(long id, PeerIdentity identity, byte[] random) {
        Stream stream = get(id);
        if (stream == null) return;
        stream.peer = new TlsPeer("", identity);
        stream.random = random;
        stream.session =
                StreamSession.insideTls(context.tlsEnvelope, id, context.host.isMember() ? context.self.name() : "");
        stream.frames.setMaxBytes(MAX_UNAUTHENTICATED_PACKET + Member.MAX_NAME_BYTES);
        if (!stream.isAccepted() && admit(stream)) write(stream, stream.session.clientHello(stream.receiverTag));
    }

    /** Checks the peer of a TLS stream, with its name once that is known. Returns false if it was refused. */
    private boolean admit(Stream stream) {
        if (stream.peer == null) return true;
        stream.peer = new TlsPeer(stream.session.peerName(), stream.peer.identity());
        Refusal refusal = context.gate.check(stream.peer);
        return refusal == null || refuse(stream, refusal, false);
    }

    /** Reports a refusal on both sides, and closes the stream. Returns false. */
    private boolean refuse(Stream stream, Refusal reason, boolean byPeer) {
        if (!byPeer) write(stream, reason.frame());
        PeerRefused refused = new PeerRefused(stream.remote, !stream.isAccepted(), stream.peer, reason, byPeer);
        context.effects.add(new Effect.Publish(refused));
        // Whoever opens a connection may claim any name and address.
        if (!stream.isAccepted() && stream.peer != null) refusals.add(refused);
        if (!stream.isAccepted()) context.host.onMismatch(stream.remote);
        stream.isRefused = true;
        finish(stream.id);
        return false;
    }

    /** Returns the next refusal of a certificate on a connection that this node has opened; null if there is none. */
    @Nullable
    PeerRefused pollRefusal() {
        return refusals.poll();
    }

    /** Closes the streams of the TLS peers that are no longer admitted. */
    void evict(Predicate<TlsPeer> isRefused) {
        for (Stream stream : streams.values())
            if (!stream.isClosed && stream.peer != null && isRefused.test(stream.peer)) admit(stream);
    }

    /** Closes the TLS streams. Returns whether it has spared a handshake, whose end would pass for a failure of TCP. */
    boolean closeTls(boolean sparesHandshakes) {
        boolean hasSpared = false;
        for (Stream stream : streams.values()) {
            if (sparesHandshakes && !isAuthenticated(stream)) hasSpared = true;
            else if (stream.peer != null || !isAuthenticated(stream)) finish(stream.id);
        }
        return hasSpared;
    }

    void onAccepted(long id, Address from, Stream.Handler handler) {
        if (accepted >= MAX_ACCEPTED) {
            context.effects.add(new Effect.CloseStream(id));
            return;
        }
        accepted++;
        Stream stream = new Stream(id, from, handler, new StreamSession(context.envelope, id, context.nowNanos));
        streams.put(id, stream);
        unauthenticated.add(id);
        deadlines.set(id, context.nowNanos + AUTHENTICATION_TIMEOUT_NANOS);
        if (unauthenticated.size() > MAX_UNAUTHENTICATED)
            finish(unauthenticated.iterator().next());
    }

    void onDrained(long id) {
        Stream stream = get(id);
        if (stream != null) stream.handler.onDrained(stream);
    }

    void onBytes(long id, ByteBuffer bytes) {
        Stream stream = get(id);
        if (stream == null) return;
        stream.receivedBytes += bytes.remaining();
        if (!context.mayBuffer(bytes.remaining())) trimBuffers();
        context.addIncompleteBytes(-stream.frames.bufferedBytes());
        boolean isValid;
        try {
            isValid = receive(stream, bytes);
        } catch (RuntimeException e) {
            // The rest of the chunk is lost. Close now, since any further packet could carry an ack that covers it.
            stream.frames = new FrameDecoder(0);
            close(stream);
            throw e;
        }
        if (!isValid) stream.frames = new FrameDecoder(0);
        context.addIncompleteBytes(stream.frames.bufferedBytes());
        if (stream.frames.bufferedBytes() > 0) untrimmed.add(stream);
        if (!isValid) finish(id);
        else if (isAuthenticated(stream)) stream.handler.onBytes(stream);
    }

    private void trimBuffers() {
        for (Stream stream : untrimmed) {
            int before = stream.frames.bufferedBytes();
            stream.frames.trim();
            context.addIncompleteBytes(stream.frames.bufferedBytes() - before);
        }
        untrimmed.clear();
    }

    private boolean isAuthenticated(Stream stream) {
        return stream.session.isReady() && !unauthenticated.contains(stream.id);
    }

    /**
     * Makes room for a chunk by closing streams that hold more than its whole packet takes (longest queue drop). A
     * packet is authenticated only when it is complete, so whoever is on the path of a stream can fill its buffer.
     */
    private boolean makeRoom(Stream stream, ByteBuffer chunk) {
        while (!context.mayBuffer((long) stream.frames.bufferedBytes() + chunk.remaining())) {
            Stream largest =
                    Collections.max(streams.values(), Comparator.comparingInt(other -> other.frames.bufferedBytes()));
            if (largest == stream || largest.frames.bufferedBytes() <= stream.frames.declaredBytes(chunk)) return false;
            context.onBadPacket(Reason.TOO_LARGE, largest.remote);
            context.addIncompleteBytes(-largest.frames.bufferedBytes());
            largest.frames = new FrameDecoder(0);
            finish(largest.id);
        }
        return true;
    }

    /** Handles received bytes. Returns false if the stream must be closed. */
    private boolean receive(Stream stream, ByteBuffer bytes) {
        if (isAuthenticated(stream) && !makeRoom(stream, bytes)) {
            context.onBadPacket(Reason.TOO_LARGE, stream.remote);
            return false;
        }
        boolean isStart = stream.isAccepted() && stream.receivedBytes == bytes.remaining() && bytes.hasRemaining();
        if (isStart && bytes.get(bytes.position()) == TLS_HANDSHAKE_RECORD)
            return refuse(stream, Refusal.TLS_UNEXPECTED, false);
        try {
            for (ByteBuffer frame; (frame = stream.frames.next(bytes)) != null; )
                if (!onFrame(stream, frame)) return false;
            return true;
        } catch (MalformedPacketException e) {
            context.onBadPacket(e.reason(), stream.remote);
            if (!stream.isAccepted() && !stream.session.isReady() && isAboutKey(e.reason()))
                context.effects.add(new Effect.Publish(new KeyMismatch(stream.remote)));
            // Tell a misconfigured client what this node expects.
            if (stream.isAccepted() && !stream.session.isReady() && e.reason() != Reason.TOO_LARGE)
                write(stream, stream.session.serverHello());
            return false;
        }
    }

    /** The ids of two keys may be equal, so a hello can fail at its decryption too. */
    private static boolean isAboutKey(Reason reason) {
        return reason == Reason.UNKNOWN_KEY
                || reason == Reason.DECRYPTION_FAILED
                || reason == Reason.ENCRYPTION_MISMATCH;
    }

    private boolean onFrame(Stream stream, ByteBuffer frame) {
        Refusal refusal = stream.peer != null || !stream.isAccepted() ? Refusal.in(frame) : null;
        if (refusal != null) return refuse(stream, refusal, true);
        if (stream.session.isReady()) return onPacket(stream, frame);
        if (stream.peer == null
                && (stream.isAccepted() ? !context.accepts(Protection.SHARED_KEY) : context.settings.dialsTls()))
            return refuse(stream, Refusal.TLS_REQUIRED, false);
        return stream.isAccepted() ? onClientHello(stream, frame) : onServerHello(stream, frame);
    }

    private boolean onServerHello(Stream stream, ByteBuffer hello) {
        stream.session.onServerHello(hello);
        if (!stream.session.isReady()) return true;
        if (!admit(stream)) return false;
        stream.isRefused = stream.receiverTag != 0 && context.isOtherThanMemberAt(stream.remote, stream.peer);
        if (stream.isRefused) return false;
        stream.frames.setMaxBytes(FrameDecoder.MAX_PACKET_BYTES);
        stream.handler.onReady(stream);
        return true;
    }

    private boolean onClientHello(Stream stream, ByteBuffer hello) {
        if (stream.peer == null)
            stream.session = new StreamSession(context.envelopeFor(hello), stream.id, context.nowNanos);
        int receiverTag = stream.session.onClientHello(hello);
        if (!admit(stream)) return false;
        if (receiverTag != 0 && receiverTag != MemberHashes.nameTag(context.self))
            return false; // for a process that had this address
        write(stream, stream.session.serverHello());
        if (stream.session.protection() == Protection.SHARED_KEY) write(stream);
        return true;
    }

    private boolean onPacket(Stream stream, ByteBuffer packet) {
        ByteBuffer body = stream.session.decode(packet);
        if (unauthenticated.remove(stream.id)) {
            stream.frames.setMaxBytes(FrameDecoder.MAX_PACKET_BYTES);
            deadlines.cancel(stream.id);
        }
        return !body.hasRemaining() || stream.handler.onPacket(stream, body);
    }

    /** Writes one packet. */
    void write(Stream stream, Encodable... messages) {
        if (stream.isReady()) write(stream, stream.session.encodeFrame(context.effects, messages));
    }

    private void write(Stream stream, ByteBuffer frame) {
        stream.writtenBytes += frame.remaining();
        Address peer = stream.handler instanceof PooledConnection connection ? connection.peer() : null;
        context.countSent(peer == null ? stream.remote : peer, frame.remaining());
        context.effects.add(new Effect.WriteStream(stream.id, frame));
    }

    /** Calls the handler at this time at the latest. An earlier deadline stays, which is cheaper than moving it. */
    void setDeadline(Stream stream, long nanos) {
        if (!stream.isClosed && nanos < deadlines.deadlineNanos(stream.id))
            deadlines.set(stream.id, Math.max(context.nowNanos, nanos));
    }

    /** Extends the time to authenticate by a local pause, during which this node has not answered the hellos. */
    void onPause(long pauseNanos) {
        for (long id : unauthenticated) {
            long dueNanos = deadlines.deadlineNanos(id);
            if (dueNanos != Long.MAX_VALUE) deadlines.set(id, dueNanos + pauseNanos);
        }
    }

    long nextDeadlineNanos() {
        return deadlines.nextDeadlineNanos();
    }

    void tick() {
        trimBuffers();
        for (Long due; (due = deadlines.pollDue(context.nowNanos)) != null; ) {
            Stream stream = get(due);
            if (stream == null) continue;
            if (unauthenticated.contains(due)) finish(due);
            else stream.handler.onDeadline(stream);
        }
    }

    /** Closes a stream after this input, whose effects may include replies on it. */
    void finish(long id) {
        unauthenticated.remove(id);
        Stream stream = get(id);
        if (stream != null) finished.add(stream);
    }

    /** Closes the finished streams. Returns whether there were any. */
    boolean closeFinished() {
        if (finished.isEmpty()) return false;
        for (int i = 0; i < finished.size(); i++) close(finished.get(i)); // handlers may add more
        finished.clear();
        return true;
    }

    /** Closes a stream now. What has been written is still sent. */
    void close(Stream stream) {
        if (stream.isClosed) return;
        context.effects.add(new Effect.CloseStream(stream.id));
        end(stream, CloseReason.LOCAL);
    }

    void onClosed(long id, CloseReason reason) {
        Stream stream = streams.remove(id);
        if (stream == null) return;
        if (stream.isAccepted()) accepted--;
        untrimmed.remove(stream);
        context.addIncompleteBytes(-stream.frames.bufferedBytes());
        if (stream.isClosed) return;
        // The driver closes a stream by itself only if TLS has failed.
        if (reason == CloseReason.LOCAL && !stream.isAccepted()) context.host.onMismatch(stream.remote);
        end(stream, reason);
    }

    private void end(Stream stream, CloseReason reason) {
        stream.isClosed = true;
        deadlines.cancel(stream.id);
        unauthenticated.remove(stream.id);
        stream.handler.onClosed(stream, reason);
    }

    /** Closes all streams without telling their handlers. */
    void closeAll() {
        for (Stream stream : streams.values()) {
            if (!stream.isClosed) context.effects.add(new Effect.CloseStream(stream.id));
            stream.isClosed = true;
        }
    }
}
