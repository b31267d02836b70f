package dev.grapevine.transport.engine;

import dev.grapevine.core.Address;
import dev.grapevine.core.CloseReason;
import dev.grapevine.wire.Hash;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** One TCP connection. {@link Streams} manages it, and its {@link Handler} decides what it carries. */
final class Stream {
    /** Receives the events of one connection. */
    interface Handler {
        /** The peer's host has accepted the connection. */
        default void onConnected(Stream stream) {}

        /** The peer's process has answered the hello. The handler must write the first packet or close the stream. */
        default void onReady(Stream stream) {}

        /** Handles a packet body. Returns false if it is malformed. */
        boolean onPacket(Stream stream, ByteBuffer body);

        /** Bytes have arrived from an authenticated peer, and their complete packets are handled. */
        default void onBytes(Stream stream) {}

        /** The driver has passed all written bytes to the network. */
        default void onDrained(Stream stream) {}

        /** The time given to {@link Streams#setDeadline} has come. */
        void onDeadline(Stream stream);

        /** The connection has ended or is being closed. Called once. */
        void onClosed(Stream stream, CloseReason reason);
    }

    final long id;

    /** The remote end; for an accepted stream the port is ephemeral, and the host may be a proxy. */
    final Address remote;

    final Handler handler;
    StreamSession session;
    FrameDecoder frames = new FrameDecoder(Streams.MAX_UNAUTHENTICATED_PACKET);
    long writtenBytes;
    long receivedBytes;
    boolean isClosed;
    boolean isRefused;
    int keyExchanges;

    /** Whom the client asks for; 0 for any. */
    int receiverTag;

    /** Null without TLS. Its name is known once the session is ready. */
    @Nullable
    TlsPeer peer;

    /** The driver's random bytes for this TLS connection. */
    byte[] random = {};

    Stream(long id, Address remote, Handler handler, StreamSession session) {
        this.id = id;
        this.remote = remote;
        this.handler = handler;
        this.session = session;
    }

    boolean isAccepted() {
        return id < 0;
    }

    boolean isReady() {
        return session.isReady() && !isClosed && !isRefused;
    }

    /** Derives 32 secret bytes that cannot be computed from the stream's later state. */
    byte[] drawKey() {
        byte[] key = Hash.hmac(random, 0);
        random = Hash.hmac(random, 1);
        return key;
    }
}
