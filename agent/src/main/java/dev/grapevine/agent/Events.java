package dev.grapevine.agent;

import static dev.grapevine.agent.http.Json.object;

import dev.grapevine.Grapevine;
import dev.grapevine.Topic;
import dev.grapevine.agent.http.ApiServer;
import dev.grapevine.agent.http.ClusterEvent;
import dev.grapevine.agent.http.EventStream;
import dev.grapevine.agent.http.HttpException;
import dev.grapevine.agent.http.Json;
import dev.grapevine.agent.http.Request;
import dev.grapevine.agent.http.Response;
import dev.grapevine.membership.MembershipEvent.Isolated;
import dev.grapevine.membership.MembershipEvent.MemberChanged;
import dev.grapevine.membership.MembershipEvent.Rejoined;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** What happens in the cluster: members that come, go and fail, services that change, and events that clients fire. */
final class Events implements ApiServer.Part {
    private static final String LIST = "/events";
    private static final int KEPT = 256;
    private static final int MOST_BYTES = 8_192; // of an event, since every agent keeps the last ones

    private record Fired(
            @Nullable String id,
            @Nullable String name,
            @Nullable String payload) {}

    final EventStream stream = new EventStream();

    private final Catalog catalog;
    private final Topic topic;
    private final ArrayDeque<Map<String, Object>> fired = new ArrayDeque<>(); // guarded by itself
    private long clock; // guarded by fired

    Events(Catalog catalog) {
        this.catalog = catalog;
        Grapevine node = catalog.node;
        this.topic = node.topic("grapevine/events");
        topic.subscribe(message -> heard(message.bytes()));
        node.onMember(this::changed);
        node.listen(event -> {
            if (event instanceof Isolated) now("state", "isolated", node.name(), "nobody answers this agent");
            if (event instanceof Rejoined again) now("state", "rejoined", node.name(), again.from() + " answers again");
        });
        node.services().listen(service -> now("service", "changed", service, "other instances, or another health"));
    }

    private void now(String type, String kind, String subject, String sentence) {
        stream.publish(type, new ClusterEvent(ClusterEvent.now(), kind, subject, sentence, List.of()));
    }

    private void changed(MemberChanged change) {
        String why = change.evidence().describe(); // time and status, a colon, the verdict, and what is behind it
        List<String> parts = List.of(why.substring(why.indexOf(": ") + 2).split("; "));
        stream.publish(
                "member",
                new ClusterEvent(
                        change.evidence().at().toString(),
                        change.kind().name().toLowerCase(Locale.ROOT),
                        change.member().name(),
                        parts.getFirst(),
                        parts.subList(1, parts.size())));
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
        String payload = event.payload();
        stream.publish(
                "event",
                ClusterEvent.userEvent(
                        ClusterEvent.now(),
                        String.valueOf(event.name()),
                        payload == null ? "" : new String(Base64.getDecoder().decode(payload), StandardCharsets.UTF_8),
                        "its ID is " + event.id()));
    }

    /** Consul's events. */
    @Override
    public @Nullable Response answer(Request request) throws Exception {
        if (request.path.size() < 3 || !request.path.get(1).equals("event")) return null;
        switch (request.path.get(2)) {
            case "fire" -> {
                request.checkWrites();
                byte[] payload = request.body();
                if (payload.length + request.rest(3).length() > MOST_BYTES)
                    throw new HttpException(413, "an event may have " + MOST_BYTES + " bytes: put the rest into a key");
                Fired event = new Fired(
                        UUID.randomUUID().toString(),
                        request.rest(3),
                        Base64.getEncoder().encodeToString(payload));
                topic.publish(Json.write(event)).get(10, TimeUnit.SECONDS);
                return Response.json(object(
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
                    return Response.json(all);
                });
            }
            default -> {
                return null;
            }
        }
    }
}
