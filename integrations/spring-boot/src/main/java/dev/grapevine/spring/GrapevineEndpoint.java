package dev.grapevine.spring;

import dev.grapevine.Grapevine;
import dev.grapevine.membership.Member;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.actuate.endpoint.annotation.Endpoint;
import org.springframework.boot.actuate.endpoint.annotation.ReadOperation;
import org.springframework.boot.actuate.endpoint.annotation.Selector;

/**
 * The cluster as this application's node sees it: {@code /actuator/grapevine}, and {@code /actuator/grapevine/NAME} with
 * the evidence for one member's status.
 */
@Endpoint(id = "grapevine")
final class GrapevineEndpoint {
    private final Grapevine node;

    GrapevineEndpoint(Grapevine node) {
        this.node = node;
    }

    /** The members that a node knows. */
    record Cluster(String node, List<Known> members) {}

    /** One member. */
    record Known(String name, String status, String address, Map<String, String> tags) {
        static Known of(Member member) {
            return new Known(
                    member.name(),
                    member.status().name().toLowerCase(Locale.ROOT),
                    member.address().toString(),
                    member.tags().asMap());
        }
    }

    /** A member with the evidence for its status, oldest first. */
    record Why(Known member, List<Reason> because) {}

    /** One piece of evidence. */
    record Reason(Instant at, String status, String text) {}

    /** All members. */
    @ReadOperation
    Cluster members() {
        return new Cluster(node.name(), node.members().stream().map(Known::of).toList());
    }

    /** One member; null, which becomes "404 Not Found", if the node does not know it. */
    @ReadOperation
    @Nullable
    Why why(@Selector String name) {
        return node.member(name)
                .map(member -> new Why(
                        Known.of(member),
                        node.why(name).stream()
                                .map(evidence -> new Reason(
                                        evidence.at(),
                                        evidence.status().name().toLowerCase(Locale.ROOT),
                                        evidence.describe()))
                                .toList()))
                .orElse(null);
    }
}
