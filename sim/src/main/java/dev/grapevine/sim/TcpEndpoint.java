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
        static final Chunk END = new Chunk(new byte[0], true, false);
        static final Chunk CLOSE = new Chunk(new byte[0], false, true);
    }

    final Host host;
    final int epoch;
    final long id;
    final Address remote;
    final ArrayDeque<Chunk> outgoing = new ArrayDeque<>();

    @Nullable
    TcpEndpoint peer;

    boolean connected;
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
    long lastArrivalNanos;
    long lastActivityNanos;

    TcpEndpoint(Host host, int epoch, long id, Address remote) {
        this.host = host;
        this.epoch = epoch;
        this.id = id;
        this.remote = remote;
    }

    /** Returns whether the process that owns this endpoint is still up. */
    boolean isOwnerUp() {
        return host.epoch == epoch && host.isUp();
    }
}
