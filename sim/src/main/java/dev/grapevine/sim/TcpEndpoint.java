package dev.grapevine.sim;

import dev.grapevine.core.Address;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * One end of a simulated TCP connection. Written bytes are buffered in {@code outgoing} until the window admits them.
 */
final class TcpEndpoint {
    /** A chunk of written bytes, or a half-close or close marker. */
    record Chunk(byte[] bytes, boolean end, boolean close) {
        /** Stands for the retransmission of bytes that a host lost when its power was cut. */
        static final Chunk RETRANSMISSION = new Chunk(new byte[0], false, false);

        static final Chunk END = new Chunk(new byte[0], true, false);
        static final Chunk CLOSE = new Chunk(new byte[0], false, true);
    }

    final Host host;
    /** The host's address when the connection began. */
    final Address local;

    final ArrayDeque<Chunk> outgoing = new ArrayDeque<>();

    @Nullable
    TcpEndpoint peer;

    /** The process that owns this endpoint; none while a sidecar waits for the first bytes. */
    int epoch = -1;
    /** The machine's ID for the stream; 0 while no process owns it. */
    long id;

    boolean connected;
    /** This end was closed without a FIN, so its kernel has forgotten the connection. */
    boolean aborted;
    /** The machine has received, or is about to receive, {@code StreamClosed}. */
    boolean closed;
    /** The machine asked to close. */
    boolean closing;
    /** This end has sent its FIN. */
    boolean finSent;
    /** The peer's FIN has arrived. */
    boolean finReceived;

    boolean drainPending;
    /** The path is blocked, and the first chunk is waiting for a retransmission. */
    boolean retransmitting;

    long retryNanos;
    int retries;
    int inFlightBytes;
    boolean throttled;
    long lastDepartureNanos;
    long lastArrivalNanos;
    long lastActivityNanos;

    TcpEndpoint(Host host, Address local) {
        this.host = host;
        this.local = local;
    }

    /** Hands this endpoint to the host's current process. */
    void attach(long streamId) {
        epoch = host.epoch;
        id = streamId;
        host.streams.put(id, this);
    }

    /** Returns whether the process that owns this endpoint is still up. */
    boolean isOwnerUp() {
        return host.epoch == epoch && host.isUp();
    }
}
