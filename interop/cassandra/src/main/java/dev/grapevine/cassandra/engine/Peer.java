package dev.grapevine.cassandra.engine;

import dev.grapevine.cassandra.ConnectFailure;
import dev.grapevine.cassandra.wire.Digest;
import dev.grapevine.core.Address;
import dev.grapevine.internal.Backoff;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A node that the observer polls, and the state of that exchange. */
final class Peer {
    private static final long MIN_BACKOFF_NANOS = 1_000_000_000L;
    private static final long MAX_BACKOFF_NANOS = 8_000_000_000L;
    private static final long MISCONFIGURED_BACKOFF_NANOS = 300_000_000_000L;

    /** An outstanding request. */
    record Request(long id, boolean isEcho, boolean isFull, Map<Address, Digest> digests, long deadlineNanos) {
        Request withDeadline(long nanos) {
            return new Request(id, isEcho, isFull, digests, nanos);
        }
    }

    final Address dialed;
    Address identity; // the address that it reports for itself

    @Nullable
    Request request;

    @Nullable
    ConnectFailure failure;

    boolean echoReceived;
    boolean ackReceived;
    boolean reconnected; // since the last ACK
    long clockSkewMillis; // its clock minus ours
    private long notBeforeNanos;
    private long retries;

    final InferredView view;

    Peer(Address dialed, EndpointTable table) {
        this.dialed = dialed;
        this.identity = dialed;
        this.view = new InferredView(table);
    }

    boolean isReady(long nowNanos) {
        return request == null && nowNanos >= notBeforeNanos;
    }

    /** Returns whether the first contact has succeeded or failed. */
    boolean isContacted() {
        return ackReceived || failure != null;
    }

    void onFailure(ConnectFailure cause, long nowNanos) {
        request = null;
        echoReceived = false; // the next echo tells a node that is gone from one that ignores gossip
        // The handshake has worked before, so the settings are not to blame.
        failure = cause == ConnectFailure.HANDSHAKE_FAILED && ackReceived ? ConnectFailure.TIMED_OUT : cause;
        if (isUnnoticed(cause) || cause == ConnectFailure.NOT_GOSSIPING) retries = 0;
        long backoffNanos = Backoff.delay(MIN_BACKOFF_NANOS, retries++, MAX_BACKOFF_NANOS);
        notBeforeNanos = nowNanos + (isLogged(failure) ? MISCONFIGURED_BACKOFF_NANOS : backoffNanos);
    }

    void onAck() {
        request = null;
        failure = null;
        ackReceived = true;
        reconnected = false;
        retries = 0;
    }

    /** Cancels the backoff, because gossip shows that the node is up again. */
    void resetBackoff() {
        notBeforeNanos = 0;
        retries = 0;
    }

    /** Returns whether each attempt causes a warning in the node's log. */
    private static boolean isLogged(ConnectFailure failure) {
        return failure == ConnectFailure.HANDSHAKE_FAILED
                || failure == ConnectFailure.TLS_REQUIRED
                || failure == ConnectFailure.CLUSTER_MISMATCH;
    }

    /** Returns whether no connection could be established, so that the node has not noticed the attempt. */
    static boolean isUnnoticed(ConnectFailure failure) {
        return failure == ConnectFailure.REFUSED || failure == ConnectFailure.UNREACHABLE;
    }
}
