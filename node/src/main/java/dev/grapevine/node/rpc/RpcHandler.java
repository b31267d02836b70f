package dev.grapevine.node.rpc;

import dev.grapevine.Metric;
import dev.grapevine.node.metrics.LocalMeters;
import dev.grapevine.node.ring.LocalRing;
import dev.grapevine.node.ring.RingRegistry;
import dev.grapevine.rpc.RequestReceived;
import dev.grapevine.rpc.RpcStatus;
import dev.grapevine.runtime.Driver;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A registered RPC handler: calls it when the {@link RequestScheduler} says so, and follows each request to its end. */
final class RpcHandler {
    private final Driver driver;
    private final RingRegistry rings;
    private final LocalMeters meters;
    private final LongAdder shed;
    private final RequestBudget budget;
    private final Consumer<IncomingCall> handler;
    private final RequestScheduler scheduler;
    private volatile boolean isClosed;

    RpcHandler(
            Driver driver,
            RingRegistry rings,
            LocalMeters meters,
            LongAdder shed,
            RequestBudget budget,
            ConcurrencyLimit limit,
            Consumer<IncomingCall> handler) {
        this.driver = driver;
        this.rings = rings;
        this.meters = meters;
        this.shed = shed;
        this.budget = budget;
        this.handler = handler;
        scheduler = new RequestScheduler(limit, driver::machineNanos, this::start, this::shed);
    }

    /** Called on the event loop. */
    void onRequestReceived(RequestReceived request) {
        if (budget.tryAcquire(request.sender(), request.handler(), request.contentBytes())) scheduler.add(request);
        else reject(request, RpcStatus.BUSY);
    }

    /** Rejects the requests that have not started, when their turn comes. */
    void close() {
        isClosed = true;
    }

    private void shed(RequestReceived request) {
        release(request);
        reject(request, RpcStatus.BUSY);
    }

    private void start(RequestScheduler.Task task) {
        driver.executor()
                .execute(() ->
                        RequestDepth.run(RequestDepth.below(task.request.depth()), task::onSend, () -> run(task)));
    }

    private void run(RequestScheduler.Task task) {
        RequestReceived request = task.request;
        LocalRing ring = request.key().isEmpty() ? null : rings.find(request.handler());
        if (driver.machineNanos() >= request.deadlineNanos()) skip(task, RpcStatus.BUSY);
        else if (request.key().isEmpty() || ring != null && ring.beginRequest(request.key())) handle(task, ring);
        else skip(task, RpcStatus.NOT_OWNER);
    }

    private void skip(RequestScheduler.Task task, RpcStatus status) {
        release(task.request);
        reject(task.request, status);
        task.onReturned();
        task.onEnded(false);
    }

    private void handle(RequestScheduler.Task task, @Nullable LocalRing ring) {
        long startNanos = meters.start();
        IncomingCall call = new IncomingCall(task.request, driver);
        if (ring != null) ring.listeners().enter();
        try {
            if (isClosed) call.reject(RpcStatus.NO_HANDLER);
            else handler.accept(call);
        } catch (Exception e) { // a handler in Kotlin may throw a checked one
            call.fail(e); // reported to the sender
        } catch (Error e) {
            call.fail(e);
            throw e;
        } finally {
            if (ring != null) ring.listeners().exit();
            task.onReturned();
            call.whenEnded(() -> {
                if (ring != null) ring.listeners().endRequest(task.request.key());
                release(task.request);
                task.onEnded(true);
                if (meters.isObserved())
                    meters.stop(Metric.RPC_SERVER_REQUESTS, startNanos, task.request.handler(), call.outcome());
            });
        }
    }

    private void release(RequestReceived request) {
        budget.release(request.sender(), request.handler(), request.contentBytes());
    }

    private void reject(RequestReceived request, RpcStatus status) {
        if (status == RpcStatus.BUSY) shed.increment();
        new IncomingCall(request, driver).reject(status);
    }
}
