package dev.grapevine.redis;

import dev.grapevine.core.Effect;
import dev.grapevine.redis.RedisEvent.Happened;
import dev.grapevine.redis.RedisEvent.Kind;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Tells the application what happens, and remembers it for each node. */
final class Journal {
    private static final int MOST_REMEMBERED = 32; // for each node
    private static final int MOST_NODES = 2_000;
    private static final long STORY_MILLIS = 300_000;

    private final Context context;
    private final Map<String, ArrayDeque<Happened>> pasts = new LinkedHashMap<>(); // by id

    Journal(Context context) {
        this.context = context;
    }

    void note(Kind kind, ClusterNode node, String sentence, List<String> evidence) {
        Happened happened =
                new Happened(context.wall(context.now()), kind, node.name(), sentence, List.copyOf(evidence));
        ArrayDeque<Happened> past = pasts.computeIfAbsent(node.id, none -> new ArrayDeque<>());
        past.add(happened);
        if (past.size() > MOST_REMEMBERED) past.remove();
        if (pasts.size() > MOST_NODES) pasts.remove(pasts.keySet().iterator().next());
        context.add(new Effect.Publish(happened));
    }

    List<Happened> past(ClusterNode node) {
        ArrayDeque<Happened> past = pasts.get(node.id);
        return past == null ? List.of() : List.copyOf(past);
    }

    /** The steps that led from the first doubt about a master to its replacement. */
    List<String> story(ClusterNode master, ClusterNode replica) {
        List<Happened> steps = new ArrayList<>();
        for (Happened each : past(master))
            switch (each.kind()) {
                case SUSPECTED, FAILED, REPLACED, PAUSED -> steps.add(each);
                case CLEARED, RETURNED, PROMOTED -> steps.clear();
                default -> {} // not part of it
            }
        for (Happened each : past(replica)) if (each.kind() == Kind.VOTES_ASKED) steps.add(each);
        long since = context.wall(context.now()) - STORY_MILLIS;
        steps.removeIf(each -> each.epochMillis() < since);
        steps.sort(Comparator.comparing(Happened::epochMillis));
        return steps.stream()
                .map(each -> time(each.epochMillis()) + " " + each.sentence())
                .toList();
    }

    /** A moment for people, in UTC: {@code 17:03:59.120}. */
    static String time(long epochMillis) {
        return Instant.ofEpochMilli(epochMillis).toString().substring(11).replace("Z", "");
    }
}
