package dev.grapevine.agent.discovery;

import static dev.grapevine.agent.discovery.Json.object;

import com.sun.net.httpserver.HttpExchange;
import dev.grapevine.Grapevine;
import dev.grapevine.Topic;
import dev.grapevine.membership.MembershipEvent.Isolated;
import dev.grapevine.membership.MembershipEvent.MemberChanged;
import dev.grapevine.membership.MembershipEvent.Rejoined;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * What happens in the cluster: members that come, go and fail, and events that clients fire. A browser or {@code curl}
 * can follow them live, as server-sent events.
 */
final class Events implements HttpApi.Part {
    static final List<String> PATH = List.of("v1", "events");
    private static final String LIST = "/events";
    private static final int KEPT = 256;
    private static final int MOST_BYTES = 8_192; // of an event, since every agent keeps the last ones
    private static final int MOST_WATCHERS = 100;
    private static final int MOST_WAITING = 1_000; // for one watcher that reads slowly

    private record Fired(
            @Nullable String id,
            @Nullable String name,
            @Nullable String payload) {}

    private final Catalog catalog;
    private final Topic topic;
    private final ArrayDeque<Map<String, Object>> fired = new ArrayDeque<>(); // guarded by itself
    private final CopyOnWriteArrayList<ArrayBlockingQueue<String>> watchers = new CopyOnWriteArrayList<>();
    private long clock; // guarded by fired
    private final TreeMap<Long, String> recent = new TreeMap<>(); // events as they are sent; guarded by itself

    Events(Catalog catalog) {
        this.catalog = catalog;
        Grapevine node = catalog.node;
        this.topic = node.topic("grapevine/events");
        topic.subscribe(message -> heard(message.bytes()));
        node.onMember(this::changed);
        node.listen(event -> {
            if (event instanceof Isolated || event instanceof Rejoined)
                publish("state", object("at", Instant.now().toString()));
        });
        node.services()
                .listen(service -> publish(
                        "service", object("name", service, "at", Instant.now().toString())));
    }

    private void changed(MemberChanged change) {
        publish(
                "member",
                object(
                        "member", change.member().name(),
                        "kind", change.kind().name().toLowerCase(Locale.ROOT),
                        "address", change.member().address().toString(),
                        "why", change.evidence().describe(),
                        "at", Instant.now().toString()));
    }

    private void heard(byte[] bytes) {
        if (bytes.length > 2 * MOST_BYTES) return;
        Fired event = Json.read(bytes, Fired.class);
        Map<String, Object> shown;
        synchronized (fired) {
            shown = object(
                    "ID",
                    event.id(),
                    "Name",
                    event.name(),
                    "Payload",
                    event.payload(),
                    "NodeFilter",
                    "",
                    "ServiceFilter",
                    "",
                    "TagFilter",
                    "",
                    "Version",
                    1,
                    "LTime",
                    ++clock);
            fired.add(shown);
            if (fired.size() > KEPT) fired.remove();
        }
        catalog.changes.changed(LIST);
        Map<String, Object> live = new LinkedHashMap<>(shown);
        live.put("at", Instant.now().toString());
        publish("event", live);
    }

    private void publish(String kind, Map<String, Object> event) {
        String text = "event: " + kind + "\ndata: " + new String(Json.write(event), StandardCharsets.UTF_8) + "\n";
        synchronized (recent) {
            long id = recent.isEmpty()
                    ? System.currentTimeMillis()
                    : recent.lastKey() + 1; // above those before a restart
            recent.put(id, "id: " + id + "\n" + text + "\n");
            if (recent.size() > KEPT) recent.pollFirstEntry();
            for (ArrayBlockingQueue<String> each : watchers)
                if (!each.offer(recent.lastEntry().getValue())) watchers.remove(each);
        }
    }

    /** Begins with the last events; for a client that comes again, with those that it has missed. */
    private ArrayBlockingQueue<String> watch(HttpExchange exchange) {
        String last = exchange.getRequestHeaders().getFirst("Last-Event-ID");
        synchronized (recent) {
            if (watchers.size() >= MOST_WATCHERS) throw new Refusal(429, "too many programs watch this agent");
            ArrayBlockingQueue<String> queue = new ArrayBlockingQueue<>(MOST_WAITING);
            queue.addAll(recent.tailMap(last != null && last.matches("[0-9]{1,18}") ? Long.parseLong(last) : 0, false)
                    .values());
            watchers.add(queue);
            return queue;
        }
    }

    /** Sends the last events and each new one to the client until it goes away, or reads too slowly. */
    void stream(HttpExchange exchange) throws IOException {
        ArrayBlockingQueue<String> queue = watch(exchange);
        try (OutputStream out = exchange.getResponseBody()) {
            exchange.getResponseHeaders().set("Content-Type", "text/event-stream");
            exchange.getResponseHeaders().set("Cache-Control", "no-store");
            exchange.sendResponseHeaders(200, 0);
            out.write(": the events of this cluster\n\n".getBytes(StandardCharsets.UTF_8));
            out.flush();
            while (watchers.contains(queue)) {
                String next = queue.poll(15, TimeUnit.SECONDS);
                out.write((next == null ? ":\n\n" : next).getBytes(StandardCharsets.UTF_8));
                out.flush();
            }
        } catch (InterruptedException stop) {
            Thread.currentThread().interrupt();
        } finally {
            watchers.remove(queue);
        }
    }

    /** Consul's events. */
    @Override
    public @Nullable Answer answer(Request request) throws Exception {
        if (request.path.size() < 3 || !request.path.get(1).equals("event")) return null;
        switch (request.path.get(2)) {
            case "fire" -> {
                request.checkWrites();
                byte[] payload = request.body();
                if (payload.length + request.rest(3).length() > MOST_BYTES)
                    throw new Refusal(413, "an event may have " + MOST_BYTES + " bytes: put the rest into a key");
                Fired event = new Fired(
                        UUID.randomUUID().toString(),
                        request.rest(3),
                        Base64.getEncoder().encodeToString(payload));
                topic.publish(Json.write(event)).get(10, TimeUnit.SECONDS);
                return Answer.json(object(
                        "ID", event.id(), "Name", event.name(), "Payload", event.payload(), "Version", 1, "LTime", 0));
            }
            case "list" -> {
                String name = request.query("name");
                return catalog.held(request, LIST, () -> {
                    List<Map<String, Object>> all;
                    synchronized (fired) {
                        all = new ArrayList<>(fired);
                    }
                    if (name != null && !name.isEmpty()) all.removeIf(each -> !name.equals(each.get("Name")));
                    return Answer.json(all);
                });
            }
            default -> {
                return null;
            }
        }
    }
}
