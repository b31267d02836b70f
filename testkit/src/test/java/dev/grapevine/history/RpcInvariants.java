package dev.grapevine.history;

import dev.grapevine.RejectedException;
import dev.grapevine.Response;
import dev.grapevine.RpcException;
import dev.grapevine.history.RpcWorkload.Ask;
import dev.grapevine.history.RpcWorkload.AskOwner;
import dev.grapevine.history.RpcWorkload.Flood;
import dev.grapevine.history.RpcWorkload.Handled;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;

/** Requests and responses. */
final class RpcInvariants {
    /** How long a request may take in a healthy cluster. */
    static final double PATIENCE = 2;

    private static final Set<RpcException.Reason> NOT_HANDLED =
            EnumSet.of(RpcException.Reason.NO_HANDLER, RpcException.Reason.BUSY, RpcException.Reason.NOT_OWNER);

    static final List<Invariant> ALL = List.of(
            new Invariant("at-most-once", RpcInvariants::atMostOnce),
            new Invariant("requests-in-order", RpcInvariants::requestsInOrder),
            new Invariant("response-is-true", RpcInvariants::responseIsTrue),
            new Invariant("not-handled-is-true", RpcInvariants::notHandledIsTrue),
            new Invariant("requests-reach-participants", RpcInvariants::requestsReachParticipants),
            new Invariant("chains-complete", (history, checks) -> answered(history, checks, true)),
            new Invariant("callers-are-isolated", (history, checks) -> answered(history, checks, false)));

    private RpcInvariants() {}

    private static void atMostOnce(History history, Checks checks) {
        Map<String, List<Event<Handled>>> handled = handled(history);
        for (Event<Ask> ask : history.events(Ask.class))
            checks.require(
                    handled.getOrDefault(ask.fact().request(), List.of()).size() <= 1,
                    ask,
                    ask.fact().request(),
                    () -> "handled twice");
    }

    private static void requestsInOrder(History history, Checks checks) {
        Map<String, List<Event<Handled>>> handled = handled(history);
        Map<List<Instance>, Event<Handled>> latest = new HashMap<>();
        for (Event<Ask> ask : history.events(Ask.class)) {
            if (ask.fact().chained()) continue;
            for (Event<Handled> now : handled.getOrDefault(ask.fact().request(), List.of())) {
                Event<Handled> before = latest.put(List.of(ask.instance(), now.instance()), now);
                checks.require(
                        before == null || before.fact().turn() < now.fact().turn(),
                        now,
                        ask.fact().request(),
                        () -> "it overtook\n" + before);
            }
        }
    }

    private static void responseIsTrue(History history, Checks checks) {
        Map<String, List<Event<Handled>>> handled = handled(history);
        forAllRequests(history, (request, call) -> {
            if (!(call.result instanceof Response<?> response)) return;
            boolean wasHandled = handled.getOrDefault(request, List.of()).stream()
                    .anyMatch(event -> event.instance().name.equals(response.member()));
            checks.require(wasHandled && response.value().equals(request), call.invocation, request, call::outcome);
        });
    }

    private static void notHandledIsTrue(History history, Checks checks) {
        Map<String, List<Event<Handled>>> handled = handled(history);
        forAllRequests(history, (request, call) -> {
            if (call.error instanceof RejectedException
                    || call.error instanceof RpcException e && NOT_HANDLED.contains(e.reason()))
                checks.require(
                        !handled.containsKey(request),
                        call.invocation,
                        request,
                        () -> "it was handled, but " + call.outcome());
        });
    }

    private static void requestsReachParticipants(History history, Checks checks) {
        for (Call<AskOwner> call : history.calls(AskOwner.class))
            checks.require(
                    !(call.error instanceof RpcException e && e.reason() == RpcException.Reason.NO_HANDLER),
                    call.invocation,
                    call.operation.request(),
                    call::outcome);
    }

    private static void answered(History history, Checks checks, boolean chains) {
        for (Call<Ask> call : history.calls(Ask.class)) {
            boolean isChain = call.operation.chained() || call.operation.hops() > 0;
            if (isChain != chains || !history.isHealthy(call.invokedAt, call.invokedAt + PATIENCE)) continue;
            // A caller's own flood may delay it, and a chain has callers at both ends.
            boolean floods = history.events(Flood.class).stream()
                    .anyMatch(flood -> Math.abs(flood.at() - call.invokedAt) < 2 * RpcWorkload.TIMEOUT
                            && (flood.instance() == call.caller
                                    || chains && flood.instance().name.equals(call.operation.member())));
            if (!floods)
                checks.require(
                        call.succeeded() && call.endedAt - call.invokedAt <= PATIENCE,
                        call.invocation,
                        call.operation.request(),
                        () -> call.outcome() + " at " + call.endedAt);
        }
    }

    private static void forAllRequests(History history, BiConsumer<String, Call<?>> action) {
        for (Call<Ask> call : history.calls(Ask.class)) action.accept(call.operation.request(), call);
        for (Call<AskOwner> call : history.calls(AskOwner.class)) action.accept(call.operation.request(), call);
    }

    private static Map<String, List<Event<Handled>>> handled(History history) {
        return history.events(Handled.class).stream()
                .collect(Collectors.groupingBy(event -> event.fact().request()));
    }
}
