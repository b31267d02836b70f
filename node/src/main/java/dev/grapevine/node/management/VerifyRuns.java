package dev.grapevine.node.management;

import dev.grapevine.ReplicatedState;
import dev.grapevine.Verification;
import dev.grapevine.management.ManagementException;
import dev.grapevine.management.ManagementRequest;
import dev.grapevine.management.VerifyReport;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/** Verifies the replicas for tools. A tool polls, since a verification may outlast an idle connection. Thread-safe. */
final class VerifyRuns {
    private static final long POLL_SECONDS = 5;
    private static final int MAX_RUNS = 8;

    private final ReplicatedState state;
    private final Map<Long, CompletableFuture<Verification>> runs = new ConcurrentHashMap<>();

    VerifyRuns(ReplicatedState state) {
        this.state = state;
    }

    VerifyReport poll(String self, ManagementRequest.VerifyState request) {
        if (request.timeoutMillis() <= 0) throw ManagementException.invalid("the timeout must be positive");
        if (!runs.containsKey(request.run()) && runs.size() >= MAX_RUNS) {
            runs.values().removeIf(CompletableFuture::isDone); // their tools have given up
            if (runs.size() >= MAX_RUNS) throw ManagementException.refused("too many verifications are running");
        }
        Optional<Verification> finished = runs.computeIfAbsent(
                        request.run(), run -> state.verify(Duration.ofMillis(request.timeoutMillis())))
                .thenApply(Optional::of)
                .completeOnTimeout(Optional.empty(), POLL_SECONDS, TimeUnit.SECONDS)
                .join();
        if (finished.isEmpty()) return new VerifyReport(self, false, List.of(), List.of(), List.of());
        runs.remove(request.run());
        Verification result = finished.get();
        return new VerifyReport(
                self,
                true,
                result.verified(),
                result.unverified(),
                result.differences().stream()
                        .map(found -> new VerifyReport.Difference(
                                found.collection(), found.key(), found.members(), found.isRepairable()))
                        .toList());
    }
}
