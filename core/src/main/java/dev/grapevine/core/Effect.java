package dev.grapevine.core;

import java.nio.ByteBuffer;

/**
 * An action that a {@link Machine} requests from its driver. The driver performs all effects in order after {@link
 * Machine#handle} has returned.
 */
public sealed interface Effect {
    /** Send {@code packet} as one UDP datagram. The buffer is valid until {@link Effects#clear()}. */
    record SendDatagram(Address to, ByteBuffer packet) implements Effect {}

    /**
     * Open a TCP stream. {@link Input.StreamConnected} or {@link Input.StreamClosed} follows.
     *
     * @param stream a positive id that the machine has not used before
     * @param timeoutNanos connect timeout, {@code > 0}
     */
    record OpenStream(long stream, Address to, long timeoutNanos) implements Effect {}

    /**
     * Write {@code bytes} to an open stream; they are valid until {@link Effects#clear()}. The driver buffers what it
     * cannot send yet.
     */
    record WriteStream(long stream, ByteBuffer bytes) implements Effect {}

    /** Half-close a stream once all written bytes have been sent. The peer may still write. */
    record EndStream(long stream) implements Effect {}

    /** Close a stream after all written bytes have been sent. {@link Input.StreamClosed} with {@code LOCAL} follows. */
    record CloseStream(long stream) implements Effect {}

    /** Publish an event to the application. */
    record Publish(Event event) implements Effect {}

    /** Complete an {@link Input.CommandReceived}. The command documents the type of {@code result}. */
    record Complete(long id, Object result) implements Effect {}

    /** Fail an {@link Input.CommandReceived}. Programs act on {@code reason}; {@code message} is for people. */
    record Reject(long id, RejectionReason reason, String message) implements Effect {}

    /** Resolve a host name. {@link Input.Resolved} follows. */
    record Resolve(String host, int port) implements Effect {}
}
