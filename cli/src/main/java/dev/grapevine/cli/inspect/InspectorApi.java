package dev.grapevine.cli.inspect;

import static dev.grapevine.agent.http.Json.object;

import dev.grapevine.agent.http.ApiServer;
import dev.grapevine.agent.http.AuthFilter;
import dev.grapevine.agent.http.ClusterEvent;
import dev.grapevine.agent.http.Dashboard;
import dev.grapevine.agent.http.EventStream;
import dev.grapevine.agent.http.HttpException;
import dev.grapevine.agent.http.ReloadingKeyStore;
import dev.grapevine.agent.http.Request;
import dev.grapevine.agent.http.Response;
import dev.grapevine.cli.inspect.InspectionSnapshot.MemberInfo;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Answers the questions of the agent's page from the last look of a tap. It cannot change anything. */
final class InspectorApi implements ApiServer.Part {
    private final EventStream events = new EventStream();
    private volatile @Nullable InspectionSnapshot last;
    private volatile @Nullable String problem;

    /**
     * Opens the port.
     *
     * @param variables has the settings below {@code http} of an agent, such as {@code GRAPEVINE_HTTP_TOKEN}
     * @throws IllegalArgumentException with a sentence for the user if a setting is wrong
     */
    ApiServer listen(InetSocketAddress address, Map<String, String> variables) throws IOException {
        String token = variables.getOrDefault("GRAPEVINE_HTTP_TOKEN", "");
        AuthFilter.checkProtected(address, token, "true".equals(variables.get("GRAPEVINE_HTTP_OPEN")));
        Set<String> names = new HashSet<>(AuthFilter.localHostNames());
        names.addAll(List.of(variables.getOrDefault("GRAPEVINE_HTTP_NAMES", "").split(",")));
        String chain = variables.getOrDefault("GRAPEVINE_HTTP_CERTIFICATE", "");
        String key = variables.getOrDefault("GRAPEVINE_HTTP_PRIVATE_KEY", "");
        return new ApiServer(
                address,
                chain.isEmpty() && key.isEmpty() ? null : ReloadingKeyStore.context(Path.of(chain), Path.of(key)),
                new AuthFilter(token.isEmpty() ? null : token, names),
                events,
                new Dashboard(),
                this);
    }

    /** Takes the next look, and tells those that follow the events what is new in it. */
    void update(InspectionSnapshot view) {
        InspectionSnapshot before = last;
        last = view;
        problem = null;
        Set<ClusterEvent> told = new HashSet<>(before == null ? List.of() : before.events());
        Set<String> members = view.members().stream().map(MemberInfo::name).collect(Collectors.toSet());
        if (before != null) for (MemberInfo each : before.members()) members.add(each.name());
        for (ClusterEvent each : view.events())
            if (!told.contains(each)) events.publish(members.contains(each.subject()) ? "member" : "event", each);
    }

    /** A look has failed. The one before it stays, and the page says that it is old. */
    void failed(String reason) {
        problem = reason + "; this is the last that was seen.";
    }

    @Override
    public @Nullable Response answer(Request request) {
        if (!request.part(0).equals("v1")) return null;
        request.checkReads();
        InspectionSnapshot view = last;
        if (view == null) throw new HttpException(503, "the cluster has not answered yet");
        return switch (request.part(1)) {
            case "state" -> Response.json(state(view, problem));
            case "members" -> Response.json(view.members());
            case "views" -> Response.json(view.views());
            case "why" -> {
                String name = request.rest(2);
                for (MemberInfo each : view.members())
                    if (each.name().equals(name)) yield Response.json(why(view, each));
                throw new HttpException(404, "there is no member '" + name + "'");
            }
            default -> null;
        };
    }

    /** The page with all answers inside. */
    static String report(InspectionSnapshot view) {
        Map<String, Object> answers = object(
                "time", Instant.now().toString(),
                "state", state(view, null),
                "members", view.members(),
                "views", view.views(),
                "events", view.events());
        for (MemberInfo each : view.members()) answers.put("why/" + each.name(), why(view, each));
        return Dashboard.standalone(answers);
    }

    private static Map<String, Object> state(InspectionSnapshot view, @Nullable String problem) {
        return object(
                "system",
                view.system(),
                "asked",
                view.source(),
                "remarks",
                view.warnings(),
                "ready",
                true,
                "cutOffSince",
                null,
                "problem",
                problem);
    }

    private static Map<String, Object> why(InspectionSnapshot view, MemberInfo member) {
        List<String> evidence = new ArrayList<>();
        for (ClusterEvent each : view.events())
            if (each.subject().equals(member.name()) && !each.time().isEmpty())
                evidence.add("at " + each.time() + " " + each.kind() + ": " + each.message()
                        + each.evidence().stream().map(fact -> "; " + fact).collect(Collectors.joining()));
        evidence.add("the last look by way of " + view.source() + " finds it " + member.status());
        evidence.addAll(view.reportsOn(member.name()));
        return object("member", member.name(), "evidence", evidence);
    }
}
