package dev.grapevine.core;

import java.nio.ByteBuffer;

/**
 * An action that a {@link Machine} requests from its driver. The driver performs all effects in order after {@link
 * Machine#handle} has returned.
 */
public sealed interface Effect {
    /**
     * Send {@code packet} as one datagram. The bytes lie between position and limit and are valid until {@link
     * Effects#clear()}.
     */
    record SendDatagram(Address to, ByteBuffer packet) implements Effect {}

    /**
     * Open a stream. {@link Input.StreamConnected} or {@link Input.StreamClosed} follows.
     *
     * @param stream a positive number that the machine has not used before
     * @param timeoutNanos how long connecting may take, nanoseconds, {@code > 0}
     */
    record OpenStream(long stream, Address to, long timeoutNanos) implements Effect {}

    /**
     * Write {@code bytes} to an open stream; they are valid until {@link Effects#clear()}. The driver buffers what it
     * cannot send yet.
     */
    record WriteStream(long stream, ByteBuffer bytes) implements Effect {}

    /** End our side of a stream after all written bytes have been sent. The peer may still write. */
    record EndStream(long stream) implements Effect {}

    /** Close a stream after all written bytes have been sent. {@link Input.StreamClosed} with {@code LOCAL} follows. */
    record CloseStream(long stream) implements Effect {}

    /** Publish an event to the application. */
    record Publish(Event event) implements Effect {}

    /** Answer an {@link Input.CommandReceived}. The command documents the type of {@code result}. */
    record Complete(long id, Object result) implements Effect {}

    /**
     * Refuse an {@link Input.CommandReceived}, or report its failure; {@code reason} is a sentence that explains what to do.
     */
    record Reject(long id, String reason) implements Effect {}

    /** Look up a host name. {@link Input.Resolved} follows. */
    record Resolve(String host, int port) implements Effect {}
}
