package dev.grapevine.core;

import java.nio.ByteBuffer;
import java.util.List;

/** An event that a driver passes to a {@link Machine}. Buffers are valid only during the call. */
public sealed interface Input {
    /** A UDP datagram arrived; {@code packet} lies between position and limit. */
    record Datagram(Address from, ByteBuffer packet) implements Input {}

    /**
     * A peer opened a TCP stream to this node.
     *
     * @param stream a negative id that the driver has not used before for this machine
     */
    record StreamAccepted(long stream, Address from) implements Input {}

    /** A stream from {@link Effect.OpenStream} is connected. */
    record StreamConnected(long stream) implements Input {}

    /**
     * The driver has completed a mutual TLS handshake on this stream, before any {@link StreamBytes}. Those are plaintext.
     *
     * @param random 32 secret random bytes, from which the machine may derive keys
     */
    record StreamSecured(long stream, PeerIdentity peer, byte[] random) implements Input {}

    /** Bytes received on a stream, in order, in chunks of any size. */
    record StreamBytes(long stream, ByteBuffer bytes) implements Input {}

    /** All bytes written to the stream so far have been passed to the network, so the machine may write more. */
    record StreamDrained(long stream) implements Input {}

    /** The peer half-closed the stream. This node may still write. */
    record StreamEnded(long stream) implements Input {}

    /** The stream closed or never connected. This is the last input about it. */
    record StreamClosed(long stream, CloseReason reason) implements Input {}

    /**
     * A command from the application. At most one {@link Effect.Complete} or {@link Effect.Reject} with the same id
     * follows.
     */
    record CommandReceived(long id, Command command) implements Input {}

    /**
     * The wall clock, for protocols that need it. Drivers report it before the first input, and again before the next
     * input once a second has passed or the clock has jumped. It jumps after a host suspend, during which the monotonic
     * clock stops.
     */
    record WallClock(long epochMillis) implements Input {}

    /**
     * The result of an {@link Effect.Resolve}.
     *
     * @param addresses in the resolver's order; empty if the lookup found none or failed
     */
    record Resolved(String host, int port, List<Address> addresses) implements Input {}

    /**
     * The process was paused (GC, SIGSTOP, CPU starvation or a host suspend). Timeouts that expired meanwhile say
     * nothing about other nodes. Reported before the datagrams and ticks that queued up.
     *
     * @param pauseNanos how much longer than requested the driver slept, {@code > 0}
     */
    record Paused(long pauseNanos) implements Input {}

    /** The deadline has passed. Drivers may also tick early or twice, so a machine must check the time. */
    record Tick() implements Input {}
}
