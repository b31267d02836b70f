package dev.grapevine.agent.api;

import com.fasterxml.jackson.annotation.JsonProperty;
import dev.grapevine.Grapevine;
import dev.grapevine.agent.catalog.Catalog;
import dev.grapevine.agent.health.LocalServices;
import dev.grapevine.agent.http.Request;
import dev.grapevine.agent.http.Response;
import dev.grapevine.internal.Version;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Status;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** How the agent describes itself and its peers to Consul's clients: as client agents of a cluster without servers. */
record SelfEndpoints(Grapevine node, Catalog catalog, LocalServices local, AgentControl control) {
    /** Clients enable features by Consul's version. This is the lowest on which Nomad places services. */
    private static final String CONSUL_VERSION = "1.8.0";

    private static final String REVISION = "grapevine-" + Version.current();

    private record Config(
            String datacenter,
            String primaryDatacenter,
            String nodeName,
            String nodeId,
            String revision,
            boolean server,
            String version) {}

    private record Self(
            Config config,
            Map<String, Object> debugConfig,
            CoordinateEndpoints.Coord coord,
            AgentMember member,
            Map<String, Map<String, String>> stats,
            Map<String, String> meta) {}

    private record Build(@JsonProperty("SHA") String sha, String humanVersion) {}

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
            int delegateCur) {}

    Response self(Request request) {
        Member self = node.member(node.name()).orElseThrow();
        var config = new Config(
                catalog.datacenter(),
                catalog.datacenter(),
                node.name(),
                Consul.nodeId(node.name()),
                REVISION,
                false,
                CONSUL_VERSION);
        var coordinate =
                CoordinateEndpoints.Coord.of(node.coordinate(node.name()).join());
        return Consul.json(new Self(
                config,
                debugConfig(self),
                coordinate,
                member(self),
                stats(),
                self.tags().asMap()));
    }

    /** Returns the settings that Nomad and client libraries look at; a port of -1 is disabled. */
    private Map<String, Object> debugConfig(Member self) {
        String dns = control.dnsAddress();
        Map<String, Object> config = new TreeMap<>();
        config.put("NodeName", node.name());
        config.put("Datacenter", catalog.datacenter());
        config.put("AdvertiseAddrLAN", self.address().host());
        config.put("ServerMode", false);
        config.put("ACLsEnabled", false);
        config.put("ConnectEnabled", false);
        config.put("GRPCPort", -1);
        config.put("GRPCTLSPort", -1);
        config.put("DNSDomain", "consul.");
        config.put("DNSPort", dns.isEmpty() ? -1 : Integer.parseInt(dns.substring(dns.lastIndexOf(':') + 1)));
        config.put("DNSAddrs", dns.isEmpty() ? List.of() : List.of("tcp://" + dns, "udp://" + dns));
        return config;
    }

    /** Returns what {@code consul info} prints. */
    private Map<String, Map<String, String>> stats() {
        Map<String, String> own = new TreeMap<>(Map.of("version", Version.current()));
        node.metrics().forEach((name, value) -> own.put(name, value.toString()));
        List<Member> members = node.members();
        long left = members.stream()
                .filter(member -> member.status() == Status.LEFT)
                .count();
        long down = members.stream().filter(member -> !member.isLive()).count();
        int checks = local.all().stream()
                        .mapToInt(service -> service.checks().size())
                        .sum()
                + local.nodeChecks().size();
        return Map.of(
                "agent", Map.of("services", "" + local.all().size(), "checks", "" + checks),
                "build", Map.of("version", CONSUL_VERSION, "revision", REVISION, "prerelease", ""),
                "consul", Map.of("acl", "disabled", "server", "false"),
                "serf_lan", Map.of("members", "" + members.size(), "failed", "" + (down - left), "left", "" + left),
                "grapevine", own);
    }

    Response version(Request request) {
        return Consul.json(new Build(REVISION, CONSUL_VERSION));
    }

    Response members(Request request) {
        List<Member> members = !request.query("wan").isEmpty() && request.flag("wan")
                ? List.of()
                : node.members(); // only servers join the WAN pool
        return Consul.json(members.stream()
                .map(this::member)
                .filter(Filter.of(request, AgentMember.class))
                .toList());
    }

    private AgentMember member(Member member) {
        Map<String, String> tags = new TreeMap<>(member.tags().asMap());
        // The columns of "consul members". A member's own tags of these names remain visible as its node metadata.
        tags.putAll(Map.of(
                "role", "node",
                "dc", catalog.datacenter(),
                "id", Consul.nodeId(member.name()),
                "build", CONSUL_VERSION + ":grapevine",
                "segment", "",
                "vsn", "2",
                "vsn_min", "2",
                "vsn_max", "3"));
        int status = member.isLive() ? 1 : member.status() == Status.LEFT ? 3 : 4;
        return new AgentMember(
                member.name(), member.address().host(), member.address().port(), tags, status, 1, 5, 2, 2, 5, 4);
    }

    /** Returns this agent's own address: there is no leader, but clients use this endpoint as a health check. */
    Response leader(Request request) {
        boolean canAnswer = catalog.hasLeader(node.health());
        return Consul.json(canAnswer ? node.address().toString() : ""); // as Consul without a leader
    }

    Response liveness(Request request) {
        return probe(node.health().isLive());
    }

    Response readiness(Request request) {
        return probe(node.health().isReady() && catalog.isReady());
    }

    /** Gives no reasons, since a probe needs no token. */
    private static Response probe(boolean passes) {
        return Response.text(passes ? 200 : 503, passes ? "ok" : "failed");
    }

    Response peers(Request request) {
        return Consul.json(List.of(node.address().toString()));
    }
}
