package dev.grapevine.testkit.guarantees;

import dev.grapevine.RejectedException;
import dev.grapevine.RpcException;
import dev.grapevine.testkit.guarantees.RpcWorkload.Answered;
import dev.grapevine.testkit.guarantees.RpcWorkload.Ask;
import dev.grapevine.testkit.guarantees.RpcWorkload.AskOwner;
import dev.grapevine.testkit.guarantees.RpcWorkload.Flood;
import dev.grapevine.testkit.guarantees.RpcWorkload.Gathered;
import dev.grapevine.testkit.guarantees.RpcWorkload.Handled;
import dev.grapevine.testkit.history.Call;
import dev.grapevine.testkit.history.Checks;
import dev.grapevine.testkit.history.Disturbance.Cause;
import dev.grapevine.testkit.history.Event;
import dev.grapevine.testkit.history.History;
import dev.grapevine.testkit.history.Instance;
import dev.grapevine.testkit.history.Invariant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;

/** Requests and responses. */
final class RpcInvariants {
    /** How long a request may take in a healthy cluster. */
    private static final double PATIENCE = 2;

    private static final Set<String> NOT_HANDLED = Set.of(
            RpcException.Reason.NO_HANDLER.name(),
            RpcException.Reason.BUSY.name(),
            RpcException.Reason.NOT_OWNER.name());

    static final List<Invariant> ALL = List.of(
            new Invariant("at-most-once", RpcInvariants::atMostOnce),
            new Invariant("requests-in-order", RpcInvariants::requestsInOrder),
            new Invariant("response-is-true", RpcInvariants::responseIsTrue),
            new Invariant("not-handled-is-true", RpcInvariants::notHandledIsTrue),
            new Invariant("requests-reach-participants", RpcInvariants::requestsReachParticipants),
            Timed.invariant("chains-complete", (history, checks) -> areAnswered(history, checks, true)),
            Timed.invariant("callers-are-isolated", (history, checks) -> areAnswered(history, checks, false)),
            Timed.invariant("leaver-answers", RpcInvariants::leaverAnswers),
            new Invariant("queries-reach-all", RpcInvariants::queriesReachAll));

    private RpcInvariants() {}

    private static void atMostOnce(History history, Checks checks) {
        Map<String, List<Event<Handled>>> handled = handled(history);
        for (Call<Ask> ask : history.calls(Ask.class)) {
            String request = ask.operation().request();
            checks.require(
                    handled.getOrDefault(request, List.of()).size() <= 1,
                    ask.invokedAt(),
                    request,
                    () -> request + " was handled twice");
        }
    }

    private static void requestsInOrder(History history, Checks checks) {
        Map<String, Integer> positions = new HashMap<>();
        Map<String, Instance> senders = new HashMap<>();
        for (Call<Ask> ask : history.calls(Ask.class)) {
            if (ask.operation().isChained()) continue;
            positions.put(ask.operation().request(), positions.size());
            senders.put(ask.operation().request(), ask.caller());
        }
        Map<List<Instance>, String> latest = new HashMap<>();
        for (Event<Handled> handled : history.events(Handled.class)) {
            String request = handled.fact().request();
            Instance sender = senders.get(request);
            if (sender == null) continue;
            String before = latest.put(List.of(sender, handled.instance()), request);
            checks.require(
                    before == null || positions.getOrDefault(before, 0) <= positions.getOrDefault(request, 0),
                    handled.at(),
                    request,
                    () -> handled.instance() + " handled " + request + " after " + before);
        }
    }

    private static void responseIsTrue(History history, Checks checks) {
        Map<String, List<Event<Handled>>> handled = handled(history);
        for (Event<Answered> event : history.events(Answered.class)) {
            Answered response = event.fact();
            boolean wasHandled = handled.getOrDefault(response.request(), List.of()).stream()
                    .anyMatch(any -> any.instance().name().equals(response.member()));
            checks.require(
                    wasHandled && response.value().equals(response.request()),
                    event.at(),
                    response.request(),
                    () -> event.instance() + " got " + response);
        }
    }

    private static void notHandledIsTrue(History history, Checks checks) {
        Map<String, List<Event<Handled>>> handled = handled(history);
        BiConsumer<String, Call<?>> check = (request, call) -> {
            if (call.failure()
                    .filter(failure -> failure.is(RejectedException.class) || NOT_HANDLED.contains(failure.reason()))
                    .isPresent())
                checks.require(
                        !handled.containsKey(request), call.invokedAt(), request, () -> "it was handled, but " + call);
        };
        for (Call<Ask> call : history.calls(Ask.class))
            check.accept(call.operation().request(), call);
        for (Call<AskOwner> call : history.calls(AskOwner.class))
            check.accept(call.operation().request(), call);
    }

    private static void requestsReachParticipants(History history, Checks checks) {
        for (Call<AskOwner> call : history.calls(AskOwner.class))
            checks.require(
                    call.failure()
                            .filter(failure -> failure.reason().equals(RpcException.Reason.NO_HANDLER.name()))
                            .isEmpty(),
                    call.invokedAt(),
                    call.operation().request(),
                    call::toString);
    }

    private static void areAnswered(History history, Checks checks, boolean chains) {
        for (Call<Ask> call : history.calls(Ask.class)) {
            boolean isChain = call.operation().isChained() || call.operation().hops() > 0;
            if (isChain != chains || !history.isHealthy(call.invokedAt(), call.invokedAt() + PATIENCE)) continue;
            checks.require(
                    call.succeeded() && call.endedAt() - call.invokedAt() <= PATIENCE
                            || Excuse.OWN_FLOOD.applies(checks, floods(history, call, chains)),
                    call.invokedAt(),
                    call.operation().request(),
                    () -> call + " at " + call.endedAt() + " s");
        }
    }

    /** A chain has callers at both ends. */
    private static boolean floods(History history, Call<Ask> call, boolean isChain) {
        return history.events(Flood.class).stream()
                .anyMatch(flood -> Math.abs(flood.at() - call.invokedAt()) < 2 * RpcWorkload.TIMEOUT
                        && (flood.instance() == call.caller()
                                || isChain
                                        && flood.instance()
                                                .name()
                                                .equals(call.operation().member())));
    }

    private static void leaverAnswers(History history, Checks checks) {
        for (Call<RpcWorkload.AskLast> call : history.calls(RpcWorkload.AskLast.class)) {
            double from = call.invokedAt();
            double to = from + call.operation().timeout();
            double since = history.lastHealthy(from);
            boolean haveMet = history.instances().stream()
                            .filter(other -> other == call.caller()
                                    || (other.name().equals(call.operation().member()) && other.wasAwake(from, from)))
                            .filter(other -> other.readyAt() <= since)
                            .count()
                    == 2;
            boolean isGraceful = history.disturbances(since, to).stream()
                    .allMatch(other -> other.cause() == Cause.START || other.cause() == Cause.LEAVE);
            if (haveMet
                    && isGraceful
                    && call.caller().wasAwake(from, to)
                    && to < history.now()
                    && !hadFlood(history, from)) checks.require(call.succeeded(), from, "AskLast", call::toString);
        }
    }

    private static boolean hadFlood(History history, double at) {
        return history.events(Flood.class).stream()
                .anyMatch(flood -> Math.abs(flood.at() - at) < 2 * RpcWorkload.TIMEOUT);
    }

    private static void queriesReachAll(History history, Checks checks) {
        for (Event<Gathered> query : history.events(Gathered.class))
            if (history.isHealthy(query.fact().since(), query.at()))
                checks.require(
                        query.fact().responses() == query.fact().targets(),
                        query.at(),
                        "Gathered",
                        () -> query.instance() + " got " + query.fact());
    }

    private static Map<String, List<Event<Handled>>> handled(History history) {
        return history.events(Handled.class).stream()
                .collect(Collectors.groupingBy(event -> event.fact().request()));
    }
}
