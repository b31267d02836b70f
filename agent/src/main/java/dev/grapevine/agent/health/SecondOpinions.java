package dev.grapevine.agent.health;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.RpcException;
import dev.grapevine.RpcMethod;
import dev.grapevine.Service.Health;
import dev.grapevine.agent.http.Json;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;

/** Has other agents repeat a probe that failed, like SWIM's indirect probes, and repeats theirs. */
final class SecondOpinions {
    private static final Duration TIMEOUT_MARGIN = Duration.ofSeconds(5);
    private static final Duration MAX_TIMEOUT = Duration.ofHours(1); // of an RPC

    private final String self;
    private final RpcMethod<String, byte[]> method;

    /**
     * The outcome of one run of a check.
     *
     * @param result the first that was not critical, or else this agent's
     * @param probedBy whose result it is
     * @param witnesses the other agents that found the check critical
     * @param silent how many were asked, and did not respond
     */
    record Round(CheckResult result, String probedBy, Set<String> witnesses, int silent) {
        /** Returns whether most of the agents that were asked agree, or there provably is no other agent. */
        boolean confirmsFailure(boolean areAllMembersAlive) {
            return result.health() == Health.CRITICAL
                    && (witnesses.size() > silent || (silent == 0 && areAllMembersAlive));
        }
    }

    SecondOpinions(Grapevine node, CheckRunner runner) {
        self = node.name();
        method = node.rpc().method("grapevine/external-probe", Codec.STRING, Codec.BYTES);
        // Not on the runner's workers, where targets that hang would delay this agent's own checks. RPC also drops the
        // requests that nobody waits for any more.
        method.onRequest(CheckRunner.MAX_CONCURRENT_CHECKS, request -> {
            try {
                request.respond(Json.write(runner.probeHere(parse(request.value()))));
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                request.fail(e);
            }
        });
    }

    /** Validates a definition again, since any member can send one or write one to the replicated state. */
    static CheckSpec parse(String definition) {
        return ExternalRegistration.requireRunnable(ExternalRegistration.parse(definition.getBytes(UTF_8)));
    }

    /** Asks these members at once. The future never fails. */
    CompletableFuture<Round> ask(List<String> members, String definition, Duration probeTimeout, CheckResult own) {
        Duration timeout = Collections.min(List.of(probeTimeout.plus(TIMEOUT_MARGIN), MAX_TIMEOUT));
        CompletableFuture<Round> round = new CompletableFuture<>();
        Set<String> witnesses = ConcurrentHashMap.newKeySet();
        AtomicInteger silent = new AtomicInteger();
        List<CompletableFuture<Void>> requests = new ArrayList<>();
        for (String member : members)
            requests.add(method.request(member, definition, timeout)
                    .thenAccept(response -> {
                        CheckResult result = Json.read(response.value(), CheckResult.class);
                        switch (result.health()) {
                            case PASSING, WARNING ->
                                round.complete(new Round(overruling(own, member, result), member, Set.of(), 0));
                            case CRITICAL -> witnesses.add(member);
                        }
                    })
                    .whenComplete((done, failure) -> {
                        if (failure != null && !isNoAgent(failure)) silent.incrementAndGet();
                    }));
        CompletableFuture.allOf(requests.toArray(CompletableFuture<?>[]::new))
                .whenComplete((done, failure) -> round.complete(new Round(own, self, witnesses, silent.get())));
        return round;
    }

    private CheckResult overruling(CheckResult own, String member, CheckResult other) {
        return new CheckResult(
                other.health(),
                "fails from " + self + " (" + own.output() + "), but not from " + member + ": " + other.output());
    }

    private static boolean isNoAgent(Throwable failure) {
        return failure.getCause() instanceof RpcException rpc && rpc.reason() == RpcException.Reason.NO_HANDLER;
    }
}
