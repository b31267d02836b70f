package dev.grapevine.cassandra;

import dev.grapevine.cassandra.wire.Accept;
import dev.grapevine.cassandra.wire.FrameReader;
import dev.grapevine.cassandra.wire.Initiate;
import dev.grapevine.cassandra.wire.LinkKind;
import dev.grapevine.cassandra.wire.Message;
import dev.grapevine.core.Address;
import dev.grapevine.core.CloseReason;
import dev.grapevine.core.Effect;
import dev.grapevine.core.Effects;
import dev.grapevine.core.Input;
import dev.grapevine.core.Timers;
import dev.grapevine.wire.MalformedPacketException;
import dev.grapevine.wire.MalformedPacketException.Reason;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The links of one node. Each goes one way: the side that opened it sends, and answers come on a link of their own. So
 * a node that wants answers must listen, at the address that it names in its handshake.
 */
final class Links {
    private static final long CONNECT_NANOS = 2_000_000_000L;
    private static final long HANDSHAKE_NANOS = 10_000_000_000L;
    private static final int LARGE_BYTES = 65_515;
    private static final int MAX_MESSAGE_BYTES = 64 << 20;
    private static final long MAX_WAITING_BYTES = 2L * MAX_MESSAGE_BYTES; // on all links together
    private static final byte TLS_HANDSHAKE = 0x16;
    private static final int MOST_REFUSED = 1_000; // at once; 500 bytes of LZ4 can hold 13,000 messages
    private static final int MOST_WAITING = 16; // messages for a node that is not connected yet

    /** The machine that these links belong to. */
    interface Owner {
        /** Whether {@code from} may open a link to us. */
        boolean accepts(Address from);

        void onMessage(Address from, Message message);

        /** No link could be opened to {@code to}; its messages are lost. */
        void onFailure(Address to, Trouble trouble);
    }

    private record Target(Address to, LinkKind kind) {}

    private static final class Outbound {
        final Target target;
        final long stream;
        final ByteBuffer answer = ByteBuffer.allocate(Accept.BYTES);
        final List<ByteBuffer> waiting = new ArrayList<>();
        boolean open;

        Outbound(Target target, long stream) {
            this.target = target;
            this.stream = stream;
        }
    }

    private static final class Inbound {
        ByteBuffer begin = ByteBuffer.allocate(Initiate.MAX_BYTES);

        @Nullable
        Address from;

        @Nullable
        FrameReader reader;
    }

    private final Address self;
    private final Owner owner;
    private final Map<Target, Outbound> outbound = new LinkedHashMap<>();
    private final Map<Long, Outbound> byStream = new LinkedHashMap<>();
    private final Map<Long, Inbound> inbound = new LinkedHashMap<>();
    private final Timers<Long> handshakes = new Timers<>(); // by stream
    private Effects effects = new Effects();
    private long nowNanos;
    private long streams;
    private long refused;
    private boolean offeredTls;
    private long waitingBytes; // of messages that have not arrived whole

    Links(Address self, Owner owner) {
        this.self = self;
        this.owner = owner;
    }

    /** Bad bytes, messages and strangers so far. */
    long refused() {
        return refused;
    }

    /** Whether somebody has begun a link with TLS since the last call. */
    boolean pollTls() {
        boolean offered = offeredTls;
        offeredTls = false;
        return offered;
    }

    /** Whether a link to {@code to} is being opened. This ends in time, if need be with {@link Owner#onFailure}. */
    boolean isOpening(Address to) {
        return outbound.values().stream().anyMatch(each -> !each.open && each.target.to.equals(to));
    }

    /** Counts a message that its receiver could not use. */
    void refuse() {
        refused++;
    }

    long nextDeadlineNanos() {
        return handshakes.nextDeadlineNanos();
    }

    /** Begins a turn of the machine. All that follows goes to {@code effects}. */
    void begin(long nowNanos, Effects effects) {
        this.nowNanos = nowNanos;
        this.effects = effects;
        for (Long late; (late = handshakes.pollDue(nowNanos)) != null; ) {
            Outbound out = byStream.get(late);
            close(late);
            if (out != null) owner.onFailure(out.target.to, Trouble.HUNG_UP);
        }
    }

    /** Sends a message on a link for {@code kind}, or for large ones if it is large. */
    void send(Address to, LinkKind kind, Message message) {
        ByteBuffer bytes = message.encode();
        Target target = new Target(to, bytes.remaining() > LARGE_BYTES ? LinkKind.LARGE : kind);
        Outbound link = outbound.get(target);
        if (link == null) {
            link = new Outbound(target, ++streams);
            outbound.put(target, link);
            byStream.put(link.stream, link);
            effects.add(new Effect.OpenStream(link.stream, to, CONNECT_NANOS));
            handshakes.set(link.stream, nowNanos + CONNECT_NANOS + HANDSHAKE_NANOS); // TLS comes before our handshake
        }
        if (link.open) effects.add(new Effect.WriteStream(link.stream, bytes));
        else if (link.waiting.size() < MOST_WAITING) link.waiting.add(bytes);
    }

    void handle(Input input) {
        switch (input) {
            case Input.StreamConnected(long stream) -> {
                Outbound link = byStream.get(stream);
                if (link == null) return;
                handshakes.set(stream, nowNanos + HANDSHAKE_NANOS);
                write(stream, Initiate.of(self, link.target.kind).encode());
            }
            case Input.StreamAccepted(long stream, Address source) -> {
                inbound.put(stream, new Inbound());
                handshakes.set(stream, nowNanos + HANDSHAKE_NANOS);
            }
            case Input.StreamBytes(long stream, ByteBuffer bytes) -> {
                Outbound out = byStream.get(stream);
                Inbound in = inbound.get(stream);
                if (out != null && !out.open) onAnswer(out, bytes);
                else if (in != null) read(stream, in, bytes);
            }
            case Input.StreamEnded(long stream) -> {
                Outbound out = byStream.get(stream);
                close(stream);
                if (out != null && !out.open) owner.onFailure(out.target.to, Trouble.HUNG_UP);
            }
            case Input.StreamClosed(long stream, CloseReason reason) -> {
                Outbound out = forget(stream);
                if (out != null && !out.open) owner.onFailure(out.target.to, Trouble.of(reason));
            }
            default -> {
                // no business of links
            }
        }
    }

    private void onAnswer(Outbound link, ByteBuffer bytes) {
        while (link.answer.hasRemaining() && bytes.hasRemaining()) link.answer.put(bytes.get());
        if (link.answer.hasRemaining()) return;
        handshakes.cancel(link.stream);
        Trouble trouble;
        try {
            trouble = Accept.decode(link.answer.flip()).isUsable() ? null : Trouble.OTHER_VERSION;
        } catch (MalformedPacketException noCassandra) {
            refused++;
            trouble = Trouble.HUNG_UP;
        }
        if (trouble != null) {
            close(link.stream);
            owner.onFailure(link.target.to, trouble);
            return;
        }
        link.open = true;
        for (ByteBuffer message : link.waiting) write(link.stream, message);
        link.waiting.clear();
    }

    private void read(long stream, Inbound link, ByteBuffer bytes) {
        try {
            if (link.reader == null && !open(stream, link, bytes)) return;
            Address from = link.from;
            FrameReader reader = link.reader;
            if (from == null || reader == null) return;
            long damaged = reader.damaged();
            waitingBytes -= reader.waitingBytes();
            try {
                long before = refused;
                reader.read(bytes, message -> {
                    owner.onMessage(from, message);
                    if (refused - before > MOST_REFUSED) throw new MalformedPacketException(Reason.TOO_LARGE, 0);
                });
            } finally {
                waitingBytes += reader.waitingBytes();
            }
            refused += reader.damaged() - damaged;
            if (waitingBytes > MAX_WAITING_BYTES) throw new MalformedPacketException(Reason.TOO_LARGE, 0);
        } catch (MalformedPacketException malformed) {
            offeredTls |= link.reader == null && link.begin.get(0) == TLS_HANDSHAKE;
            refused++;
            close(stream);
        }
    }

    /** Reads the handshake. Returns false if it is not over, or if the link is closed. */
    private boolean open(long stream, Inbound link, ByteBuffer bytes) {
        Initiate initiate = null;
        while (initiate == null && bytes.hasRemaining()) {
            link.begin.put(bytes.get());
            initiate = Initiate.decode(link.begin.duplicate().flip());
        }
        if (initiate == null) return false;
        handshakes.cancel(stream);
        if (initiate.kind() == LinkKind.STREAMING || !owner.accepts(initiate.from())) {
            refused++;
            close(stream);
            return false;
        }
        Accept accept = Accept.to(initiate.max());
        write(stream, accept.encode());
        if (initiate.max() < Initiate.MIN_VERSION || initiate.min() > Initiate.MAX_VERSION) {
            close(stream);
            return false;
        }
        link.from = initiate.from();
        link.reader = new FrameReader(initiate.framing(), MAX_MESSAGE_BYTES);
        return true;
    }

    private void write(long stream, ByteBuffer bytes) {
        effects.add(new Effect.WriteStream(stream, bytes));
    }

    private void close(long stream) {
        forget(stream);
        effects.add(new Effect.CloseStream(stream));
    }

    private @Nullable Outbound forget(long stream) {
        handshakes.cancel(stream);
        Inbound in = inbound.remove(stream);
        if (in != null && in.reader != null) waitingBytes -= in.reader.waitingBytes();
        Outbound link = byStream.remove(stream);
        if (link != null) outbound.remove(link.target);
        return link;
    }
}
