package dev.grapevine.agent.api;

import static java.util.Objects.requireNonNullElse;

import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import dev.grapevine.Codec;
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
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/** Consul's user events ({@code /v1/event}). */
final class EventEndpoints {
    private static final String RESOURCE = "/events";
    private static final Pattern UUID_TEXT = Pattern.compile("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}");
    private static final int MAX_RECENT = 256;
    private static final int MAX_EVENT_BYTES = 8_192; // every agent keeps the recent events in memory

    /** A user event as it is published between agents. The component names are its JSON keys. */
    private record EventMessage(
            @Nullable String id,
            @Nullable String name,
            @Nullable String payload,
            @Nullable String node,
            @Nullable String service,
            @Nullable String tag) {}

    /** An event in Consul's API. The filters are regular expressions; the payload is in Base64, and null if empty. */
    private record UserEvent(
            String id,
            String name,
            @Nullable String payload,
            String nodeFilter,
            String serviceFilter,
            String tagFilter,
            int version,
            long lTime) {
        static UserEvent of(EventMessage message, long time) {
            return new UserEvent(
                    requireNonNullElse(message.id(), ""),
                    requireNonNullElse(message.name(), ""),
                    "".equals(message.payload()) ? null : message.payload(),
                    requireNonNullElse(message.node(), ""),
                    requireNonNullElse(message.service(), ""),
                    requireNonNullElse(message.tag(), ""),
                    1,
                    time);
        }
    }

    private final ClusterEvents stream;
    private final Catalog catalog;
    private final Topic<byte[]> topic;
    private final ArrayDeque<UserEvent> recent = new ArrayDeque<>(); // guarded by itself
    private long eventCount; // guarded by recent

    EventEndpoints(Catalog catalog, ClusterEvents stream) {
        this.catalog = catalog;
        this.stream = stream;
        this.topic = catalog.node().topic("grapevine/events", Codec.BYTES);
        topic.onMessage(message -> onUserEvent(message.value()));
    }

    Response fire(Request request) throws IOException, ExecutionException, InterruptedException, TimeoutException {
        String name = request.requirePathParam("event's name");
        String node = regex(request, "node");
        String service = regex(request, "service");
        String tag = regex(request, "tag");
        if (service.isEmpty() && !tag.isEmpty()) throw new HttpException(400, "the filter 'tag' needs a 'service' too");
        byte[] body = request.body();
        var event = new EventMessage(newId(), name, Base64.getEncoder().encodeToString(body), node, service, tag);
        byte[] message = Json.write(event);
        if (body.length + name.length() > MAX_EVENT_BYTES || message.length > 2 * MAX_EVENT_BYTES)
            throw new HttpException(
                    413, "the event exceeds " + MAX_EVENT_BYTES + " bytes: store large data under a key");
        topic.publish(message).get(10, TimeUnit.SECONDS);
        return Consul.json(UserEvent.of(event, 0));
    }

    private static String regex(Request request, String parameter) {
        try {
            return Pattern.compile(request.query(parameter)).pattern();
        } catch (PatternSyntaxException e) {
            throw new HttpException(400, "the filter '" + parameter + "' is invalid: " + e.getMessage());
        }
    }

    /** Returns a random id whose {@link #indexOf index} is in the range of all other indexes. */
    private static String newId() {
        long high = UUID.randomUUID().getMostSignificantBits();
        return new UUID(high, high ^ ThreadLocalRandom.current().nextInt(2, Integer.MAX_VALUE)).toString();
    }

    /** Clients compute this too, to find the events after the last one that they have handled. */
    private static long indexOf(UserEvent event) {
        UUID id = UUID.fromString(event.id());
        return id.getMostSignificantBits() ^ id.getLeastSignificantBits();
    }

    /** The index is that of the last event. It is not ordered, so a query blocks only while it is equal. */
    Response list(Request request) throws InterruptedException {
        String name = request.query("name");
        long known = BlockingQuery.knownIndex(request);
        long deadline = BlockingQuery.deadlineNanos(request);
        for (boolean mayWait = true; ; ) {
            long version = catalog.index().index(RESOURCE);
            List<UserEvent> events;
            synchronized (recent) {
                events = new ArrayList<>(recent);
            }
            if (!name.isEmpty()) events.removeIf(event -> !name.equals(event.name()));
            long index = events.isEmpty() ? 1 : indexOf(events.getLast());
            if (!mayWait || index != known)
                return Consul.json(events).withHeaders(Map.of(BlockingQuery.INDEX, Long.toUnsignedString(index)));
            mayWait = BlockingQuery.await(catalog, request, RESOURCE, version, deadline);
        }
    }

    private void onUserEvent(byte[] bytes) {
        if (bytes.length > 2 * MAX_EVENT_BYTES) return;
        EventMessage message = Json.read(bytes, EventMessage.class);
        UserEvent event = UserEvent.of(message, 0);
        if (!UUID_TEXT.matches(event.id()) || !isForThisHost(event)) return;
        synchronized (recent) {
            recent.add(UserEvent.of(message, ++eventCount));
            if (recent.size() > MAX_RECENT) recent.remove();
        }
        catalog.index().markChanged(RESOURCE);
        stream.userEvent(event.id(), event.name(), Base64.getDecoder().decode(requireNonNullElse(event.payload(), "")));
    }

    private boolean isForThisHost(UserEvent event) {
        String self = catalog.node().name();
        if (!Pattern.compile(event.nodeFilter()).matcher(self).find()) return false;
        if (event.serviceFilter().isEmpty()) return true;
        Pattern name = Pattern.compile(event.serviceFilter());
        Pattern tag = Pattern.compile(event.tagFilter());
        // Consul documents the service's name, and compares its id.
        return catalog.host(self).map(catalog::servicesOf).orElse(List.of()).stream()
                .filter(service -> name.matcher(service.name()).find()
                        || name.matcher(service.id()).find())
                .anyMatch(service -> event.tagFilter().isEmpty()
                        || service.tags().stream()
                                .anyMatch(each -> tag.matcher(each).find()));
    }
}
