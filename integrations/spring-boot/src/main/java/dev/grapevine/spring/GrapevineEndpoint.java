package dev.grapevine.spring;

import dev.grapevine.Grapevine;
import dev.grapevine.management.CoordinationReport;
import dev.grapevine.management.ManagementException;
import dev.grapevine.management.ManagementRequest;
import dev.grapevine.management.Paging;
import dev.grapevine.management.WhyReport;
import dev.grapevine.membership.Member;
import dev.grapevine.runtime.ExtensionHost;
import java.util.List;
import java.util.Locale;
import org.springframework.boot.actuate.endpoint.InvalidEndpointRequestException;
import org.springframework.boot.actuate.endpoint.annotation.Endpoint;
import org.springframework.boot.actuate.endpoint.annotation.ReadOperation;
import org.springframework.boot.actuate.endpoint.annotation.Selector;
import org.springframework.lang.Nullable;

/**
 * The actuator endpoint. {@code /actuator/grapevine} lists the members. Below it, {@code health}, {@code rings}, {@code state}, {@code topics},
 * {@code jobs}, {@code locks}, {@code limits}, {@code services} and {@code members/NAME} are the reports that the CLI prints with {@code --json}. It changes nothing.
 */
@Endpoint(id = "grapevine")
@SuppressWarnings("deprecation") // Spring Boot 3 knows an optional parameter only by Spring's own @Nullable
final class GrapevineEndpoint {
    /** Entries are the application's data, so exposing the endpoint does not expose them. */
    static final String SHOW_ENTRIES = "management.endpoint.grapevine.show-entries";

    private final Grapevine node;
    private final boolean showsEntries;

    GrapevineEndpoint(Grapevine node, boolean showsEntries) {
        this.node = node;
        this.showsEntries = showsEntries;
    }

    record Cluster(String node, List<WhyReport.MemberInfo> members) {}

    /** Returns all members. */
    @ReadOperation
    Cluster members() {
        return new Cluster(
                node.name(),
                node.members().stream().map(GrapevineEndpoint::describe).toList());
    }

    private static WhyReport.MemberInfo describe(Member member) {
        return new WhyReport.MemberInfo(
                member.name(),
                member.status().name().toLowerCase(Locale.ROOT),
                member.address().toString(),
                member.tags().asMap());
    }

    /** Returns a report; null, which becomes 404, for an unknown member or ring. The parameters are the CLI's options. */
    @ReadOperation
    @Nullable
    Object report(
            @Selector(match = Selector.Match.ALL_REMAINING) String[] path,
            @Nullable String key,
            @Nullable String prefix,
            @Nullable String type,
            @Nullable String start,
            @Nullable Integer limit) {
        if (path.length == 0) return members();
        String name = String.join("/", List.of(path).subList(1, path.length));
        Paging paging = paging(start, limit);
        ManagementRequest<?> request = switch (path[0]) {
            case "health" -> new ManagementRequest.Health(true);
            case "rings" -> new ManagementRequest.Rings(name, orEmpty(key));
            case "state" ->
                name.isEmpty()
                        ? new ManagementRequest.State(orEmpty(prefix), paging)
                        : new ManagementRequest.Entries(
                                new ManagementRequest.Selection(
                                        name, orEmpty(type), orEmpty(prefix), key == null ? List.of() : List.of(key)),
                                paging);
            case "topics" -> new ManagementRequest.Topics(name, paging);
            case "jobs", "locks", "limits" ->
                new ManagementRequest.Coordination(
                        CoordinationReport.Part.valueOf(path[0].toUpperCase(Locale.ROOT)), "", name, paging);
            case "services" -> new ManagementRequest.Services(name, paging);
            case "members" -> new ManagementRequest.Why(name);
            default -> new ManagementRequest.Why(String.join("/", path));
        };
        if (request instanceof ManagementRequest.Entries && !showsEntries)
            throw badRequest("entries are shown only with " + SHOW_ENTRIES + "=true");
        try {
            return ExtensionHost.of(node).management("the actuator").ask(request);
        } catch (ManagementException e) {
            if (!e.isInvalid()) throw e;
            if (request instanceof ManagementRequest.Why || request instanceof ManagementRequest.Rings) return null;
            throw badRequest(orEmpty(e.getMessage()));
        }
    }

    private static Paging paging(@Nullable String start, @Nullable Integer limit) {
        try {
            return new Paging(orEmpty(start), limit == null ? Paging.FIRST.limit() : limit);
        } catch (IllegalArgumentException e) {
            throw badRequest(orEmpty(e.getMessage()));
        }
    }

    private static InvalidEndpointRequestException badRequest(String message) {
        return new InvalidEndpointRequestException(message, message);
    }

    private static String orEmpty(@Nullable String text) {
        return text == null ? "" : text;
    }
}
