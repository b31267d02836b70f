package dev.grapevine.agent.api;

import com.fasterxml.jackson.annotation.JsonPropertyOrder;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.NodeHealth;
import dev.grapevine.Query;
import dev.grapevine.Service;
import dev.grapevine.Topic;
import dev.grapevine.agent.catalog.Catalog;
import dev.grapevine.agent.http.HttpException;
import dev.grapevine.agent.http.Json;
import dev.grapevine.agent.http.MemberView;
import dev.grapevine.agent.http.Request;
import dev.grapevine.agent.http.Response;
import dev.grapevine.agent.http.ServerStatus;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Status;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/** The endpoints that Consul does not have: membership views, topics and queries. See {@code openapi.json}. */
final class GrapevineEndpoints {
    /** The RPC that returns the members that an agent does not consider alive. */
    private static final String VIEW_HANDLER = "grapevine/view";

    private static final int MAX_CONCURRENT_RTT_LOOKUPS = 16;

    private record MemberInfo(
            String name, String status, String address, Map<String, String> tags, List<String> services) {}

    @JsonPropertyOrder("member")
    private record MemberWithRtt(
            @JsonUnwrapped MemberInfo member, @Nullable Double rttMillis) {}

    private record ServiceInfo(String name, List<InstanceInfo> instances) {}

    private record InstanceInfo(String node, String id, String address, int port, String health) {}

    private record DeliveryReport(int received, int members, List<DeliveryTracer.Hop> path) {}

    private record QueryResult(int targets, Collection<String> acknowledged, List<QueryResponse> responses) {}

    private record QueryResponse(String member, String text) {}

    private final Catalog catalog;
    private final String cluster;
    private final Grapevine node;
    private final DeliveryTracer tracer;

    GrapevineEndpoints(Catalog catalog, String cluster) {
        this.cluster = cluster;
        this.catalog = catalog;
        this.node = catalog.node();
        this.tracer = new DeliveryTracer(node);
        node.rpc()
                .method(VIEW_HANDLER, Codec.BYTES, Codec.BYTES)
                .onRequest(request -> request.respond(Json.write(suspicions())));
    }

    Response members(Request request) throws InterruptedException {
        return BlockingQuery.run(
                catalog,
                request,
                Catalog.MEMBERS,
                () -> Response.json(
                        request.has("rtt")
                                ? membersWithRtt()
                                : node.members().stream().map(this::memberInfo).toList()));
    }

    Response services(Request request) throws InterruptedException {
        return BlockingQuery.run(catalog, request, Catalog.CHECKS, () -> {
            BlockingQuery.requireServable(catalog, false);
            return Response.json(
                    node.services().names().stream().map(this::serviceInfo).toList());
        });
    }

    Response state(Request request) {
        NodeHealth health = node.health();
        boolean isIsolated = health.has(NodeHealth.Kind.ISOLATED) || health.has(NodeHealth.Kind.NOT_JOINED);
        String isolatedSince =
                isIsolated ? Instant.now().minus(health.staleness()).toString() : null;
        Optional<String> lag = health.reason(NodeHealth.Kind.STATE_LAGGING).map(NodeHealth.Reason::message);
        return Response.json(new ServerStatus(
                "Grapevine",
                node.name(),
                cluster,
                node.address().toString(),
                true,
                null,
                health.reasons().stream().map(NodeHealth.Reason::message).toList(),
                catalog.isReady(),
                isolatedSince,
                catalog.error().or(() -> isIsolated ? Optional.empty() : lag).orElse(null)));
    }

    Response views(Request request) {
        return Response.json(MemberView.merged(ScatterGather.request(
                node,
                VIEW_HANDLER,
                new byte[0],
                (response, respondedNanos) -> MemberView.of(response.member(), Json.readStringMap(response.value())))));
    }

    Response publish(Request request) throws IOException, ExecutionException, InterruptedException, TimeoutException {
        String topic = requireName(request);
        byte[] body = request.body();
        long publishedNanos = System.nanoTime();
        Topic.Publication publication = HttpException.orBadRequest(
                        () -> node.topic(topic, Codec.BYTES).publish(body))
                .get(10, TimeUnit.SECONDS);
        if (!request.has("delivery")) return Response.EMPTY;
        Topic.Delivery delivery = publication.deliveredToAll().get(1, TimeUnit.MINUTES);
        return Response.json(new DeliveryReport(
                delivery.received(), delivery.members(), tracer.trace(topic, publication.sequence(), publishedNanos)));
    }

    Response query(Request request) throws IOException, ExecutionException, InterruptedException, TimeoutException {
        String name = requireName(request);
        byte[] body = request.body();
        Query.Result<byte[]> result = HttpException.orBadRequest(
                        () -> node.query(name, Codec.BYTES, Codec.BYTES).send(body))
                .get(1, TimeUnit.MINUTES);
        List<QueryResponse> responses = result.responses().stream()
                .map(response ->
                        new QueryResponse(response.member(), new String(response.value(), StandardCharsets.UTF_8)))
                .toList();
        return Response.json(new QueryResult(result.targets(), result.acknowledged(), responses));
    }

    private static String requireName(Request request) {
        if (request.pathParam().isEmpty()) throw new HttpException(400, "the name at the end of the path is missing");
        return request.pathParam();
    }

    private List<MemberWithRtt> membersWithRtt() {
        List<CompletableFuture<MemberWithRtt>> lookups = new ArrayList<>();
        for (Member member : node.members()) {
            // Each estimate takes a round trip, so keep a window of them in flight.
            if (lookups.size() >= MAX_CONCURRENT_RTT_LOOKUPS)
                lookups.get(lookups.size() - MAX_CONCURRENT_RTT_LOOKUPS).join();
            MemberInfo info = memberInfo(member);
            lookups.add(node.rtt(node.name(), member.name())
                    .handle((rtt, failure) -> new MemberWithRtt(info, rtt == null ? null : rtt.toNanos() / 1e6)));
        }
        return lookups.stream().map(CompletableFuture::join).toList();
    }

    private MemberInfo memberInfo(Member member) {
        List<String> services = node.services().of(member.name()).stream()
                .map(Service::name)
                .distinct()
                .toList();
        return new MemberInfo(
                member.name(),
                status(member),
                member.address().toString(),
                member.tags().asMap(),
                services);
    }

    private ServiceInfo serviceInfo(String name) {
        return new ServiceInfo(
                name,
                catalog.instances(name).stream()
                        .map(instance -> new InstanceInfo(
                                instance.host().name(),
                                instance.service().id(),
                                instance.address(),
                                instance.service().port().orElse(0),
                                Consul.status(instance.health())))
                        .toList());
    }

    /** Returns the status of each member that this agent does not consider alive. */
    private Map<String, String> suspicions() {
        Map<String, String> statuses = new TreeMap<>();
        for (Member member : node.members())
            if (member.status() != Status.ALIVE) statuses.put(member.name(), status(member));
        return statuses;
    }

    private static String status(Member member) {
        return member.status().name().toLowerCase(Locale.ROOT);
    }
}
