package dev.grapevine;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import dev.grapevine.core.RejectionReason;
import dev.grapevine.rpc.RequestReceived;
import dev.grapevine.rpc.RpcCommand;
import dev.grapevine.rpc.RpcProtocol;
import dev.grapevine.rpc.RpcStatus;
import dev.grapevine.runtime.Driver;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/**
 * Sends RPC requests and dispatches incoming ones to their handlers. Requests with the same sender,
 * handler and {@link RequestDepth} are handled sequentially, and all others in parallel, independently of the listeners.
 */
final class RpcDispatcher {
    private final Driver driver;
    private final KeyedExecutor executor;
    private final RingRegistry rings;
    private final Map<String, Consumer<IncomingCall>> handlers = new ConcurrentHashMap<>();
    private final RequestBudget outgoing;
    private final RequestBudget incoming;

    /** @param bufferBytes see {@link dev.grapevine.stack.ProtocolSettings#bufferBytes} */
    RpcDispatcher(Driver driver, RingRegistry rings, long bufferBytes) {
        this.outgoing = new RequestBudget(2 * bufferBytes);
        this.incoming = new RequestBudget(2 * bufferBytes);
        this.driver = driver;
        this.executor = new KeyedExecutor(driver.executor());
        this.rings = rings;
    }

    /** @param key the ring key; empty if the request is addressed to the member by name */
    CompletableFuture<Response<byte[]>> request(
            String member, String handler, String key, byte[] payload, Duration timeout) {
        Objects.requireNonNull(member, "member must not be null");
        return send(member, handler, key, payload, NANOSECONDS.convert(timeout)).thenApply(reply -> {
            RpcProtocol.Result result = (RpcProtocol.Result) reply;
            if (result.status() == RpcStatus.OK) return new Response<>(member, result.payload());
            throw new RpcException(
                    member,
                    handler,
                    RpcException.Reason.valueOf(result.status().name()),
                    new String(result.payload(), StandardCharsets.UTF_8));
        });
    }

    private CompletableFuture<Object> send(
            String member, String handler, String key, byte[] payload, long timeoutNanos) {
        CompletableFuture<Object> reply = driver.promise();
        int bytes = payload.length;
        if (!outgoing.tryAcquire(member, handler, bytes)) {
            reply.completeExceptionally(new RejectedException(
                    RejectionReason.OVERLOADED, RpcProtocol.queueFull(member, outgoing.heldBy(member, handler))));
            return reply;
        }
        int depth = RequestDepth.current();
        boolean wasOpen = !driver.closed().isDone();
        driver.command(new RpcCommand.Request(member, handler, key, payload.clone(), timeoutNanos, depth))
                .whenComplete((result, error) -> {
                    outgoing.release(member, handler, bytes);
                    RequestDepth.run(
                            depth,
                            () -> { // dependent stages continue the chain
                                if (error == null) reply.complete(result);
                                // A rejection would claim that the request was not handled.
                                else if (wasOpen && isClosed(error))
                                    reply.completeExceptionally(
                                            new RpcException(member, handler, RpcException.Reason.ABORTED, ""));
                                else reply.completeExceptionally(error);
                            });
                });
        return reply;
    }

    private static boolean isClosed(Throwable error) {
        return error instanceof RejectedException rejected && rejected.reason() == RejectionReason.CLOSED;
    }

    Subscription register(String name, Consumer<IncomingCall> handler) {
        RejectedException.throwIfClosed(driver, "register handler " + name);
        if (handlers.putIfAbsent(name, handler) != null)
            throw new RejectedException(RejectionReason.CONFLICT, "a handler named " + name + " is already registered");
        try {
            if (!driver.post(new RpcCommand.SetHandler(name, true))
                    && !driver.closed().isDone())
                throw new RejectedException(
                        RejectionReason.OVERLOADED, "cannot register handler " + name + ": command queue is full");
            driver.read(() -> name); // barrier: the handler is registered when this method returns
        } catch (RejectedException e) {
            handlers.remove(name);
            throw e;
        }
        return () -> {
            if (handlers.remove(name, handler)) driver.post(new RpcCommand.SetHandler(name, false));
        };
    }

    /** Queues an incoming request. Called on the event loop. */
    void onRequestReceived(RequestReceived received) {
        String sender = received.sender();
        int bytes = received.payload().length;
        if (!incoming.tryAcquire(sender, received.handler(), bytes)) {
            new IncomingCall(received, driver).rejectBusy();
            return;
        }
        String queue = received.depth() + " " + sender.length() + " " + sender + received.handler();
        executor.execute(queue, () -> {
            try {
                RequestDepth.run(RequestDepth.below(received.depth()), () -> handle(received));
            } finally {
                incoming.release(sender, received.handler(), bytes);
            }
        });
    }

    private void handle(RequestReceived received) {
        // Shed requests whose sender has timed out, or an overloaded member would never catch up.
        if (driver.machineNanos() >= received.deadlineNanos()) return;
        IncomingCall request = new IncomingCall(received, driver);
        Ring ring = received.key().isEmpty() ? null : rings.find(received.handler());
        if (!received.key().isEmpty() && (ring == null || !ring.beginRequest(received.key()))) {
            request.rejectNotOwner();
            return;
        }
        Consumer<IncomingCall> handler = handlers.get(received.handler());
        try {
            if (handler == null) throw new IllegalStateException("the handler was closed");
            handler.accept(request);
            if (!request.hasResponded()) throw new IllegalStateException("the handler returned without responding");
        } catch (RuntimeException e) {
            request.fail(e); // reported to the sender
        } catch (Error e) {
            request.fail(e);
            throw e;
        } finally {
            if (ring != null) ring.endRequest(received.key());
        }
    }
}
