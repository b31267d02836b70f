package dev.grapevine;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * An {@link Rpc} handler name with a {@link Codec} for each direction. A request that the handler's member cannot decode
 * fails with an {@link RpcException} that says why, and a response that the caller cannot decode with a {@link
 * DecodingException}. Immutable and thread-safe.
 *
 * <pre>{@code
 * RpcMethod<String, Long> price = node.rpc().method("price", Codec.STRING, Codec.LONG);
 * price.onRequest(product -> prices.get(product));
 * price.request("shop-2", "apple").thenAccept(cents -> print(cents));
 * }</pre>
 *
 * @param <Q> the type of the requests
 * @param <R> the type of the responses
 */
public final class RpcMethod<Q, R> {
    private final Rpc rpc;
    private final String name;
    private final CheckedCodec<Q> requests;
    private final CheckedCodec<R> responses;

    RpcMethod(Rpc rpc, String name, CheckedCodec<Q> requests, CheckedCodec<R> responses) {
        this.rpc = rpc;
        this.name = name;
        this.requests = requests;
        this.responses = responses;
    }

    /** Registers the handler, which returns the response; see {@link Rpc#onRequest}. */
    public Subscription onRequest(Function<? super Q, ? extends R> handler) {
        return onRequestWithContext((value, request) -> handler.apply(value));
    }

    /** Like {@link #onRequest}, for a handler that needs the request's {@link Request#sender} or {@link Request#key}. */
    public Subscription onRequestWithContext(BiFunction<? super Q, ? super Request, ? extends R> handler) {
        return rpc.onRequest(name, request -> {
            Q value = requests.decode(request.bytes(), request.key(), request::sender);
            request.respond(responses.encode(request.key(), handler.apply(value, request)));
        });
    }

    /**
     * See {@link Rpc#request(String, String, byte[], Duration)}.
     *
     * @throws IllegalArgumentException if the codec cannot encode the request
     */
    public CompletableFuture<R> request(String member, Q request, Duration timeout) {
        return decode("", rpc.request(member, name, requests.encode("", request), timeout));
    }

    /** Like {@link #request(String, Object, Duration)}, with a timeout of 5 seconds. */
    public CompletableFuture<R> request(String member, Q request) {
        return decode("", rpc.request(member, name, requests.encode("", request)));
    }

    /**
     * See {@link Rpc#requestOwner(String, String, byte[], Duration)}; the ring has this method's name.
     *
     * @throws IllegalArgumentException if the codec cannot encode the request
     */
    public CompletableFuture<R> requestOwner(String key, Q request, Duration timeout) {
        return decode(key, rpc.requestOwner(name, key, requests.encode(key, request), timeout));
    }

    /** Like {@link #requestOwner(String, Object, Duration)}, with a timeout of 10 seconds. */
    public CompletableFuture<R> requestOwner(String key, Q request) {
        return decode(key, rpc.requestOwner(name, key, requests.encode(key, request)));
    }

    private CompletableFuture<R> decode(String key, CompletableFuture<Response> pending) {
        return pending.thenApply(response -> responses.decode(response.bytes(), key, response::member));
    }
}
