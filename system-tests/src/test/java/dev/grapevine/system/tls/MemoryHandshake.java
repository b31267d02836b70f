package dev.grapevine.system.tls;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.PeerIdentity;
import dev.grapevine.runtime.TlsCredentials;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLException;

/** TLS handshakes in memory. */
final class MemoryHandshake {
    private static final int BUFFER_BYTES = 1 << 16;
    private static final int MAX_FLIGHTS = 3;

    private MemoryHandshake() {}

    /** Returns what a member learns of a peer that it dials; empty if either refuses the other. */
    static Optional<PeerIdentity> dial(TlsCredentials member, SSLEngine peer) {
        SSLEngine own = member.newEngine();
        return shake(own, peer) ? identify(member, own) : Optional.empty();
    }

    /** Likewise for a peer that dials the member. */
    static Optional<PeerIdentity> accept(TlsCredentials member, SSLEngine peer) {
        SSLEngine own = member.newEngine();
        return shake(peer, own) ? identify(member, own) : Optional.empty();
    }

    private static Optional<PeerIdentity> identify(TlsCredentials member, SSLEngine own) {
        try {
            return Optional.of(member.identify(own.getSession().getPeerCertificates()))
                    .filter(peer -> peer.notAfterMillis() > System.currentTimeMillis()); // as the transport does
        } catch (SSLException e) {
            throw new AssertionError(e);
        }
    }

    private static boolean shake(SSLEngine client, SSLEngine server) {
        client.setUseClientMode(true);
        server.setUseClientMode(false);
        server.setNeedClientAuth(true);
        try {
            client.beginHandshake();
            server.beginHandshake();
            ByteBuffer toClient = ByteBuffer.allocate(0);
            for (int i = 0; i < MAX_FLIGHTS; i++) toClient = step(server, step(client, toClient));
            assertThat(List.of(client.getHandshakeStatus(), server.getHandshakeStatus()))
                    .containsOnly(HandshakeStatus.NOT_HANDSHAKING);
            return !client.isOutboundDone() && !server.isOutboundDone();
        } catch (SSLException e) {
            return false;
        }
    }

    private static ByteBuffer step(SSLEngine engine, ByteBuffer received) throws SSLException {
        ByteBuffer reply = ByteBuffer.allocate(BUFFER_BYTES);
        ByteBuffer ignored = ByteBuffer.allocate(BUFFER_BYTES);
        while (true) {
            HandshakeStatus status = engine.getHandshakeStatus();
            if (status == HandshakeStatus.NEED_TASK) engine.getDelegatedTask().run();
            else if (status == HandshakeStatus.NEED_WRAP) engine.wrap(ByteBuffer.allocate(0), reply);
            else if (engine.unwrap(received, ignored).bytesConsumed() == 0) return reply.flip();
        }
    }
}
