package dev.grapevine;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * A named remote procedure with a {@link Codec} for each direction. A request that the handler's member cannot decode
 * fails with an {@link RpcException} that says why, and a response that the caller cannot decode with a {@link
 * DecodingException}. Immutable and thread-safe.
 *
 * <pre>{@code
 * RpcMethod<String, Long> price = node.rpc().method("price", Codec.STRING, Codec.LONG);
 * price.onRequest(request -> request.respond(prices.get(request.value())));
 * price.request("shop-2", "apple").thenAccept(response -> print(response.value()));
 * }</pre>
 *
 * @param <Q> the type of the requests
 * @param <R> the type of the responses
 */
public interface RpcMethod<Q, R> {
    /**
     * Registers the handler. It may block, and may {@link Request#respond} or {@link Request#fail} after it has returned. If it
     * throws, the request fails. A request is under way until the handler has returned, and it has a response or has timed out.
     *
     * <p>Requests with the same {@link Request#key} are handled one at a time, in the order of their arrival. All others are
     * handled in parallel, so the handler must be thread-safe. It gets up to 64 threads, and 16 more for senders that have nothing
     * under way. The number of requests under way adapts to how long they take. One that would wait too long for its timeout
     * fails with {@code BUSY}. A request sent from within a handler does not queue behind the requests that led to it, so
     * handlers may wait for requests back to their callers. For that, a handler that sends a request of its own shares its key from
     * then on with the requests that other handlers send.
     *
     * @throws RejectedException if a handler with this name is already registered, or with a {@link
     *     Grapevine.Builder#partialView}
     */
    Subscription onRequest(Consumer<? super Request<Q, R>> handler);

    /**
     * Like {@link #onRequest(Consumer)}, with a fixed limit.
     *
     * @param concurrency how many requests may be under way at each depth of a chain of requests, {@code >= 1}. With 1, each
     *     member's requests are handled in the order sent
     */
    Subscription onRequest(int concurrency, Consumer<? super Request<Q, R>> handler);

    /**
     * Sends a request to one member. It is delivered at most once. It may be handled in parallel with earlier
     * requests, unless the handler has a {@linkplain #onRequest(int, Consumer) concurrency} of 1.
     *
     * @param request up to 16 MiB when encoded; a larger one is rejected as {@code TOO_LARGE}
     * @param timeout up to an hour
     * @return the response. Fails with {@link RpcException} if there is none, and otherwise like the futures of
     *     {@link Grapevine}
     * @throws IllegalArgumentException if an argument is out of range, or the codec cannot encode the request
     */
    CompletableFuture<Response<R>> request(String member, Q request, Duration timeout);

    /**
     * Like {@link #request(String, Object, Duration)}, with {@linkplain Request#headers headers}.
     *
     * @param headers 8 KiB together, in UTF-8 and with up to 4 more bytes each. Names are case-sensitive and not empty
     * @throws IllegalArgumentException also if the headers are invalid or too large
     */
    CompletableFuture<Response<R>> request(String member, Q request, Duration timeout, Map<String, String> headers);

    /** Like {@link #request(String, Object, Duration)}, with a timeout of 5 seconds. */
    CompletableFuture<Response<R>> request(String member, Q request);

    /**
     * Sends a request to the owner of a key in the {@link Grapevine#ring ring} that has this method's name, and retries with
     * the next owner if that member fails or gives up the key. A member only handles requests for keys that it {@link
     * Ring#owns}. One that fails may already have handled the request, so the handler should be idempotent. The request
     * fails with {@code NOT_OWNER}, {@code NO_HANDLER} or {@code BUSY} only if no attempt can have been handled. The sender
     * need not have opened the ring.
     *
     * <p>Cancelling the returned future ends the retries. An attempt that has already started may still be handled.
     *
     * @param key 1 to 1024 bytes of UTF-8; available to the handler as {@link Request#key}
     * @param request up to 16 MiB when encoded; a larger one is rejected as {@code TOO_LARGE}
     * @param timeout for all attempts together, up to an hour
     * @return the response; fails like {@link #request(String, Object, Duration)}
     * @throws IllegalArgumentException if an argument is out of range, or the codec cannot encode the request
     */
    CompletableFuture<Response<R>> requestOwner(String key, Q request, Duration timeout);

    /**
     * Like {@link #requestOwner(String, Object, Duration)}, with {@linkplain Request#headers headers}, which every attempt carries.
     *
     * @param headers 8 KiB together, in UTF-8 and with up to 4 more bytes each. Names are case-sensitive and not empty
     * @throws IllegalArgumentException also if the headers are invalid or too large
     */
    CompletableFuture<Response<R>> requestOwner(String key, Q request, Duration timeout, Map<String, String> headers);

    /** Like {@link #requestOwner(String, Object, Duration)}, with a timeout of 10 seconds. */
    CompletableFuture<Response<R>> requestOwner(String key, Q request);
}
