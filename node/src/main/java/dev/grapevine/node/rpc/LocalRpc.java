package dev.grapevine.node.rpc;

import static dev.grapevine.node.metrics.LocalMeters.sample;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import dev.grapevine.Codec;
import dev.grapevine.Meters;
import dev.grapevine.Metric;
import dev.grapevine.NodeHealth;
import dev.grapevine.RejectedException;
import dev.grapevine.Response;
import dev.grapevine.Rpc;
import dev.grapevine.RpcException;
import dev.grapevine.RpcMethod;
import dev.grapevine.Subscription;
import dev.grapevine.core.RejectionReason;
import dev.grapevine.node.codec.CheckedCodec;
import dev.grapevine.node.codec.DecodingFailures;
import dev.grapevine.node.health.FailingOperations;
import dev.grapevine.node.members.MemberList;
import dev.grapevine.node.metrics.LocalMeters;
import dev.grapevine.node.ring.RingRegistry;
import dev.grapevine.node.tasks.Waits;
import dev.grapevine.rpc.RequestReceived;
import dev.grapevine.rpc.RpcCommand;
import dev.grapevine.rpc.RpcProtocol;
import dev.grapevine.rpc.RpcStatus;
import dev.grapevine.runtime.Driver;
import dev.grapevine.runtime.Spans;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.Function;

/** Opens the methods, sends their requests, and passes incoming ones to their {@link RpcHandler}. */
public final class LocalRpc implements Rpc {
    private static final int OUTGOING_OVERHEAD_BYTES = 512; // estimated memory of a request besides its payload
    private static final int INCOMING_OVERHEAD_BYTES = 2_048;

    private final Driver driver;

    private final MemberList members;
    private final RingRegistry rings;
    private final LocalMeters meters;
    private final Spans spans;
    private final FailingOperations operations;
    private final DecodingFailures failures;
    private final OwnerRequests ownerRequests;
    private final LongAdder shed = new LongAdder();
    private final HandlerRegistry handlers;
    private final RequestBudget outgoing;
    private final RequestBudget incoming;

    /** @param bufferBytes see {@link dev.grapevine.stack.ProtocolSettings#bufferBytes} */
    public LocalRpc(
            Driver driver,
            MemberList members,
            RingRegistry rings,
            LocalMeters meters,
            Spans spans,
            FailingOperations operations,
            DecodingFailures failures,
            long bufferBytes) {
        this.operations = operations;
        this.outgoing = new RequestBudget(2 * bufferBytes, OUTGOING_OVERHEAD_BYTES);
        this.incoming = new RequestBudget(2 * bufferBytes, INCOMING_OVERHEAD_BYTES);
        this.driver = driver;

        this.members = members;
        this.rings = rings;
        this.meters = meters;
        this.spans = spans;
        this.failures = failures;
        handlers = new HandlerRegistry(driver, incoming, shed);
        ownerRequests = new OwnerRequests(driver, this, rings, members::snapshot, operations);
        meters.add(this::addMetrics);
    }

    @Override
    public <Q, R> RpcMethod<Q, R> method(String name, Codec<Q> requests, Codec<R> responses) {
        RpcProtocol.checkHandler(name);
        return new LocalRpcMethod<>(
                this,
                ownerRequests,
                name,
                spans.traces(name),
                new CheckedCodec<>(requests, "RPC request", name, failures),
                new CheckedCodec<>(responses, "RPC response", name, failures));
    }

    private void addMetrics(List<Meters.Sample> samples) {
        samples.add(sample(Metric.RPC_CLIENT_PENDING, outgoing.requests()));
        samples.add(sample(Metric.RPC_SERVER_PENDING, incoming.requests()));
        samples.add(sample(Metric.RPC_SERVER_SHED, shed.sum()));
    }

    LocalMeters meters() {
        return meters;
    }

    Spans spans() {
        return spans;
    }

    /**
     * @param key the ring key; empty if the request is addressed to the member by name
     * @param decoder of the response; runs off the event loop
     */
    <R> CompletableFuture<Response<R>> request(
            String member,
            String handler,
            String key,
            byte[] payload,
            byte[] headers,
            Duration timeout,
            Function<byte[], R> decoder) {
        int bytes = payload.length + headers.length;
        // A dependent stage would slow down a caller that blocks. Attempts for a key are timed together, by RpcMethod.
        long startNanos = key.isEmpty() ? meters.start() : LocalMeters.NOT_TIMED;
        if (!outgoing.tryAcquire(member, handler, bytes)) {
            String full = RpcProtocol.queueFull(member, outgoing.heldBy(member, handler));
            operations.onOverload(new FailingOperations.Operation(NodeHealth.Kind.RPC_FAILING, handler, member), full);
            record(handler, startNanos, LocalMeters.tag(RejectionReason.OVERLOADED));
            return failed(new RejectedException(RejectionReason.OVERLOADED, full));
        }
        int depth = RequestDepth.onSend(); // dependent stages continue the chain
        boolean wasOpen = !driver.closed().isDone();
        CompletableFuture<Response<R>> response = driver.promise();
        Consumer<Object> completion = outcome -> {
            outgoing.release(member, handler, bytes);
            try {
                R value = decoder.apply(payloadOf(outcome, member, handler, wasOpen));
                record(handler, startNanos, LocalMeters.OK);
                response.complete(new Response<>(member, value));
            } catch (Throwable e) {
                record(handler, startNanos, LocalMeters.outcome(e));
                response.completeExceptionally(e instanceof CompletionException ? e : new CompletionException(e));
            }
        };
        driver.command(
                new RpcCommand.Request(
                        member, handler, key, payload.clone(), NANOSECONDS.convert(timeout), depth, headers),
                response,
                outcome -> RequestDepth.run(depth, () -> completion.accept(outcome)));
        return response;
    }

    private void record(String handler, long startNanos, String outcome) {
        if (startNanos != LocalMeters.NOT_TIMED) meters.stop(Metric.RPC_CLIENT_REQUESTS, startNanos, handler, outcome);
    }

    /** Returns the future of a request that was not sent. */
    <T> CompletableFuture<T> failed(RejectedException rejection) {
        return driver.failed(new CompletionException(rejection));
    }

    private static byte[] payloadOf(Object outcome, String member, String handler, boolean wasOpen) {
        if (outcome instanceof Throwable error) {
            // A rejection would claim that the request was not handled.
            if (wasOpen && isClosed(error)) throw new RpcException(member, handler, RpcException.Reason.ABORTED, "");
            throw new CompletionException(error);
        }
        RpcProtocol.Result result = (RpcProtocol.Result) outcome;
        if (result.status() == RpcStatus.OK) return result.payload();
        throw new RpcException(
                member,
                handler,
                RpcException.Reason.valueOf(result.status().name()),
                new String(result.payload(), StandardCharsets.UTF_8));
    }

    private static boolean isClosed(Throwable error) {
        return error instanceof RejectedException rejected && rejected.reason() == RejectionReason.CLOSED;
    }

    Subscription register(String name, ConcurrencyLimit limit, Consumer<IncomingCall> consumer) {
        RpcHandler handler = new RpcHandler(driver, rings, meters, shed, incoming, limit, consumer);
        Waits.throwIfClosed(driver, "register handler " + name);
        members.requireFull("requests");
        driver.checkCaller();
        return handlers.add(name, handler);
    }

    /** Notes that the setup callback has returned, so that a handler that is not registered is missing from now on. */
    public void onSetupEnded() {
        handlers.onSetupEnded();
    }

    /** Prolongs the setup for an application that registers its handlers after the callback has returned. */
    public void setAwaitingHandlers(boolean isAwaiting) {
        handlers.setAwaitingHandlers(isAwaiting);
    }

    /** Queues an incoming request. Called on the event loop. */
    public void onRequestReceived(RequestReceived received) {
        handlers.onRequestReceived(received);
    }
}
