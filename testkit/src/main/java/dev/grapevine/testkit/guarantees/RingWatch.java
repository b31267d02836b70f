package dev.grapevine.testkit.guarantees;

import dev.grapevine.Ring;
import dev.grapevine.testkit.faults.Run;
import dev.grapevine.testkit.history.Event;
import dev.grapevine.testkit.history.History;
import dev.grapevine.testkit.history.Instance;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;

/** Records why an exclusive ring is unavailable, and restarts it as an operator would. */
@SuppressWarnings("FutureReturnValueIgnored") // the ring shows whether it has helped
final class RingWatch {
    /** Why the ring is unavailable; empty once it is available again. */
    record Unavailable(String ring, String reason) {}

    /** The operator has removed the members that the ring says it lacks. */
    record ForcedLeaves(String ring, List<String> members) {}

    private static final Pattern POD = Pattern.compile("\\bpod\\d+\\b");
    private static final int ROUNDS = 8; // a reason names only the first few

    private final Map<Instance, String> reasons = new HashMap<>();
    private final Map<Event<?>, Integer> rounds = new HashMap<>(); // by the arrival of an operator

    void sample(Instance instance, Ring ring) {
        String reason = ring.unavailableReason().orElse("");
        if (!reason.equals(Objects.toString(reasons.put(instance, reason), "")))
            instance.record(new Unavailable(ring.name(), reason));
        History history = instance.history();
        if (reason.isEmpty() || instance.pod().hasArbiter()) return;
        Optional<Event<Run.OperatorArrives>> arrival = history.events(Run.OperatorArrives.class).reversed().stream()
                .filter(event -> event.instance() == instance)
                .findFirst()
                .filter(event -> history.isHealthy(event.at(), history.now()));
        if (arrival.isEmpty() || rounds.merge(arrival.get(), 1, Integer::sum) > ROUNDS) return;
        List<String> dead = POD.matcher(reason)
                .results()
                .map(java.util.regex.MatchResult::group)
                .filter(name -> history.running().stream()
                        .noneMatch(running -> running.name().equals(name)))
                .toList();
        dead.forEach(instance.node()::forceLeave);
        if (!dead.isEmpty()) instance.record(new ForcedLeaves(ring.name(), dead));
    }

    boolean isStopped(Instance instance) {
        return !reasons.getOrDefault(instance, "").isEmpty();
    }

    /** Returns what the processes that ran at a time said last about a ring. */
    static List<String> reasons(History history, String ring, double at) {
        Map<Instance, String> latest = new LinkedHashMap<>();
        for (Event<Unavailable> event : history.events(Unavailable.class))
            if (event.at() <= at
                    && event.instance().endedAt() >= at
                    && event.fact().ring().equals(ring))
                latest.put(event.instance(), event.fact().reason());
        return latest.values().stream().filter(reason -> !reason.isEmpty()).toList();
    }
}
