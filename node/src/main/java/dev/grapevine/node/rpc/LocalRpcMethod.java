package dev.grapevine.node.rpc;

import dev.grapevine.Metric;
import dev.grapevine.RejectedException;
import dev.grapevine.Request;
import dev.grapevine.Response;
import dev.grapevine.RpcMethod;
import dev.grapevine.Subscription;
import dev.grapevine.internal.CommandRejectedException;
import dev.grapevine.node.codec.CheckedCodec;
import dev.grapevine.node.metrics.LocalMeters;
import dev.grapevine.node.tasks.Waits;
import dev.grapevine.rpc.RpcProtocol;
import dev.grapevine.runtime.Spans;
import dev.grapevine.stack.Arguments;
import dev.grapevine.tracing.Operation;
import dev.grapevine.wire.Headers;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Encodes and traces the requests of one method. */
record LocalRpcMethod<Q, R>(
        LocalRpc rpc,
        OwnerRequests ownerRequests,
        String name,
        boolean isTraced,
        CheckedCodec<Q> requests,
        CheckedCodec<R> responses)
        implements RpcMethod<Q, R> {
    private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration DEFAULT_OWNER_TIMEOUT = Duration.ofSeconds(10);

    @Override
    public Subscription onRequest(Consumer<? super Request<Q, R>> handler) {
        return register(ConcurrencyLimit.adaptive(), handler);
    }

    @Override
    public Subscription onRequest(int concurrency, Consumer<? super Request<Q, R>> handler) {
        return register(ConcurrencyLimit.fixed(concurrency), handler);
    }

    private Subscription register(ConcurrencyLimit limit, Consumer<? super Request<Q, R>> handler) {
        Objects.requireNonNull(handler, "handler must not be null");
        Consumer<IncomingCall> typed = call -> handler.accept(new LocalRequest<>(call, requests, responses));
        return rpc.register(name, limit, isTraced ? call -> call.trace(rpc.spans(), typed) : typed);
    }

    @Override
    public CompletableFuture<Response<R>> request(String member, Q request, Duration timeout) {
        return request(member, request, timeout, Map.of());
    }

    @Override
    public CompletableFuture<Response<R>> request(
            String member, Q request, Duration timeout, Map<String, String> headers) {
        Arguments.memberName(member);
        RpcProtocol.checkTimeout(Waits.toNanos(timeout));
        return send(
                member,
                requests.encode(null, request),
                headers,
                (payload, encodedHeaders) -> rpc.request(
                        member,
                        name,
                        "",
                        payload,
                        encodedHeaders,
                        timeout,
                        bytes -> responses.decode(bytes, null, () -> member)));
    }

    @Override
    public CompletableFuture<Response<R>> request(String member, Q request) {
        return request(member, request, DEFAULT_TIMEOUT);
    }

    @Override
    public CompletableFuture<Response<R>> requestOwner(String key, Q request, Duration timeout) {
        return requestOwner(key, request, timeout, Map.of());
    }

    @Override
    public CompletableFuture<Response<R>> requestOwner(
            String key, Q request, Duration timeout, Map<String, String> headers) {
        Arguments.ringKey(key);
        long nanos = Waits.toNanos(timeout);
        RpcProtocol.checkTimeout(nanos);
        // Cancelling a stage does not reach those that it depends on, so the retries look at the caller's own future.
        AtomicReference<@Nullable Future<?>> returned = new AtomicReference<>();
        BooleanSupplier isAbandoned = () -> returned.get() instanceof Future<?> future && future.isDone();
        CompletableFuture<Response<R>> response = send(
                null,
                requests.encode(key, request),
                headers,
                (payload, encodedHeaders) -> rpc.meters()
                        .time(
                                Metric.RPC_CLIENT_REQUESTS,
                                () -> decode(
                                        key,
                                        ownerRequests.send(
                                                name, key, payload.clone(), encodedHeaders, nanos, isAbandoned)),
                                name));
        returned.set(response);
        return response;
    }

    @Override
    public CompletableFuture<Response<R>> requestOwner(String key, Q request) {
        return requestOwner(key, request, DEFAULT_OWNER_TIMEOUT);
    }

    private interface Sender<R> {
        CompletableFuture<Response<R>> send(byte[] payload, byte[] headers);
    }

    /** @param member null for the owner of a key */
    private CompletableFuture<Response<R>> send(
            @Nullable String member, byte[] payload, Map<String, String> headers, Sender<R> sender) {
        if (!isTraced) return sendIfFits(payload, Headers.encode(headers), sender);
        Map<String, String> attributes = member == null ? Map.of() : Map.of(Spans.PEER, member);
        return rpc.spans()
                .send(Operation.Kind.RPC_CLIENT, name, attributes, headers, all -> sendIfFits(payload, all, sender));
    }

    private CompletableFuture<Response<R>> sendIfFits(byte[] payload, byte[] headers, Sender<R> sender) {
        try {
            RpcProtocol.checkPayload("request", payload);
        } catch (CommandRejectedException e) {
            rpc.meters().record(Metric.RPC_CLIENT_REQUESTS, 0, name, LocalMeters.tag(e.reason()));
            return rpc.failed(new RejectedException(e.reason(), e.getMessage()));
        }
        return sender.send(payload, headers);
    }

    private CompletableFuture<Response<R>> decode(String key, CompletableFuture<Response<byte[]>> pending) {
        return pending.thenApply(response ->
                new Response<>(response.member(), responses.decode(response.value(), key, response::member)));
    }
}
