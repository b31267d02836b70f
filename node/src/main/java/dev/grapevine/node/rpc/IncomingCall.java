package dev.grapevine.node.rpc;

import dev.grapevine.RejectedException;
import dev.grapevine.Request;
import dev.grapevine.core.RejectionReason;
import dev.grapevine.internal.CommandRejectedException;
import dev.grapevine.node.metrics.LocalMeters;
import dev.grapevine.rpc.RequestReceived;
import dev.grapevine.rpc.RpcCommand;
import dev.grapevine.rpc.RpcProtocol;
import dev.grapevine.rpc.RpcStatus;
import dev.grapevine.runtime.Driver;
import dev.grapevine.runtime.Spans;
import dev.grapevine.tracing.Operation;
import dev.grapevine.tracing.Tracing;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** An RPC request that this node has received, and its one response. Thread-safe. */
final class IncomingCall {
    private static final int MAX_ERROR_CHARS = 10_000;

    final RequestReceived received; // nothing else reads its payload
    private final Driver driver;
    private final AtomicBoolean responded = new AtomicBoolean();
    private final CompletableFuture<RpcStatus> ended; // with the response, or at the deadline

    private volatile @Nullable Throwable failure;

    IncomingCall(RequestReceived received, Driver driver) {
        this.received = received;
        this.driver = driver;
        ended = driver.promise();
    }

    /** Returns the ring key; null if the request was addressed to this member by name. */
    @Nullable
    String key() {
        return received.key().isEmpty() ? null : received.key();
    }

    /** Calls a handler in a span, which ends once it has returned and the request has ended. */
    void trace(Spans spans, Consumer<IncomingCall> handler) {
        Tracing.Span span = spans.start(
                Operation.Kind.RPC_SERVER,
                received.handler(),
                Map.of(Spans.PEER, received.sender()),
                received.headers());
        Tracing.Scope scope = span.activate();
        try (scope) {
            handler.accept(this);
        } catch (Throwable e) {
            span.end(e);
            throw e;
        }
        whenEnded(() -> {
            if (ended.join() != RpcStatus.TIMED_OUT) span.end(failure);
            // After the last node has closed, this is the JDK's shared timeout thread, which an exporter must not
            // block.
            else driver.executor().execute(() -> span.end(new TimeoutException("no response before the deadline")));
        });
    }

    /** See {@link Request#respond}. */
    CompletableFuture<Void> respond(byte[] bytes) {
        try {
            RpcProtocol.checkPayload("response", bytes);
        } catch (CommandRejectedException e) {
            RejectedException tooLarge = new RejectedException(e.reason(), e.getMessage());
            fail(tooLarge); // most handlers ignore the future
            return driver.failed(tooLarge);
        }
        if (!responded.compareAndSet(false, true)) return cannotRespond(RejectionReason.CONFLICT, "already responded");
        boolean isLate = driver.machineNanos() >= received.deadlineNanos();
        if (isLate) ended.complete(RpcStatus.TIMED_OUT);
        send(RpcStatus.OK, bytes.clone());
        if (driver.closed().isDone()) return cannotRespond(RejectionReason.CLOSED, "the node is closed");
        if (isLate) return cannotRespond(RejectionReason.EXPIRED, "its deadline has passed");
        CompletableFuture<Void> accepted = driver.promise();
        accepted.complete(null);
        return accepted;
    }

    private CompletableFuture<Void> cannotRespond(RejectionReason reason, String why) {
        return driver.failed(
                new RejectedException(reason, "cannot respond to the request from " + received.sender() + ": " + why));
    }

    /** Runs an action, which must not block, once the response is sent or the deadline has passed. */
    void whenEnded(Runnable action) {
        if (ended.isDone()) action.run();
        else
            ended.completeOnTimeout(
                            RpcStatus.TIMED_OUT,
                            Math.max(0, received.deadlineNanos() - driver.machineNanos()),
                            TimeUnit.NANOSECONDS)
                    .thenRun(action);
    }

    /** Tells the sender why the handler was not called. */
    void reject(RpcStatus status) {
        byte[] payload = status == RpcStatus.NOT_OWNER ? received.key().getBytes(StandardCharsets.UTF_8) : new byte[0];
        // Unlike send, this never runs the machine here, where the scheduler may hold its lock.
        driver.submit(() -> new RpcCommand.Respond(received, status, payload), outcome -> {});
        ended.complete(status);
    }

    void fail(Throwable error) {
        if (!responded.compareAndSet(false, true)) return;
        failure = error;
        String message = error.toString();
        send(
                RpcStatus.FAILED,
                message.substring(0, Math.min(message.length(), MAX_ERROR_CHARS))
                        .getBytes(StandardCharsets.UTF_8));
    }

    // Fire and forget: the machine drops a response that is too late.
    // The command queue's limit does not apply, since there is one response for each request that the event loop has
    // read.
    private void send(RpcStatus status, byte[] payload) {
        driver.send(new RpcCommand.Respond(received, status, payload));
        ended.complete(status);
    }

    /** Returns how it has ended, as the tag of a metric. */
    String outcome() {
        RpcStatus status = ended.getNow(RpcStatus.TIMED_OUT);
        return status == RpcStatus.OK ? LocalMeters.OK : LocalMeters.tag(status);
    }
}
