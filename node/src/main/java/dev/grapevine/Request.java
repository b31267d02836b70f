package dev.grapevine;

import dev.grapevine.core.PeerIdentity;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * An incoming RPC request, passed to the handler registered with {@link RpcMethod#onRequest}.
 *
 * @param <Q> the type of the request
 * @param <R> the type of the response
 */
public interface Request<Q, R> {
    /** Returns the name of the member that sent the request. */
    String sender();

    /**
     * Returns what the certificate of the {@link #sender} says. It is empty without TLS. A request that another member has
     * relayed around a broken link has it only if the two processes were connected directly before, and still have the keys
     * from then, which last six to twelve hours. Base authorization on this, not on the name.
     */
    Optional<PeerIdentity> identity();

    /** Returns the key passed to {@link RpcMethod#requestOwner}; empty if the request was addressed to this member by name. */
    Optional<String> key();

    /** Returns the headers of the request, with those of its trace, as an immutable map. Each call decodes them. */
    Map<String, String> headers();

    /** Returns what the sender passed. */
    Q value();

    /**
     * Sends the response at once. The handler may go on working, or may have returned already. Thread-safe.
     *
     * @param response up to 16 MiB when encoded
     * @return completes once this node has accepted the response. Fails with {@link RejectedException} past the deadline, if
     *     one was sent, or if it is too large, which also {@linkplain #fail fails} the request
     * @throws IllegalArgumentException if the codec cannot encode it
     */
    CompletableFuture<Void> respond(R response);

    /** Fails the request as if the handler had thrown {@code error}, unless it was responded to. Thread-safe. */
    void fail(Throwable error);
}
