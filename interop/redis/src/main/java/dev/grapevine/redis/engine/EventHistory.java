package dev.grapevine.redis.engine;

import dev.grapevine.core.Effect;
import dev.grapevine.redis.RedisEvent.ClusterEvent;
import dev.grapevine.redis.RedisEvent.Kind;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Publishes cluster events and keeps a bounded history for each node. */
final class EventHistory {
    private static final int MAX_EVENTS = 32; // for each node
    private static final int MAX_NODES = 2_000;
    private static final long TIMELINE_MILLIS = 300_000;

    private final RedisContext context;
    private final Map<String, ArrayDeque<ClusterEvent>> histories = new LinkedHashMap<>(); // by id

    EventHistory(RedisContext context) {
        this.context = context;
    }

    void record(Kind kind, ClusterNode node, String message, List<String> evidence) {
        ClusterEvent event = new ClusterEvent(
                context.toEpochMillis(context.now()), kind, node.name(), message, List.copyOf(evidence));
        ArrayDeque<ClusterEvent> history = histories.computeIfAbsent(node.id, id -> new ArrayDeque<>());
        history.add(event);
        if (history.size() > MAX_EVENTS) history.remove();
        if (histories.size() > MAX_NODES)
            histories.remove(histories.keySet().iterator().next());
        context.add(new Effect.Publish(event));
    }

    List<ClusterEvent> history(ClusterNode node) {
        ArrayDeque<ClusterEvent> history = histories.get(node.id);
        return history == null ? List.of() : List.copyOf(history);
    }

    /** Returns the events from the first suspicion of a master to its replacement. */
    List<String> failoverTimeline(ClusterNode master, ClusterNode replica) {
        List<ClusterEvent> steps = new ArrayList<>();
        for (ClusterEvent event : history(master))
            switch (event.kind()) {
                case SUSPECTED, FAILED, REPLACED, PAUSED -> steps.add(event);
                case CLEARED, RECOVERED, PROMOTED -> steps.clear();
                default -> {} // unrelated to the failover
            }
        for (ClusterEvent event : history(replica)) if (event.kind() == Kind.VOTES_REQUESTED) steps.add(event);
        long since = context.toEpochMillis(context.now()) - TIMELINE_MILLIS;
        steps.removeIf(event -> event.epochMillis() < since);
        steps.sort(Comparator.comparing(ClusterEvent::epochMillis));
        return steps.stream()
                .map(event -> formatTime(event.epochMillis()) + " " + event.message())
                .toList();
    }

    /** Formats a time of day in UTC: {@code 17:03:59.120}. */
    static String formatTime(long epochMillis) {
        return Instant.ofEpochMilli(epochMillis).toString().substring(11).replace("Z", "");
    }
}
