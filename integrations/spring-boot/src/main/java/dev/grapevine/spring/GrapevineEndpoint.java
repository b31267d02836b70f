package dev.grapevine.spring;

import dev.grapevine.Grapevine;
import dev.grapevine.membership.Member;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.actuate.endpoint.annotation.Endpoint;
import org.springframework.boot.actuate.endpoint.annotation.ReadOperation;
import org.springframework.boot.actuate.endpoint.annotation.Selector;

/**
 * The actuator endpoint: {@code /actuator/grapevine} lists the members, and {@code /actuator/grapevine/NAME} adds the
 * evidence for one member's status.
 */
@Endpoint(id = "grapevine")
final class GrapevineEndpoint {
    private final Grapevine node;

    GrapevineEndpoint(Grapevine node) {
        this.node = node;
    }

    record Cluster(String node, List<MemberInfo> members) {}

    record MemberInfo(String name, String status, String address, Map<String, String> tags) {
        static MemberInfo of(Member member) {
            return new MemberInfo(
                    member.name(),
                    member.status().name().toLowerCase(Locale.ROOT),
                    member.address().toString(),
                    member.tags().asMap());
        }
    }

    /** A member with the evidence for its status, oldest first. */
    record MemberDetails(MemberInfo member, List<EvidenceItem> evidence) {}

    record EvidenceItem(Instant at, String status, String message) {}

    /** Returns all members. */
    @ReadOperation
    Cluster members() {
        return new Cluster(
                node.name(), node.members().stream().map(MemberInfo::of).toList());
    }

    /** Returns one member; null, which becomes 404, if it is unknown. */
    @ReadOperation
    @Nullable
    MemberDetails why(@Selector String name) {
        return Optional.of(name)
                .filter(Member::isValidName)
                .flatMap(node::member)
                .map(member -> new MemberDetails(
                        MemberInfo.of(member),
                        node.why(name).stream()
                                .map(evidence -> new EvidenceItem(
                                        evidence.at(),
                                        evidence.status().name().toLowerCase(Locale.ROOT),
                                        evidence.describe()))
                                .toList()))
                .orElse(null);
    }
}
