package dev.grapevine.agent;

import static dev.grapevine.agent.http.Json.object;

import dev.grapevine.Grapevine;
import dev.grapevine.Request;
import dev.grapevine.agent.http.Json;
import dev.grapevine.core.Event;
import dev.grapevine.membership.Member;
import dev.grapevine.topic.TopicEvent.Delivered;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The way of a message through the spanning tree. Each agent remembers from which member it received the last messages,
 * and when, and tells others that ask. Their clocks may differ, so an agent answers how long ago that was. The asker
 * counts from the middle of its call (Cristian, "Probabilistic clock synchronization", 1989).
 */
final class Deliveries {
    private static final String HANDLER = "grapevine/delivery";
    private static final int KEPT = 256;

    /** How a message came to a member; {@code from} is empty at its publisher. */
    private record Arrival(String from, int hops, long agoNanos) {}

    private record Wanted(String topic, String origin, long sequence) {}

    private final Grapevine node;
    private final ArrayDeque<Delivered> last = new ArrayDeque<>(); // guarded by itself

    Deliveries(Grapevine node) {
        this.node = node;
        node.listen(this::happened);
        node.rpc().onRequest(HANDLER, this::answer);
    }

    private void happened(Event event) {
        if (!(event instanceof Delivered delivered)) return;
        // Its bytes may be many, and nobody asks for them here.
        Delivered light = new Delivered(
                delivered.publisher(),
                delivered.sequence(),
                new byte[0],
                delivered.from(),
                delivered.hops(),
                delivered.atNanos());
        synchronized (last) {
            last.add(light);
            if (last.size() > KEPT) last.remove();
        }
    }

    private void answer(Request call) {
        Arrival arrival = arrival(Json.read(call.bytes(), Wanted.class));
        if (arrival != null) call.respond(Json.write(arrival));
    }

    private @Nullable Arrival arrival(Wanted wanted) {
        synchronized (last) {
            for (Delivered each : last)
                if (each.sequence() == wanted.sequence()
                        && each.publisher().topic().equals(wanted.topic())
                        && each.publisher().origin().equals(wanted.origin()))
                    return new Arrival(
                            each.hops() == 0 ? "" : name(each),
                            each.hops(),
                            System.nanoTime() - node.startNanos() - each.atNanos());
        }
        return null;
    }

    private String name(Delivered delivered) {
        return node.members().stream()
                .filter(each -> each.address().equals(delivered.from()))
                .map(Member::name)
                .findFirst()
                .orElse(delivered.from().toString());
    }

    /** Which agent had a message of this node when, and from which member; the earliest first. */
    List<Map<String, Object>> of(String topic, long sequence, long publishedNanos) {
        byte[] question = Json.write(new Wanted(topic, node.name(), sequence));
        List<Map<String, Object>> found = Agents.ask(node, HANDLER, question, (answer, askedNanos) -> {
            if (answer.bytes().length == 0) return null; // it was too long ago
            Arrival arrival = Json.read(answer.bytes(), Arrival.class);
            return object(
                    "member",
                    answer.member(),
                    "from",
                    arrival.from().isEmpty() ? null : arrival.from(),
                    "hops",
                    arrival.hops(),
                    "millis",
                    Math.max(0, askedNanos - publishedNanos - arrival.agoNanos()) / 1e6);
        });
        // The times are estimates, so a member might seem to have had the message before its sender.
        found.sort(Comparator.comparing(each -> (Integer) each.get("hops")));
        Map<Object, Double> had = new HashMap<>();
        for (Map<String, Object> each : found) {
            double millis = Math.max(millis(each), had.getOrDefault(each.get("from"), 0.0));
            each.put("millis", millis);
            had.put(each.get("member"), millis);
        }
        found.sort(Comparator.comparing(Deliveries::millis));
        return found;
    }

    private static double millis(Map<String, Object> arrival) {
        return (Double) Objects.requireNonNull(arrival.get("millis"));
    }
}
