package dev.grapevine.agent.api;

import com.fasterxml.jackson.annotation.JsonPropertyOrder;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import dev.grapevine.Grapevine;
import dev.grapevine.Service;
import dev.grapevine.Service.Health;
import dev.grapevine.agent.catalog.Catalog;
import dev.grapevine.agent.catalog.Host;
import dev.grapevine.agent.catalog.Instance;
import dev.grapevine.agent.http.Request;
import dev.grapevine.agent.http.Response;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Status;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.type.TypeReference;
import tools.jackson.databind.PropertyNamingStrategies;
import tools.jackson.databind.json.JsonMapper;

/**
 * The JSON documents of Consul's HTTP API. The component names and their order are the wire format: {@code serviceId}
 * is written as {@code ServiceID}.
 */
final class Consul {
    private static final JsonMapper MAPPER =
            JsonMapper.builder().propertyNamingStrategy(new GoNames()).build();

    private Consul() {}

    private static final class GoNames extends PropertyNamingStrategies.NamingBase {
        private static final long serialVersionUID = 1;

        @Override
        public String translate(String name) {
            return (Character.toUpperCase(name.charAt(0)) + name.substring(1)).replaceFirst("Id$", "ID");
        }
    }

    static Response json(@Nullable Object document) {
        return new Response(200, "application/json", MAPPER.writeValueAsBytes(document), Map.of());
    }

    /** Indents a response if it is JSON. */
    static Response pretty(Response response) {
        if (!response.contentType().equals("application/json")) return response;
        byte[] body = MAPPER.writerWithDefaultPrettyPrinter().writeValueAsBytes(MAPPER.readTree(response.body()));
        return new Response(response.status(), response.contentType(), body, response.headers());
    }

    /** Returns a predicate for the request's {@code filter} parameter; without one, every document matches. */
    static Predicate<Object> filter(Request request) {
        if (request.query("filter").isEmpty()) return document -> true;
        Filter filter = Filter.parse(request.query("filter"));
        return document -> filter.matches(MAPPER.convertValue(document, new TypeReference<Map<String, Object>>() {}));
    }

    static String nodeId(String name) {
        return UUID.nameUUIDFromBytes(name.getBytes(StandardCharsets.UTF_8)).toString();
    }

    static String status(Health health) {
        return health.name().toLowerCase(Locale.ROOT);
    }

    record Node(
            String id,
            String node,
            String address,
            String datacenter,
            Map<String, String> taggedAddresses,
            Map<String, String> meta,
            long createIndex,
            long modifyIndex) {
        static Node of(Host host, Catalog catalog) {
            String address = host.address();
            Map<String, String> tagged = new TreeMap<>(Map.of("lan", address, "wan", address));
            for (String own : host.addresses()) tagged.put(own.contains(":") ? "lan_ipv6" : "lan_ipv4", own);
            return new Node(
                    nodeId(host.name()),
                    host.name(),
                    address,
                    catalog.datacenter(),
                    tagged,
                    host.meta(),
                    1,
                    catalog.index().index(Catalog.NODES));
        }
    }

    record Weights(int passing, int warning) {}

    record AgentService(
            String id,
            String service,
            List<String> tags,
            String address,
            Map<String, String> taggedAddresses,
            Map<String, String> meta,
            int port,
            Weights weights,
            boolean enableTagOverride,
            long createIndex,
            long modifyIndex) {
        static AgentService of(Service service) {
            return new AgentService(
                    service.id(),
                    service.name(),
                    service.tags(),
                    service.address(),
                    Map.of(),
                    service.metadata(),
                    service.port(),
                    new Weights(service.weight(), 1),
                    false,
                    1,
                    1);
        }

        static Map<String, AgentService> byId(Collection<Service> services) {
            Map<String, AgentService> byId = new TreeMap<>();
            for (Service service : services) byId.put(service.id(), of(service));
            return byId;
        }
    }

    /** A service instance and its node, flattened into one object. */
    @JsonPropertyOrder("host")
    record CatalogService(
            @JsonUnwrapped Node host,
            String serviceId,
            String serviceName,
            List<String> serviceTags,
            String serviceAddress,
            int servicePort,
            Map<String, String> serviceMeta,
            Weights serviceWeights,
            boolean serviceEnableTagOverride) {
        static CatalogService of(Instance instance, Catalog catalog) {
            Service service = instance.service();
            return new CatalogService(
                    Node.of(instance.host(), catalog),
                    service.id(),
                    service.name(),
                    service.tags(),
                    service.address(),
                    service.port(),
                    service.metadata(),
                    new Weights(service.weight(), 1),
                    false);
        }
    }

    /** A node with its services, which are a map by id or a list, depending on the endpoint. */
    record CatalogNode(Node node, Object services) {}

    record CheckStatus(
            String node,
            String checkId,
            String name,
            String status,
            String notes,
            String output,
            String serviceId,
            String serviceName,
            List<String> serviceTags,
            String type,
            long createIndex,
            long modifyIndex) {
        static List<CheckStatus> ofService(String node, Service service) {
            return service.checks().stream()
                    .map(check -> new CheckStatus(
                            node,
                            check.id(),
                            check.name(),
                            Consul.status(check.health()),
                            "",
                            check.output(),
                            service.id(),
                            service.name(),
                            service.tags(),
                            "",
                            1,
                            1))
                    .toList();
        }

        /** Returns the node's liveness check. For a node that is down, its output is the failure evidence. */
        static CheckStatus ofNode(Host member, Grapevine local) {
            boolean live = member.isLive();
            return new CheckStatus(
                    member.name(),
                    "serfHealth",
                    "Serf Health Status",
                    live ? "passing" : "critical",
                    "",
                    live ? "Agent alive and reachable" : local.describe(member.name()),
                    "",
                    "",
                    List.of(),
                    "",
                    1,
                    1);
        }
    }

    record ServiceEntry(Node node, AgentService service, List<CheckStatus> checks) {
        static ServiceEntry of(Instance instance, Catalog catalog) {
            List<CheckStatus> checks = new ArrayList<>();
            checks.add(CheckStatus.ofNode(instance.host(), catalog.node()));
            checks.addAll(CheckStatus.ofService(instance.host().name(), instance.service()));
            return new ServiceEntry(Node.of(instance.host(), catalog), AgentService.of(instance.service()), checks);
        }
    }

    record ServiceHealth(String aggregatedStatus, AgentService service, List<CheckStatus> checks) {}

    /** A member as Serf describes it; {@code status} is 1 for alive, 3 for left and 4 for failed. */
    record AgentMember(
            String name,
            String addr,
            int port,
            Map<String, String> tags,
            int status,
            int protocolMin,
            int protocolMax,
            int protocolCur,
            int delegateMin,
            int delegateMax,
            int delegateCur) {
        static AgentMember of(Member member) {
            int status = member.isLive() ? 1 : member.status() == Status.LEFT ? 3 : 4;
            return new AgentMember(
                    member.name(),
                    member.address().host(),
                    member.address().port(),
                    member.tags().asMap(),
                    status,
                    1,
                    5,
                    2,
                    2,
                    5,
                    4);
        }
    }

    record AgentConfig(
            String datacenter,
            String primaryDatacenter,
            String nodeName,
            String nodeId,
            boolean server,
            String version) {}

    record AgentSelf(
            AgentConfig config, AgentMember member, Map<String, String> meta, Map<String, Map<String, Long>> stats) {}

    record Gauge(String name, long value) {}

    record Metrics(List<Gauge> gauges) {}

    /** A key and its value, which is in Base64 and null if empty. {@code flags} is an unsigned 64-bit number. */
    record KvPair(
            long lockIndex,
            String key,
            BigInteger flags,
            @Nullable String value,
            long createIndex,
            long modifyIndex) {}

    /** An element of {@code /v1/event/list}. */
    record UserEvent(
            @Nullable String id,
            @Nullable String name,
            @Nullable String payload,
            String nodeFilter,
            String serviceFilter,
            String tagFilter,
            int version,
            long lTime) {}

    /** The response of {@code /v1/event/fire}. */
    record FiredEvent(String id, String name, String payload, int version, long lTime) {}
}
