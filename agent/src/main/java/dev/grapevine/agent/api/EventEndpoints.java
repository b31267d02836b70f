package dev.grapevine.agent.api;

import dev.grapevine.Topic;
import dev.grapevine.agent.catalog.Catalog;
import dev.grapevine.agent.http.HttpException;
import dev.grapevine.agent.http.Json;
import dev.grapevine.agent.http.Request;
import dev.grapevine.agent.http.Response;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/** Consul's user events ({@code /v1/event}). */
final class EventEndpoints {
    private static final String RESOURCE = "/events";
    private static final int MAX_RECENT = 256;
    private static final int MAX_EVENT_BYTES = 8_192; // every agent keeps the recent events in memory

    /** A user event as it is published between agents. The component names are its JSON keys. */
    private record EventMessage(
            @Nullable String id,
            @Nullable String name,
            @Nullable String payload) {}

    private final ClusterEvents stream;
    private final Catalog catalog;
    private final Topic topic;
    private final ArrayDeque<Consul.UserEvent> recent = new ArrayDeque<>(); // guarded by itself
    private long eventCount; // guarded by recent

    EventEndpoints(Catalog catalog, ClusterEvents stream) {
        this.catalog = catalog;
        this.stream = stream;
        this.topic = catalog.node().topic("grapevine/events");
        topic.subscribe(message -> onUserEvent(message.bytes()));
    }

    Response fire(Request request) throws IOException, ExecutionException, InterruptedException, TimeoutException {
        String name = request.pathParam();
        byte[] body = request.body();
        if (body.length + name.length() > MAX_EVENT_BYTES)
            throw new HttpException(
                    413, "the event exceeds " + MAX_EVENT_BYTES + " bytes: store large data under a key");
        String id = UUID.randomUUID().toString();
        String payload = Base64.getEncoder().encodeToString(body);
        topic.publish(Json.write(new EventMessage(id, name, payload))).get(10, TimeUnit.SECONDS);
        return Consul.json(new Consul.FiredEvent(id, name, payload, 1, 0));
    }

    Response list(Request request) throws InterruptedException {
        String name = request.query("name");
        return BlockingQuery.run(catalog, request, RESOURCE, () -> {
            List<Consul.UserEvent> events;
            synchronized (recent) {
                events = new ArrayList<>(recent);
            }
            if (!name.isEmpty()) events.removeIf(event -> !name.equals(event.name()));
            return Consul.json(events);
        });
    }

    private void onUserEvent(byte[] bytes) {
        if (bytes.length > 2 * MAX_EVENT_BYTES) return;
        EventMessage event = Json.read(bytes, EventMessage.class);
        String payload = event.payload();
        synchronized (recent) {
            recent.add(new Consul.UserEvent(event.id(), event.name(), payload, "", "", "", 1, ++eventCount));
            if (recent.size() > MAX_RECENT) recent.remove();
        }
        catalog.index().markChanged(RESOURCE);
        stream.userEvent(
                String.valueOf(event.id()),
                String.valueOf(event.name()),
                payload == null ? new byte[0] : Base64.getDecoder().decode(payload));
    }
}
