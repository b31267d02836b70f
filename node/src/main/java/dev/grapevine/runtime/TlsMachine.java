package dev.grapevine.runtime;

import dev.grapevine.core.Effect;
import dev.grapevine.core.Effects;
import dev.grapevine.core.Event;
import dev.grapevine.core.Input;
import dev.grapevine.core.Machine;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult;
import javax.net.ssl.SSLException;

/**
 * Wraps a machine's TCP streams in mutual TLS, transparently to the machine. Redis and Cassandra clusters require
 * client certificates between their nodes.
 */
public final class TlsMachine implements Machine {
    private static final ByteBuffer EMPTY = ByteBuffer.allocate(0);

    private final Machine inner;
    private final SSLContext context;
    private final Effects innerEffects = new Effects(); // effects of the inner machine
    private final Map<Long, Stream> streams = new HashMap<>(); // never iterated

    public TlsMachine(Machine inner, SSLContext context) {
        this.inner = inner;
        this.context = context;
    }

    /** A TLS handshake or record was rejected, by either side. */
    public record Rejected(String reason) implements Event {}

    /** The TLS state of one stream. */
    private static final class Stream {
        final SSLEngine engine;
        ByteBuffer received; // an incomplete TLS record, in write mode
        boolean isAnnounced; // the inner machine was told that the stream is connected

        Stream(SSLEngine engine) {
            this.engine = engine;
            this.received = ByteBuffer.allocate(engine.getSession().getPacketBufferSize());
        }
    }

    @Override
    public void handle(Input input, long nowNanos, Effects effects) {
        switch (input) {
            case Input.StreamConnected(long id) -> begin(id, true, nowNanos, effects);
            case Input.StreamAccepted(long id, var from) -> {
                deliver(input, nowNanos, effects);
                begin(id, false, nowNanos, effects);
            }
            case Input.StreamBytes(long id, ByteBuffer bytes) -> {
                Stream stream = streams.get(id);
                if (stream != null) receive(id, stream, bytes, nowNanos, effects);
            }
            case Input.StreamClosed(long id, var reason) -> {
                streams.remove(id);
                deliver(input, nowNanos, effects);
            }
            default -> deliver(input, nowNanos, effects);
        }
    }

    @Override
    public long nextDeadlineNanos() {
        return inner.nextDeadlineNanos();
    }

    private void begin(long id, boolean isClient, long nowNanos, Effects effects) {
        SSLEngine engine = context.createSSLEngine();
        engine.setUseClientMode(isClient);
        if (!isClient) engine.setNeedClientAuth(true);
        Stream stream = new Stream(engine);
        stream.isAnnounced = !isClient;
        streams.put(id, stream);
        receive(id, stream, EMPTY, nowNanos, effects);
    }

    /** Passes an input to the inner machine and encrypts what it writes. */
    private void deliver(Input input, long nowNanos, Effects effects) {
        inner.handle(input, nowNanos, innerEffects);
        for (Effect effect : innerEffects.list()) {
            if (!(effect instanceof Effect.WriteStream(long id, ByteBuffer bytes))) {
                effects.add(effect);
                continue;
            }
            Stream stream = streams.get(id);
            if (stream == null) continue;
            try {
                while (bytes.hasRemaining()) wrap(id, stream, bytes, effects);
            } catch (SSLException e) {
                end(id, effects);
            }
        }
        innerEffects.clear();
    }

    private void receive(long id, Stream stream, ByteBuffer bytes, long nowNanos, Effects effects) {
        try {
            do {
                int count = Math.min(bytes.remaining(), stream.received.remaining());
                stream.received.put(bytes.slice(bytes.position(), count));
                bytes.position(bytes.position() + count);
                proceed(id, stream, nowNanos, effects);
            } while (bytes.hasRemaining() && streams.get(id) == stream);
        } catch (SSLException e) {
            effects.add(new Effect.Publish(new Rejected(String.valueOf(e.getMessage()))));
            end(id, effects);
        }
    }

    /** Drives the handshake and decrypts records until more input is needed. */
    private void proceed(long id, Stream stream, long nowNanos, Effects effects) throws SSLException {
        SSLEngine engine = stream.engine;
        if (engine.getHandshakeStatus() == SSLEngineResult.HandshakeStatus.NOT_HANDSHAKING && !stream.isAnnounced)
            engine.beginHandshake();
        while (streams.get(id) == stream) {
            switch (engine.getHandshakeStatus()) {
                case NEED_TASK -> {
                    for (Runnable task; (task = engine.getDelegatedTask()) != null; ) task.run();
                }
                case NEED_WRAP -> wrap(id, stream, EMPTY, effects);
                default -> {
                    if (!unwrap(id, stream, nowNanos, effects)) return;
                }
            }
            if (!stream.isAnnounced && engine.getHandshakeStatus() == SSLEngineResult.HandshakeStatus.NOT_HANDSHAKING) {
                stream.isAnnounced = true;
                deliver(new Input.StreamConnected(id), nowNanos, effects);
            }
        }
    }

    private void wrap(long id, Stream stream, ByteBuffer plain, Effects effects) throws SSLException {
        ByteBuffer packet = ByteBuffer.allocate(stream.engine.getSession().getPacketBufferSize());
        SSLEngineResult result = stream.engine.wrap(plain, packet);
        if (result.getStatus() != SSLEngineResult.Status.OK) throw new SSLException("closed");
        if (packet.position() > 0) effects.add(new Effect.WriteStream(id, packet.flip()));
    }

    /** Decrypts one record. Returns false if it is incomplete. */
    private boolean unwrap(long id, Stream stream, long nowNanos, Effects effects) throws SSLException {
        ByteBuffer plain = ByteBuffer.allocate(stream.engine.getSession().getApplicationBufferSize());
        SSLEngineResult result;
        try {
            result = stream.engine.unwrap(stream.received.flip(), plain);
        } finally {
            stream.received.compact();
        }
        switch (result.getStatus()) {
            case OK -> {
                if (plain.position() > 0) deliver(new Input.StreamBytes(id, plain.flip()), nowNanos, effects);
                return result.bytesConsumed() > 0;
            }
            case BUFFER_UNDERFLOW -> {
                int needed = stream.engine.getSession().getPacketBufferSize();
                if (stream.received.capacity() < needed)
                    stream.received = ByteBuffer.allocate(needed).put(stream.received.flip());
                return false;
            }
            default -> throw new SSLException("closed");
        }
    }

    private void end(long id, Effects effects) {
        if (streams.remove(id) != null) effects.add(new Effect.CloseStream(id));
    }
}
