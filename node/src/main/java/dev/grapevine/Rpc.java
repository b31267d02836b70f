package dev.grapevine;

import dev.grapevine.core.RejectedException;
import dev.grapevine.rpc.RpcMessage;
import dev.grapevine.wire.Wire;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Request-response between members, addressed by member name or by ring key. Thread-safe.
 *
 * <pre>{@code
 * node.rpc().onRequest("price", request -> request.respond(prices.get(request.asString())));
 * other.rpc().request(node.name(), "price", "apple").thenAccept(price -> print(price.asString()));
 * }</pre>
 */
public final class Rpc {
    private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration DEFAULT_OWNER_TIMEOUT = Duration.ofSeconds(10);

    private final RpcDispatcher dispatcher;
    private final OwnerRequests ownerRequests;
    private final DecodingFailures failures;

    Rpc(RpcDispatcher dispatcher, OwnerRequests ownerRequests, DecodingFailures failures) {
        this.failures = failures;
        this.dispatcher = dispatcher;
        this.ownerRequests = ownerRequests;
    }

    /** Returns the handler name with codecs for its requests and responses, to serve or to call it. */
    public <Q, R> RpcMethod<Q, R> method(String name, Codec<Q> requests, Codec<R> responses) {
        return new RpcMethod<>(
                this,
                name,
                new CheckedCodec<>(requests, "RPC request", name, failures),
                new CheckedCodec<>(responses, "RPC response", name, failures));
    }

    /**
     * Registers a request handler. The handler may block: one member's requests to it are handled sequentially,
     * and those from different members or to different handlers in parallel. A request sent from within a handler does
     * not queue behind the requests that led to it, so handlers may wait for requests back to their callers.
     * If it returns without responding, the response is empty. If it throws, the
     * sender receives the error.
     *
     * @param name 1 to 128 bytes of UTF-8
     * @throws IllegalStateException if a handler with this name is already registered
     */
    public Subscription onRequest(String name, Consumer<? super Request> handler) {
        return dispatcher.register(name, handler);
    }

    /**
     * Sends a request to one member. It is delivered at most once. Requests from this node to one handler
     * of one member are handled in order, if they are sent outside handlers or equally deep in a chain of requests.
     *
     * @param handler the name passed to {@link #onRequest} on that member
     * @param payload up to 16 MiB
     * @param timeout up to an hour
     * @return the response. Fails with {@link RpcException} if there is none, and otherwise like the futures of
     *     {@link Grapevine}
     */
    public CompletableFuture<Response> request(String member, String handler, byte[] payload, Duration timeout) {
        return dispatcher.request(member, handler, "", payload, timeout);
    }

    /** Like {@link #request(String, String, byte[], Duration)}, with a timeout of 5 seconds. */
    public CompletableFuture<Response> request(String member, String handler, byte[] payload) {
        return request(member, handler, payload, DEFAULT_TIMEOUT);
    }

    /** Like {@link #request(String, String, byte[], Duration)}, with a UTF-8 string. */
    public CompletableFuture<Response> request(String member, String handler, String payload, Duration timeout) {
        return request(member, handler, payload.getBytes(StandardCharsets.UTF_8), timeout);
    }

    /** Like {@link #request(String, String, byte[], Duration)}, with a UTF-8 string and a timeout of 5 seconds. */
    public CompletableFuture<Response> request(String member, String handler, String payload) {
        return request(member, handler, payload, DEFAULT_TIMEOUT);
    }

    /**
     * Sends a request to the owner of a key, and retries with the next owner if that member fails or gives up the key.
     * A member that fails may already have handled the request, so the handler should be idempotent. The request
     * fails with {@code NOT_OWNER}, {@code NO_HANDLER} or {@code BUSY} only if no attempt can have been handled. The sender
     * need not have opened the ring.
     *
     * @param ring the name of both the {@link Grapevine#ring ring} and the handler that its members register. A member
     *     only handles requests for keys that it {@link Ring#owns}
     * @param key 1 to 1024 bytes of UTF-8; available to the handler as {@link Request#key}
     * @param payload up to 16 MiB
     * @param timeout for all attempts together, up to an hour
     * @return the response; fails like {@link #request(String, String, byte[], Duration)}
     */
    public CompletableFuture<Response> requestOwner(String ring, String key, byte[] payload, Duration timeout) {
        if (key.isEmpty()) throw new IllegalArgumentException("key must not be empty");
        // Encoding would replace the surrogate, and the owner would see another key.
        if (!Wire.isValidUnicode(key)) throw new IllegalArgumentException("key contains an unpaired surrogate");
        if (Wire.utf8Size(key) > RpcMessage.MAX_KEY_BYTES)
            return CompletableFuture.failedFuture(new RejectedException(
                    "key must be at most " + RpcMessage.MAX_KEY_BYTES + " bytes of UTF-8: " + Wire.utf8Size(key)));
        if (!timeout.isPositive())
            return CompletableFuture.failedFuture(new RejectedException("timeout must be positive: " + timeout));
        long nanos =
                Math.min(TimeUnit.NANOSECONDS.convert(timeout), Long.MAX_VALUE / 2); // avoids overflow; rejected later
        return ownerRequests.send(ring, key, payload.clone(), nanos);
    }

    /** Like {@link #requestOwner(String, String, byte[], Duration)}, with a timeout of 10 seconds. */
    public CompletableFuture<Response> requestOwner(String ring, String key, byte[] payload) {
        return requestOwner(ring, key, payload, DEFAULT_OWNER_TIMEOUT);
    }

    /** Like {@link #requestOwner(String, String, byte[], Duration)}, with a UTF-8 string. */
    public CompletableFuture<Response> requestOwner(String ring, String key, String payload, Duration timeout) {
        return requestOwner(ring, key, payload.getBytes(StandardCharsets.UTF_8), timeout);
    }

    /** Like {@link #requestOwner(String, String, byte[], Duration)}, with a UTF-8 string and a timeout of 10 seconds. */
    public CompletableFuture<Response> requestOwner(String ring, String key, String payload) {
        return requestOwner(ring, key, payload, DEFAULT_OWNER_TIMEOUT);
    }
}
