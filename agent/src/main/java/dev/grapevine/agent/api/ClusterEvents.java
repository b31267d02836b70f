package dev.grapevine.agent.api;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import dev.grapevine.Grapevine;
import dev.grapevine.agent.catalog.Catalog;
import dev.grapevine.agent.http.ClusterEvent;
import dev.grapevine.agent.http.EventStream;
import dev.grapevine.membership.MembershipEvent.Isolated;
import dev.grapevine.membership.MembershipEvent.MemberChanged;
import dev.grapevine.membership.MembershipEvent.Rejoined;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Feeds {@code /v1/events}, the stream of all membership, service and user events. */
final class ClusterEvents {
    private record CatalogEvent(
            @JsonUnwrapped ClusterEvent event,
            @Nullable String service,
            @Nullable String host) {}

    private final EventStream stream = new EventStream();

    ClusterEvents(Catalog catalog) {
        Grapevine node = catalog.node();
        node.onMember(this::onMemberChanged);
        node.onEvent(event -> {
            if (event instanceof Isolated) emit("state", "isolated", node.name(), "no other member responds");
            if (event instanceof Rejoined rejoined)
                emit("state", "rejoined", node.name(), rejoined.from() + " responds again");
        });
        CatalogWatcher.start(catalog, this::onCatalogChanged);
    }

    EventStream stream() {
        return stream;
    }

    /** Publishes a user event that this agent has received. */
    void userEvent(String id, String name, byte[] payload) {
        String text = new String(payload, StandardCharsets.UTF_8);
        stream.publish("event", ClusterEvent.userEvent(ClusterEvent.now(), name, text, "ID " + id));
    }

    private void emit(String type, String kind, String subject, String message) {
        stream.publish(type, new ClusterEvent(ClusterEvent.now(), kind, subject, message, List.of()));
    }

    private void onCatalogChanged(CatalogChange change) {
        ClusterEvent event = new ClusterEvent(
                ClusterEvent.now(), change.kind(), change.subject(), change.message(), change.evidence());
        stream.publish("service", new CatalogEvent(event, change.service(), change.host()));
    }

    private void onMemberChanged(MemberChanged change) {
        String description = change.evidence().describe(); // "time and status: summary; detail; detail"
        List<String> parts =
                List.of(description.substring(description.indexOf(": ") + 2).split("; "));
        stream.publish(
                "member",
                new ClusterEvent(
                        change.evidence().at().toString(),
                        change.kind().name().toLowerCase(Locale.ROOT),
                        change.member().name(),
                        parts.getFirst(),
                        parts.subList(1, parts.size())));
    }
}
