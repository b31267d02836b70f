package dev.grapevine.runtime;

import dev.grapevine.core.PeerIdentity;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.security.cert.Certificate;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/** One side of a TLS handshake, without I/O. It takes milliseconds of CPU time, so it must not run on an event loop. */
final class TlsHandshake {
    private static final ByteBuffer EMPTY = ByteBuffer.allocate(0);

    final SSLEngine engine;
    private @Nullable SSLException failure;
    private @Nullable PeerIdentity peer;
    private boolean hasBegun;

    TlsHandshake(SSLEngine engine, boolean isClient) {
        this.engine = engine;
        engine.setUseClientMode(isClient);
        if (!isClient) engine.setNeedClientAuth(true);
    }

    boolean isComplete() {
        return hasBegun
                && failure == null
                && engine.getHandshakeStatus() == SSLEngineResult.HandshakeStatus.NOT_HANDSHAKING;
    }

    @Nullable
    SSLException failure() {
        return failure;
    }

    /** Consumes the peer's complete handshake records, and returns what to send: after a failure, the alert. */
    ByteBuffer step(ByteBuffer received) {
        ByteArrayOutputStream reply = new ByteArrayOutputStream();
        try {
            if (!hasBegun) engine.beginHandshake();
            hasBegun = true;
            proceed(received, reply);
            if (engine.isInboundDone()) throw new SSLException("closed during the handshake");
        } catch (SSLException | RuntimeException e) {
            failure = e instanceof SSLException tls ? tls : new SSLException(e);
            writeAlert(failure, reply);
        }
        return ByteBuffer.wrap(reply.toByteArray());
    }

    /** Finds out who the peer of a complete handshake is, which may verify signatures. The handshake fails if that does. */
    void identifyPeer(StreamTls settings) {
        try {
            Certificate[] chain = engine.getSession().getPeerCertificates();
            if (engine.getUseClientMode()) TlsCredentials.checkClientUsage(chain[0]);
            peer = settings.identify(chain);
        } catch (SSLException | RuntimeException e) {
            failure = e instanceof SSLException tls ? tls : new SSLException(e);
        }
    }

    /** Returns null without {@link #identifyPeer}. */
    @Nullable
    PeerIdentity peer() {
        return peer;
    }

    private void writeAlert(SSLException cause, ByteArrayOutputStream reply) {
        try {
            engine.closeOutbound();
            proceed(EMPTY, reply);
        } catch (SSLException | RuntimeException e) {
            cause.addSuppressed(new SSLException("cannot send the alert: " + e));
        }
    }

    private void proceed(ByteBuffer received, ByteArrayOutputStream reply) throws SSLException {
        ByteBuffer buffer = ByteBuffer.allocate(TlsStream.MAX_RECORD_BYTES);
        while (true) {
            switch (engine.getHandshakeStatus()) {
                case NEED_TASK -> engine.getDelegatedTask().run();
                case NEED_WRAP -> {
                    if (engine.wrap(EMPTY, buffer.clear()).bytesProduced() == 0) return;
                    reply.write(buffer.array(), 0, buffer.position());
                }
                case NEED_UNWRAP, NEED_UNWRAP_AGAIN -> {
                    if (engine.unwrap(received, buffer.clear()).bytesConsumed() == 0) return;
                }
                case FINISHED, NOT_HANDSHAKING -> {
                    return;
                }
            }
        }
    }
}
