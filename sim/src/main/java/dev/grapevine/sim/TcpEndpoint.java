package dev.grapevine.sim;

import dev.grapevine.core.Address;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/** One host's side of a stream. Written bytes wait in {@code outgoing} until the network takes them. */
final class TcpEndpoint {
    /** A piece of what was written, or a mark behind it. */
    record Piece(byte[] bytes, boolean end, boolean close) {
        static final Piece END = new Piece(new byte[0], true, false);
        static final Piece CLOSE = new Piece(new byte[0], false, true);
    }

    final Host host;
    final int epoch;
    final long id;
    final Address remote;
    final ArrayDeque<Piece> outgoing = new ArrayDeque<>();

    @Nullable
    TcpEndpoint peer;

    boolean connected;
    /** The machine has received, or will receive, its last input about this stream. */
    boolean gone;
    /** The machine asked to close. */
    boolean closing;
    /** Our end of output has been sent. */
    boolean ended;
    /** The peer's end of output has arrived. */
    boolean peerEnded;

    boolean drainOwed;
    /** The first piece is sent again and again because the path is cut. */
    boolean stuck;

    long retryNanos;
    int retries;
    int inFlightBytes;
    long lastArrivalNanos;
    long lastMoveNanos;

    TcpEndpoint(Host host, int epoch, long id, Address remote) {
        this.host = host;
        this.epoch = epoch;
        this.id = id;
        this.remote = remote;
    }

    /** Whether the machine that owns this side still runs. */
    boolean isOwned() {
        return host.epoch == epoch && host.isUp();
    }
}
