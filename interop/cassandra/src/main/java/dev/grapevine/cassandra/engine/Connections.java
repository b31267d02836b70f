package dev.grapevine.cassandra.engine;

import dev.grapevine.cassandra.ConnectFailure;
import dev.grapevine.cassandra.wire.Accept;
import dev.grapevine.cassandra.wire.ConnectionType;
import dev.grapevine.cassandra.wire.FrameReader;
import dev.grapevine.cassandra.wire.Initiate;
import dev.grapevine.cassandra.wire.Message;
import dev.grapevine.core.Address;
import dev.grapevine.core.CloseReason;
import dev.grapevine.core.Effect;
import dev.grapevine.core.Effects;
import dev.grapevine.core.Input;
import dev.grapevine.internal.Timers;
import dev.grapevine.wire.MalformedPacketException;
import dev.grapevine.wire.MalformedPacketException.Reason;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The internode connections of one node. Each is unidirectional: the side that opened it sends, and responses arrive on
 * a separate connection. A node must therefore listen on the address that it gives in its handshake.
 */
final class Connections {
    private static final long CONNECT_NANOS = 2_000_000_000L;
    private static final long HANDSHAKE_NANOS = 10_000_000_000L;
    private static final int LARGE_BYTES = 65_515;
    private static final int MAX_MESSAGE_BYTES = 64 << 20;
    private static final long MAX_BUFFERED_BYTES = 2L * MAX_MESSAGE_BYTES; // across all connections
    private static final byte TLS_HANDSHAKE = 0x16;
    private static final int MAX_REJECTED_PER_READ = 1_000; // per read; 500 bytes of LZ4 can hold 13,000 messages
    private static final int MAX_QUEUED_MESSAGES = 16; // per connection that is still being established

    /** Callbacks to the machine that owns the connections. */
    interface Listener {
        /** Returns whether {@code from} may connect. */
        boolean accepts(Address from);

        void onMessage(Address from, Message message);

        /** Called when a connection to {@code to} fails; its queued messages are dropped. */
        void onFailure(Address to, ConnectFailure failure);
    }

    private record Target(Address to, ConnectionType kind) {}

    private static final class Outbound {
        final Target target;
        final long stream;
        final ByteBuffer acceptBuffer = ByteBuffer.allocate(Accept.BYTES);
        final List<ByteBuffer> queued = new ArrayList<>();
        boolean open;

        Outbound(Target target, long stream) {
            this.target = target;
            this.stream = stream;
        }
    }

    private static final class Inbound {
        ByteBuffer initiateBuffer = ByteBuffer.allocate(Initiate.MAX_BYTES);

        @Nullable
        Address from;

        @Nullable
        FrameReader reader;
    }

    private final Address self;
    private final Listener listener;
    private final Map<Target, Outbound> outbound = new LinkedHashMap<>();
    private final Map<Long, Outbound> byStream = new LinkedHashMap<>();
    private final Map<Long, Inbound> inbound = new LinkedHashMap<>();
    private final Timers<Long> handshakes = new Timers<>(); // by stream
    private Effects effects = new Effects();
    private long nowNanos;
    private long streams;
    private long rejected;
    private boolean offeredTls;
    private long bufferedBytes; // in incomplete messages

    Connections(Address self, Listener listener) {
        this.self = self;
        this.listener = listener;
    }

    /** Returns the number of rejected connections, frames and messages. */
    long rejected() {
        return rejected;
    }

    /** Returns whether a peer has attempted a TLS handshake since the last call. */
    boolean pollTls() {
        boolean offered = offeredTls;
        offeredTls = false;
        return offered;
    }

    /** Returns whether a connection to {@code to} is being established. A timeout ends in {@link Listener#onFailure}. */
    boolean isOpening(Address to) {
        return outbound.values().stream().anyMatch(connection -> !connection.open && connection.target.to.equals(to));
    }

    /** Closes the connections to {@code to}, so that the next message opens a new one. */
    void disconnect(Address to) {
        for (Outbound connection : List.copyOf(outbound.values()))
            if (connection.target.to.equals(to)) close(connection.stream);
    }

    /** Counts a message that the machine rejected. */
    void countRejected() {
        rejected++;
    }

    long nextDeadlineNanos() {
        return handshakes.nextDeadlineNanos();
    }

    /** Starts handling an input, and expires overdue handshakes. */
    void begin(long nowNanos, Effects effects) {
        this.nowNanos = nowNanos;
        this.effects = effects;
        for (Long expired; (expired = handshakes.pollDue(nowNanos)) != null; ) {
            Outbound out = byStream.get(expired);
            close(expired);
            if (out != null) listener.onFailure(out.target.to, ConnectFailure.HANDSHAKE_TIMED_OUT);
        }
    }

    /** Sends a message on the connection for {@code kind}, or on the large-message connection if it is large. */
    void send(Address to, ConnectionType kind, Message message) {
        ByteBuffer bytes = message.encode();
        Target target = new Target(to, bytes.remaining() > LARGE_BYTES ? ConnectionType.LARGE : kind);
        Outbound connection = outbound.get(target);
        if (connection == null) {
            connection = new Outbound(target, ++streams);
            outbound.put(target, connection);
            byStream.put(connection.stream, connection);
            effects.add(new Effect.OpenStream(connection.stream, to, CONNECT_NANOS));
            handshakes.set(
                    connection.stream, nowNanos + CONNECT_NANOS + HANDSHAKE_NANOS); // allow for a TLS handshake first
        }
        if (connection.open) effects.add(new Effect.WriteStream(connection.stream, bytes));
        else if (connection.queued.size() < MAX_QUEUED_MESSAGES) connection.queued.add(bytes);
    }

    void handle(Input input) {
        switch (input) {
            case Input.StreamConnected(long stream) -> {
                Outbound connection = byStream.get(stream);
                if (connection == null) return;
                handshakes.set(stream, nowNanos + HANDSHAKE_NANOS);
                write(stream, Initiate.of(self, connection.target.kind).encode());
            }
            case Input.StreamAccepted(long stream, Address source) -> {
                inbound.put(stream, new Inbound());
                handshakes.set(stream, nowNanos + HANDSHAKE_NANOS);
            }
            case Input.StreamBytes(long stream, ByteBuffer bytes) -> {
                Outbound out = byStream.get(stream);
                Inbound in = inbound.get(stream);
                if (out != null && !out.open) onAccept(out, bytes);
                else if (in != null) read(stream, in, bytes);
            }
            case Input.StreamEnded(long stream) -> {
                Outbound out = byStream.get(stream);
                close(stream);
                if (out != null && !out.open) listener.onFailure(out.target.to, ConnectFailure.HANDSHAKE_FAILED);
            }
            case Input.StreamClosed(long stream, CloseReason reason) -> {
                Outbound out = remove(stream);
                if (out != null && !out.open) listener.onFailure(out.target.to, failureOf(reason));
            }
            default -> {
                // not a stream input
            }
        }
    }

    private void onAccept(Outbound connection, ByteBuffer bytes) {
        while (connection.acceptBuffer.hasRemaining() && bytes.hasRemaining()) connection.acceptBuffer.put(bytes.get());
        if (connection.acceptBuffer.hasRemaining()) return;
        handshakes.cancel(connection.stream);
        ConnectFailure failure;
        try {
            failure = Accept.decode(connection.acceptBuffer.flip()).isUsable()
                    ? null
                    : ConnectFailure.UNSUPPORTED_VERSION;
        } catch (MalformedPacketException e) {
            rejected++;
            failure = ConnectFailure.HANDSHAKE_FAILED;
        }
        if (failure != null) {
            close(connection.stream);
            listener.onFailure(connection.target.to, failure);
            return;
        }
        connection.open = true;
        for (ByteBuffer message : connection.queued) write(connection.stream, message);
        connection.queued.clear();
    }

    private void read(long stream, Inbound connection, ByteBuffer bytes) {
        try {
            if (connection.reader == null && !readInitiate(stream, connection, bytes)) return;
            Address from = connection.from;
            FrameReader reader = connection.reader;
            if (from == null || reader == null) return;
            long corrupt = reader.corruptFrames();
            bufferedBytes -= reader.bufferedBytes();
            try {
                long before = rejected;
                reader.read(bytes, message -> {
                    listener.onMessage(from, message);
                    if (rejected - before > MAX_REJECTED_PER_READ)
                        throw new MalformedPacketException(Reason.TOO_LARGE, 0);
                });
            } finally {
                bufferedBytes += reader.bufferedBytes();
            }
            rejected += reader.corruptFrames() - corrupt;
            if (bufferedBytes > MAX_BUFFERED_BYTES) throw new MalformedPacketException(Reason.TOO_LARGE, 0);
        } catch (MalformedPacketException e) {
            offeredTls |= connection.reader == null && connection.initiateBuffer.get(0) == TLS_HANDSHAKE;
            rejected++;
            close(stream);
        }
    }

    /** Reads the handshake. Returns false if it is incomplete or the connection was closed. */
    private boolean readInitiate(long stream, Inbound connection, ByteBuffer bytes) {
        Initiate initiate = null;
        while (initiate == null && bytes.hasRemaining()) {
            connection.initiateBuffer.put(bytes.get());
            initiate = Initiate.decode(connection.initiateBuffer.duplicate().flip());
        }
        if (initiate == null) return false;
        handshakes.cancel(stream);
        if (initiate.kind() == ConnectionType.STREAMING || !listener.accepts(initiate.from())) {
            rejected++;
            close(stream);
            return false;
        }
        Accept accept = Accept.to(initiate.max());
        write(stream, accept.encode());
        if (initiate.max() < Initiate.MIN_VERSION || initiate.min() > Initiate.MAX_VERSION) {
            close(stream);
            return false;
        }
        connection.from = initiate.from();
        connection.reader = new FrameReader(initiate.framing(), MAX_MESSAGE_BYTES);
        return true;
    }

    private void write(long stream, ByteBuffer bytes) {
        effects.add(new Effect.WriteStream(stream, bytes));
    }

    private void close(long stream) {
        remove(stream);
        effects.add(new Effect.CloseStream(stream));
    }

    private @Nullable Outbound remove(long stream) {
        handshakes.cancel(stream);
        Inbound in = inbound.remove(stream);
        if (in != null && in.reader != null) bufferedBytes -= in.reader.bufferedBytes();
        Outbound connection = byStream.remove(stream);
        if (connection != null) outbound.remove(connection.target);
        return connection;
    }

    private static ConnectFailure failureOf(CloseReason reason) {
        return switch (reason) {
            case REFUSED -> ConnectFailure.REFUSED;
            case UNREACHABLE, TIMED_OUT, OVERLOADED -> ConnectFailure.UNREACHABLE;
            case LOCAL, REMOTE, RESET -> ConnectFailure.HANDSHAKE_FAILED;
        };
    }
}
