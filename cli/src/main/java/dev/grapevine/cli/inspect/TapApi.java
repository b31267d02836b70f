package dev.grapevine.cli.inspect;

import static dev.grapevine.agent.http.Json.object;

import dev.grapevine.agent.http.Answer;
import dev.grapevine.agent.http.Certificate;
import dev.grapevine.agent.http.Dashboard;
import dev.grapevine.agent.http.EventStream;
import dev.grapevine.agent.http.Happened;
import dev.grapevine.agent.http.HttpApi;
import dev.grapevine.agent.http.HttpGate;
import dev.grapevine.agent.http.Refusal;
import dev.grapevine.agent.http.Request;
import dev.grapevine.cli.inspect.ClusterView.Seen;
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
final class TapApi implements HttpApi.Part {
    private final EventStream events = new EventStream();
    private volatile @Nullable ClusterView last;
    private volatile @Nullable String problem;

    /**
     * Opens the port.
     *
     * @param variables has the settings below {@code http} of an agent, such as {@code GRAPEVINE_HTTP_TOKEN}
     * @throws IllegalArgumentException with a sentence for the user if a setting is wrong
     */
    HttpApi listen(InetSocketAddress address, Map<String, String> variables) throws IOException {
        String token = variables.getOrDefault("GRAPEVINE_HTTP_TOKEN", "");
        HttpGate.checkGuarded(address, token, "true".equals(variables.get("GRAPEVINE_HTTP_OPEN")));
        Set<String> names = new HashSet<>(HttpGate.ownNames());
        names.addAll(List.of(variables.getOrDefault("GRAPEVINE_HTTP_NAMES", "").split(",")));
        String chain = variables.getOrDefault("GRAPEVINE_HTTP_CERTIFICATE", "");
        String key = variables.getOrDefault("GRAPEVINE_HTTP_PRIVATE_KEY", "");
        return new HttpApi(
                address,
                chain.isEmpty() && key.isEmpty() ? null : Certificate.context(Path.of(chain), Path.of(key)),
                new HttpGate(token.isEmpty() ? null : token, names),
                events,
                new Dashboard(),
                this);
    }

    /** Takes the next look, and tells those that follow the events what is new in it. */
    void saw(ClusterView view) {
        ClusterView before = last;
        last = view;
        problem = null;
        Set<Happened> told = new HashSet<>(before == null ? List.of() : before.events());
        Set<String> members = view.members().stream().map(Seen::name).collect(Collectors.toSet());
        if (before != null) for (Seen each : before.members()) members.add(each.name());
        for (Happened each : view.events())
            if (!told.contains(each)) events.publish(members.contains(each.subject()) ? "member" : "event", each);
    }

    /** A look has failed. The one before it stays, and the page says that it is old. */
    void failed(String reason) {
        problem = reason + "; this is the last that was seen.";
    }

    @Override
    public @Nullable Answer answer(Request request) {
        if (!request.part(0).equals("v1")) return null;
        request.checkReads();
        ClusterView view = last;
        if (view == null) throw new Refusal(503, "the cluster has not answered yet");
        return switch (request.part(1)) {
            case "state" -> Answer.json(state(view, problem));
            case "members" -> Answer.json(view.members());
            case "views" -> Answer.json(view.views());
            case "why" -> {
                String name = request.rest(2);
                for (Seen each : view.members()) if (each.name().equals(name)) yield Answer.json(why(view, each));
                throw new Refusal(404, "there is no member '" + name + "'");
            }
            default -> null;
        };
    }

    /** The page with all answers inside. */
    static String report(ClusterView view) {
        Map<String, Object> answers = object(
                "time", Instant.now().toString(),
                "state", state(view, null),
                "members", view.members(),
                "views", view.views(),
                "events", view.events());
        for (Seen each : view.members()) answers.put("why/" + each.name(), why(view, each));
        return Dashboard.saved(answers);
    }

    private static Map<String, Object> state(ClusterView view, @Nullable String problem) {
        return object(
                "system",
                view.system(),
                "asked",
                view.asked(),
                "remarks",
                view.remarks(),
                "ready",
                true,
                "cutOffSince",
                null,
                "problem",
                problem);
    }

    private static Map<String, Object> why(ClusterView view, Seen member) {
        List<String> evidence = new ArrayList<>();
        for (Happened each : view.events())
            if (each.subject().equals(member.name()) && !each.time().isEmpty())
                evidence.add("at " + each.time() + " " + each.kind() + ": " + each.sentence()
                        + each.evidence().stream().map(fact -> "; " + fact).collect(Collectors.joining()));
        evidence.add("the last look by way of " + view.asked() + " finds it " + member.status());
        evidence.addAll(view.opinionsOf(member.name()));
        return object("member", member.name(), "evidence", evidence);
    }
}
