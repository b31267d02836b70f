package dev.grapevine.node.rpc;

import dev.grapevine.RejectedException;
import dev.grapevine.Subscription;
import dev.grapevine.core.RejectionReason;
import dev.grapevine.rpc.RequestReceived;
import dev.grapevine.rpc.RpcStatus;
import dev.grapevine.runtime.Driver;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Predicate;

/**
 * The RPC handlers of a node. A handler counts as missing only once the setup callback has returned. Until then a request
 * waits for its handler, as an event waits for its listener, because peers can know the node earlier: they probe the address
 * of its previous process, it contacts the peers in its data directory, and the callback may join. Thread-safe.
 */
final class HandlerRegistry {
    /** A request without a handler, which counts against the budget. */
    private record Waiting(long sequence, RequestReceived request) {}

    private final Driver driver;
    private final RequestBudget budget;
    private final LongAdder shed;
    // The rest is guarded by this, so that a new request cannot overtake one that has waited.
    private final Map<String, RpcHandler> handlers = new HashMap<>(); // never iterated
    private final Queue<Waiting> waiting =
            new PriorityQueue<>(Comparator.comparingLong(entry -> entry.request.deadlineNanos()));
    private long arrivals;
    private boolean hasSetupEnded;
    private boolean isAwaitingHandlers; // of a framework that creates the application after the node

    HandlerRegistry(Driver driver, RequestBudget budget, LongAdder shed) {
        this.driver = driver;
        this.budget = budget;
        this.shed = shed;
    }

    /** Registers a handler, and gives it the requests that wait for it. */
    synchronized Subscription add(String name, RpcHandler handler) {
        if (handlers.putIfAbsent(name, handler) != null)
            throw new RejectedException(RejectionReason.CONFLICT, "a handler named " + name + " is already registered");
        removeWaiting(request -> request.handler().equals(name)).forEach(handler::onRequestReceived);
        return () -> remove(name, handler);
    }

    private synchronized void remove(String name, RpcHandler handler) {
        handler.close();
        handlers.remove(name, handler);
    }

    synchronized void onSetupEnded() {
        hasSetupEnded = true;
        setAwaitingHandlers(isAwaitingHandlers);
    }

    synchronized void setAwaitingHandlers(boolean isAwaiting) {
        isAwaitingHandlers = isAwaiting;
        removeWaiting(request -> true).forEach(this::onRequestReceived);
    }

    /** Does not block or call application code. */
    synchronized void onRequestReceived(RequestReceived request) {
        dropTimedOut();
        RpcHandler handler = handlers.get(request.handler());
        if (handler != null) handler.onRequestReceived(request);
        else if (hasSetupEnded && !isAwaitingHandlers) reject(request, RpcStatus.NO_HANDLER);
        // The sender retries this, and so follows the key if it moves to another member meanwhile.
        else if (!request.key().isEmpty()) reject(request, RpcStatus.NOT_OWNER);
        else if (budget.tryAcquire(request.sender(), request.handler(), request.contentBytes()))
            waiting.add(new Waiting(++arrivals, request));
        else {
            shed.increment();
            reject(request, RpcStatus.BUSY);
        }
    }

    /** Otherwise these would use up the budget during a long setup. Their senders no longer wait for a response. */
    private void dropTimedOut() {
        while (!waiting.isEmpty() && waiting.element().request.deadlineNanos() <= driver.machineNanos())
            release(waiting.remove().request);
    }

    /** Removes the waiting requests that match, and returns them in the order of their arrival. */
    private List<RequestReceived> removeWaiting(Predicate<RequestReceived> filter) {
        dropTimedOut();
        List<RequestReceived> removed = waiting.stream()
                .sorted(Comparator.comparingLong(Waiting::sequence))
                .map(Waiting::request)
                .filter(filter)
                .toList();
        waiting.removeIf(entry -> filter.test(entry.request));
        removed.forEach(this::release);
        return removed;
    }

    private void release(RequestReceived request) {
        budget.release(request.sender(), request.handler(), request.contentBytes());
    }

    private void reject(RequestReceived request, RpcStatus status) {
        new IncomingCall(request, driver).reject(status);
    }
}
