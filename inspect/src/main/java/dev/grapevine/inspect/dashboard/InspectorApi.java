package dev.grapevine.inspect.dashboard;

import static dev.grapevine.agent.http.Route.Methods.GET;
import static dev.grapevine.agent.http.Route.Methods.READ;
import static dev.grapevine.agent.http.Route.route;

import dev.grapevine.agent.http.ClusterEvent;
import dev.grapevine.agent.http.Dashboard;
import dev.grapevine.agent.http.EventStream;
import dev.grapevine.agent.http.HttpException;
import dev.grapevine.agent.http.MemberEvidence;
import dev.grapevine.agent.http.Request;
import dev.grapevine.agent.http.Response;
import dev.grapevine.agent.http.Route;
import dev.grapevine.agent.http.ServerStatus;
import dev.grapevine.inspect.InspectionSnapshot;
import dev.grapevine.inspect.InspectionSnapshot.MemberInfo;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Serves the agent's dashboard, read-only, from the latest snapshot of an inspected cluster. */
public final class InspectorApi {
    private final EventStream events = new EventStream();
    private volatile @Nullable InspectionSnapshot latest;

    public List<Route> routes() {
        List<Route> routes = new ArrayList<>(List.of(
                route(READ, "/v1/state", request -> Response.json(status(requireSnapshot()))),
                route(
                        READ,
                        "/v1/members",
                        request -> Response.json(requireSnapshot().members())),
                route(
                        READ,
                        "/v1/views",
                        request -> Response.json(requireSnapshot().views())),
                route(READ, "/v1/why/<member>", this::why),
                new Route(GET, "/v1/events", events)));
        routes.addAll(Dashboard.routes());
        return routes;
    }

    /** Replaces the snapshot, and publishes the events that the previous one did not contain. */
    public void update(InspectionSnapshot snapshot) {
        InspectionSnapshot previous = latest;
        latest = snapshot;
        Set<ClusterEvent> published = new HashSet<>(previous == null ? List.of() : previous.events());
        Set<String> members = snapshot.members().stream().map(MemberInfo::name).collect(Collectors.toSet());
        if (previous != null) for (MemberInfo member : previous.members()) members.add(member.name());
        for (ClusterEvent event : snapshot.events())
            if (!published.contains(event))
                events.publish(members.contains(event.subject()) ? "member" : "event", event);
    }

    private InspectionSnapshot requireSnapshot() {
        InspectionSnapshot snapshot = latest;
        if (snapshot == null) throw new HttpException(503, "the cluster has not responded yet");
        return snapshot;
    }

    private Response why(Request request) {
        InspectionSnapshot snapshot = requireSnapshot();
        String name = request.pathParam();
        for (MemberInfo member : snapshot.members())
            if (member.name().equals(name)) return Response.json(evidence(snapshot, member));
        throw new HttpException(404, "unknown member '" + name + "'");
    }

    /** Returns the dashboard as one HTML file, with the snapshot embedded. */
    public static String report(InspectionSnapshot snapshot) {
        Map<String, Object> responses = new LinkedHashMap<>();
        responses.put("time", Instant.now().toString());
        responses.put("state", status(snapshot));
        responses.put("members", snapshot.members());
        responses.put("views", snapshot.views());
        responses.put("events", snapshot.events());
        for (MemberInfo member : snapshot.members()) responses.put("why/" + member.name(), evidence(snapshot, member));
        return Dashboard.standalone(responses);
    }

    private static ServerStatus status(InspectionSnapshot snapshot) {
        ServerStatus.Health health = new ServerStatus.Health(
                snapshot.health().status().toString(),
                snapshot.health().describe(snapshot.system()),
                snapshot.health().conditions());
        List<String> lines = new ArrayList<>(snapshot.warnings());
        lines.addAll(snapshot.notes());
        return new ServerStatus(
                snapshot.system(), snapshot.source(), null, null, false, health, lines, true, null, null);
    }

    private static MemberEvidence evidence(InspectionSnapshot snapshot, MemberInfo member) {
        List<String> lines = new ArrayList<>();
        for (ClusterEvent event : snapshot.events())
            if (event.subject().equals(member.name()) && !event.time().isEmpty())
                lines.add("at " + event.time() + " " + event.kind() + ": " + event.message()
                        + event.evidence().stream().map(item -> "; " + item).collect(Collectors.joining()));
        lines.add(member.status() + " in the latest snapshot from " + snapshot.source());
        lines.addAll(snapshot.reportsOn(member.name()));
        return new MemberEvidence(member.name(), lines);
    }
}
