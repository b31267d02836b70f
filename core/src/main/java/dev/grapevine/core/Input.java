package dev.grapevine.core;

import java.nio.ByteBuffer;
import java.util.List;

/** Something that a driver reports to a {@link Machine}. The machine may read buffers only during the call. */
public sealed interface Input {
    /** A datagram arrived; {@code packet} lies between position and limit. */
    record Datagram(Address from, ByteBuffer packet) implements Input {}

    /**
     * A peer opened a stream to this node.
     *
     * @param stream a negative number that the driver has not used before for this machine
     */
    record StreamAccepted(long stream, Address from) implements Input {}

    /** A stream from {@link Effect.OpenStream} is connected. */
    record StreamConnected(long stream) implements Input {}

    /** Bytes of a stream, in order, in pieces of any size. */
    record StreamBytes(long stream, ByteBuffer bytes) implements Input {}

    /** All bytes written to the stream so far have been passed to the network, so the machine may write more. */
    record StreamDrained(long stream) implements Input {}

    /** The peer will send no more on this stream. This node may still write. */
    record StreamEnded(long stream) implements Input {}

    /** The stream closed or never connected. This is the last input about it. */
    record StreamClosed(long stream, CloseReason reason) implements Input {}

    /**
     * A command from the application. At most one {@link Effect.Complete} or {@link Effect.Reject} with the same id
     * follows.
     */
    record CommandReceived(long id, Command command) implements Input {}

    /**
     * The wall clock, for protocols that need it. Drivers report it before the first input, and before the next one
     * after a second has passed or the clock has jumped. It jumps when a machine wakes up, since other clocks stop.
     */
    record WallClock(long epochMillis) implements Input {}

    /**
     * The result of an {@link Effect.Resolve}.
     *
     * @param addresses in the resolver's order; empty if the lookup found none or failed
     */
    record Resolved(String host, int port, List<Address> addresses) implements Input {}

    /**
     * This process did not run for a while (garbage collection, SIGSTOP, a starved or sleeping machine). Timeouts that
     * ended meanwhile prove nothing about other nodes. Reported before the datagrams and ticks that waited.
     *
     * @param pauseNanos how much longer than requested the driver slept, nanoseconds, {@code > 0}
     */
    record Paused(long pauseNanos) implements Input {}

    /** The deadline has passed. Drivers may also tick early or twice, so a machine must check the time. */
    record Tick() implements Input {}
}
