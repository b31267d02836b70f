package dev.grapevine;

import dev.grapevine.rpc.RpcProtocol;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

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
public final class RpcMethod<Q, R> {
    private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration DEFAULT_OWNER_TIMEOUT = Duration.ofSeconds(10);

    private final RpcDispatcher dispatcher;
    private final OwnerRequests ownerRequests;
    private final String name;
    private final CheckedCodec<Q> requests;
    private final CheckedCodec<R> responses;

    RpcMethod(
            RpcDispatcher dispatcher,
            OwnerRequests ownerRequests,
            String name,
            CheckedCodec<Q> requests,
            CheckedCodec<R> responses) {
        this.dispatcher = dispatcher;
        this.ownerRequests = ownerRequests;
        RpcProtocol.checkHandler(name);
        this.name = name;
        this.requests = requests;
        this.responses = responses;
    }

    /**
     * Registers the handler, which must {@link Request#respond} before it returns. If it does not, or if it throws, the
     * sender receives an error. The handler may block: one member's requests to it are handled sequentially, and those from
     * different members or to different handlers in parallel. A request sent from within a handler does not queue behind the
     * requests that led to it, so handlers may wait for requests back to their callers.
     *
     * @throws RejectedException if a handler with this name is already registered
     */
    public Subscription onRequest(Consumer<? super Request<Q, R>> handler) {
        Objects.requireNonNull(handler, "handler must not be null");
        return dispatcher.register(name, call -> handler.accept(new Request<>(call, requests, responses)));
    }

    /**
     * Sends a request to one member. It is delivered at most once. Requests from this node to one handler
     * of one member are handled in order, if they are sent outside handlers or equally deep in a chain of requests.
     *
     * @param request up to 16 MiB when encoded
     * @param timeout up to an hour
     * @return the response. Fails with {@link RpcException} if there is none, and otherwise like the futures of
     *     {@link Grapevine}
     * @throws IllegalArgumentException if an argument is out of range, or the codec cannot encode the request
     */
    public CompletableFuture<Response<R>> request(String member, Q request, Duration timeout) {
        Grapevine.checkMemberName(member);
        RpcProtocol.checkTimeout(Waits.toNanos(timeout));
        return decode(null, dispatcher.request(member, name, "", encode(null, request), timeout));
    }

    /** Like {@link #request(String, Object, Duration)}, with a timeout of 5 seconds. */
    public CompletableFuture<Response<R>> request(String member, Q request) {
        return request(member, request, DEFAULT_TIMEOUT);
    }

    /**
     * Sends a request to the owner of a key in the {@link Grapevine#ring ring} that has this method's name, and retries with
     * the next owner if that member fails or gives up the key. A member only handles requests for keys that it {@link
     * Ring#owns}. One that fails may already have handled the request, so the handler should be idempotent. The request
     * fails with {@code NOT_OWNER}, {@code NO_HANDLER} or {@code BUSY} only if no attempt can have been handled. The sender
     * need not have opened the ring.
     *
     * @param key 1 to 1024 bytes of UTF-8; available to the handler as {@link Request#key}
     * @param request up to 16 MiB when encoded
     * @param timeout for all attempts together, up to an hour
     * @return the response; fails like {@link #request(String, Object, Duration)}
     * @throws IllegalArgumentException if an argument is out of range, or the codec cannot encode the request
     */
    public CompletableFuture<Response<R>> requestOwner(String key, Q request, Duration timeout) {
        Ring.checkKey(key);
        long nanos = Waits.toNanos(timeout);
        RpcProtocol.checkTimeout(nanos);
        return decode(key, ownerRequests.send(name, key, encode(key, request).clone(), nanos));
    }

    /** Like {@link #requestOwner(String, Object, Duration)}, with a timeout of 10 seconds. */
    public CompletableFuture<Response<R>> requestOwner(String key, Q request) {
        return requestOwner(key, request, DEFAULT_OWNER_TIMEOUT);
    }

    private byte[] encode(@Nullable String key, Q request) {
        byte[] payload = requests.encode(key, request);
        RpcProtocol.checkPayload("request", payload);
        return payload;
    }

    private CompletableFuture<Response<R>> decode(@Nullable String key, CompletableFuture<Response<byte[]>> pending) {
        return pending.thenApply(response ->
                new Response<>(response.member(), responses.decode(response.value(), key, response::member)));
    }
}
