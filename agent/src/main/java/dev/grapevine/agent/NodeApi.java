package dev.grapevine.agent;

import static dev.grapevine.agent.http.Json.object;

import dev.grapevine.Grapevine;
import dev.grapevine.Query;
import dev.grapevine.Service;
import dev.grapevine.Topic;
import dev.grapevine.agent.http.ApiServer;
import dev.grapevine.agent.http.HttpException;
import dev.grapevine.agent.http.Json;
import dev.grapevine.agent.http.MemberView;
import dev.grapevine.agent.http.Request;
import dev.grapevine.agent.http.Response;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Status;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** What only this library knows: members with their evidence, topics and queries. */
final class NodeApi implements ApiServer.Part {
    private final Catalog catalog;
    private final Grapevine node;
    private final Deliveries deliveries;

    private static final String VIEW = "grapevine/view"; // the members that an agent doubts
    private static final int AT_ONCE = 16; // questions for coordinates

    NodeApi(Catalog catalog) {
        this.catalog = catalog;
        this.node = catalog.node;
        this.deliveries = new Deliveries(node);
        node.rpc().onRequest(VIEW, call -> call.respond(Json.write(doubts())));
    }

    @Override
    public @Nullable Response answer(Request request) throws Exception {
        List<String> path = request.path;
        if (path.size() < 2 || !path.getFirst().equals("v1")) return null;
        return switch (path.get(1)) {
            case "members" -> catalog.held(request, Catalog.NODES, () -> Response.json(members(request.has("rtt"))));
            case "state" -> {
                Duration silent = catalog.cutOff();
                yield Response.json(object(
                        "system", "Grapevine",
                        "asked", node.name(),
                        "remarks", List.of(),
                        "ready", catalog.isReady(),
                        "cutOffSince",
                                silent == null
                                        ? null
                                        : Instant.now().minus(silent).toString(),
                        "problem", catalog.problem().orElse(null)));
            }
            case "why" -> why(request.rest(2));
            case "topics" -> {
                if (!request.method.equals("POST")) yield null;
                long began = System.nanoTime();
                Topic.Publication message =
                        node.topic(name(request)).publish(request.body()).get(10, TimeUnit.SECONDS);
                if (!request.has("delivery")) yield Response.EMPTY;
                Topic.Delivery delivery = message.deliveredToAll().get(1, TimeUnit.MINUTES);
                yield Response.json(object(
                        "have", delivery.received(),
                        "members", delivery.members(),
                        "way", deliveries.of(request.rest(2), message.sequence(), began)));
            }
            case "queries" -> {
                if (!request.method.equals("POST")) yield null;
                Query.Result result =
                        node.query(name(request)).with(request.body()).send().get(1, TimeUnit.MINUTES);
                yield Response.json(object(
                        "asked", result.targets(),
                        "acknowledged", result.acknowledged(),
                        "answers",
                                result.responses().stream()
                                        .map(each -> object("member", each.member(), "text", each.asString()))
                                        .toList()));
            }
            case "services" ->
                catalog.held(request, Catalog.CHECKS, () -> {
                    catalog.check(false);
                    return Response.json(
                            node.services().names().stream().map(this::service).toList());
                });
            case "views" -> Response.json(views());
            default -> null;
        };
    }

    private List<Map<String, Object>> members(boolean rtt) {
        List<Map<String, Object>> shown = new ArrayList<>();
        List<CompletableFuture<?>> asked = new ArrayList<>();
        for (Member member : node.members()) {
            Map<String, Object> one = member(member);
            shown.add(one);
            if (!rtt) continue;
            // Each estimate takes a round trip, so several are under way at once.
            if (asked.size() >= AT_ONCE) asked.get(asked.size() - AT_ONCE).join();
            asked.add(node.rtt(node.name(), member.name())
                    .handle((time, unknown) -> one.put("rttMillis", time == null ? null : time.toNanos() / 1e6)));
        }
        asked.forEach(CompletableFuture::join);
        return shown;
    }

    private Map<String, Object> member(Member member) {
        return object(
                "name", member.name(),
                "status", word(member),
                "address", member.address().toString(),
                "tags", member.tags().asMap(),
                "services",
                        node.services().of(member.name()).stream()
                                .map(Service::name)
                                .distinct()
                                .toList());
    }

    private static String word(Member member) {
        return member.status().name().toLowerCase(Locale.ROOT);
    }

    private Map<String, Object> service(String name) {
        return object(
                "name",
                name,
                "instances",
                catalog.instances(name).stream()
                        .map(each -> object(
                                "node", each.node().name(),
                                "id", each.service().id(),
                                "address", each.address(),
                                "port", each.service().port(),
                                "health", Catalog.word(each.health())))
                        .toList());
    }

    /** Members that this agent does not believe alive, with their status. */
    private Map<String, String> doubts() {
        Map<String, String> doubts = new TreeMap<>();
        for (Member each : node.members()) if (each.status() != Status.ALIVE) doubts.put(each.name(), word(each));
        return doubts;
    }

    /** What the agents believe. */
    private List<MemberView> views() {
        return MemberView.merged(Agents.ask(
                node,
                VIEW,
                new byte[0],
                (answer, at) -> MemberView.of(answer.member(), Json.readTexts(answer.bytes()))));
    }

    /** The name of a topic or a query. */
    private static String name(Request request) {
        String name = request.rest(2);
        if (name.isEmpty()) throw new HttpException(400, "the path lacks a name at its end");
        return name;
    }

    private Response why(String name) {
        if (catalog.member(name).isEmpty()) throw new HttpException(404, "there is no member '" + name + "'");
        return Response.json(
                object("member", name, "evidence", node.describe(name).lines().toList()));
    }
}
