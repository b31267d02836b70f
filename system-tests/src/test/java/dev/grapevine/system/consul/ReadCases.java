package dev.grapevine.system.consul;

import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import tools.jackson.databind.JsonNode;

/** The shapes of responses, the parameters of reads, and which routes exist. */
final class ReadCases {
    private ReadCases() {}

    static void reads(Side side) throws IOException {
        side.put("event/fire/shape", "x");
        await().atMost(Side.PATIENCE).until(() -> side.get("event/list").json().size() == 1);
        for (String path : Side.words("""
                agent/self agent/members agent/services agent/service/web-1 agent/checks agent/health/service/name/web
                agent/health/service/id/web-1 agent/metrics catalog/nodes catalog/node/n1 catalog/node-services/n1
                catalog/service/web health/service/web health/checks/web health/node/n1 health/state/any kv/a/b event/list
                status/leader status/peers catalog/datacenters""")) {
            side.observe("status of " + path, side.get(path).status());
            side.observe("fields of " + path, Shape.of(side.get(path)));
        }
        JsonNode service = side.get("agent/service/web-2").json();
        for (String weight : List.of("Passing", "Warning"))
            side.observe("Weights." + weight, service.at("/Weights/" + weight));
        side.observe("default tagged address", service.at("/TaggedAddresses/lan_ipv4/Address"));
        for (String field : List.of("Name", "Notes", "Output", "Type"))
            side.observe(field + " of a check", side.check("service:web-1").path(field));
        side.observe("node metadata", side.get("catalog/nodes").json().at("/0/Meta/rack"));
        side.observe(
                "the catalog has the service consul",
                side.get("catalog/services").json().has("consul"));
        for (String path : Side.words("""
                health/service/WEB health/service/web?tag=blue health/service/web?tag=Blue health/service/web?tag=v1&tag=Blue
                health/service/web?passing health/service/web?passing=False health/service/web?passing=maybe
                health/service/web?node-meta=rack:r1 health/service/web?node-meta=rack:r2 catalog/service/WEB
                catalog/service/web?tag=v2 health/checks/web health/checks/WEB health/state/warning health/state/critical health/node/N1
                health/node/none health/service/none health/service/web?near=_agent health/service/web?stale
                health/service/web?consistent health/service/web?cached health/service/web?dc=dc1 health/service/web?dc=dc2
                health/service/web?ns=other health/service/web/ health/service/ catalog/node/none catalog/node/N1
                agent/health/service/id/web-2 agent/health/service/id/none agent/health/service/name/none agent/service/none
                agent/members?wan=1"""))
            side.observe("GET " + path, side.get(path).summary());
        emptyParameters(side);
        side.observe(
                "?pretty has line breaks",
                side.get("catalog/nodes?pretty").text().lines().count() > 3);
        for (String path : List.of("id/web-1", "id/web-2", "name/web"))
            side.observe(
                    path + " as text",
                    side.get("agent/health/service/" + path + "?format=text").text());
        for (String header : List.of(
                "Host: consul:8500",
                "Host: consul.service.consul:8500",
                "Host: host.docker.internal:8500",
                "X-Consul-Token: any"))
            side.observe(header, side.send("GET", "agent/self", "", header).status());
        side.observeStatus("GET", "kv/a/b|c", "");
        side.observeStatus("GET", "catalog/services?filter=ServiceName==\"web\"", "");
    }

    /** A client that fills in a template sends parameters without a value. */
    private static void emptyParameters(Side side) throws IOException {
        side.register("blank", "'Tags': ['']");
        side.settled("catalog/services");
        List<String> paths = new ArrayList<>();
        for (String path : Side.words("health/service/web catalog/service/web health/checks/web"))
            for (String query : Side.words("""
                    tag= tag tag=&tag=v1 tag=v1&tag= tag=v1&tag=v1 tag=v1&tag=v2 tag=v1,Blue tag=%20 node-meta= node-meta=:
                    node-meta=rack node-meta=rack: node-meta=rack:r1&node-meta= node-meta=rack:r2&node-meta=rack:r1
                    node-meta=rack:r1&node-meta=rack:r2 passing= near= dc= filter= index= wait= stale= consistent= token=""")) paths.add(path + "?" + query);
        paths.addAll(Side.words("""
                health/service/blank?tag= catalog/service/blank?tag= catalog/nodes?node-meta= catalog/services?node-meta=
                health/state/warning?node-meta= health/state/warning?tag= catalog/nodes?near= catalog/nodes?filter=
                kv/a?recurse= kv/a?keys=&separator= kv/a/b?raw= event/list?name= agent/members?wan= agent/members?segment=
                agent/services?filter= agent/health/service/id/web-1?format="""));
        for (String path : paths) side.observe("GET " + path, side.get(path).summary());
    }

    static void filters(Side side) throws IOException {
        for (String line : """
                health/service/web: Service.Meta.zone == "a"; Service.Meta.zone == a; Service.Meta["zone"] == "a"
                health/service/web: Service.Meta["a-b"] == "c"; Service.Meta.Zone == a; Service.Meta.zone != a; "zone" in Service.Meta
                health/service/web: "v1" in Service.Tags; v1 not in Service.Tags; Service.Tags is empty; Service.Tags == v1
                health/service/web: Checks.Status == "critical"; Checks.Status != "critical"; Checks.Status == "passing"
                health/service/web: Checks.Status != "passing"; not Checks.Status == "critical"; Checks.CheckID == "service:web-1"
                health/service/web: v1 in Checks.ServiceTags; Checks.ServiceTags is not empty; Checks is empty
                health/service/web: Service.Port == 8001; Service.Port == x; not (Service.Port == 8001 or Service.Port == 8002)
                health/service/web: Service.ID matches "^web-[12]$"; Service.ID matches `web-\\d`; Node.Meta.rack == "r1"
                health/service/web: Service.Weights.Warning == 3; Service.Kind == ""; Service.Connect.Native == false
                health/service/web: Service.Metta.zone == "a"; Service.Metta.zone != "a"; ServiceName == "web"; service.port == 8001
                health/service/none: Service.Metta.zone == "a"
                catalog/service/web: ServiceMeta.zone == "a"; NodeMeta.rack == "r1"; "v1" in ServiceTags; Node == "n1"
                catalog/nodes: Meta.rack == "r1"; Meta.rack == "r2"
                health/checks/web: Status == "passing"; Type == "ttl"; "v1" in ServiceTags
                agent/services: Service == "web"; Meta.zone == "b"
                agent/checks: ServiceName == "web"
                """.lines().toList()) {
            String[] pathAndFilters = line.split(": ", 2);
            for (String filter : pathAndFilters[1].split("; ", -1))
                side.observe(
                        pathAndFilters[0] + "?filter=" + filter,
                        filtered(side, pathAndFilters[0], filter).summary());
        }
        for (String path : List.of("catalog/node/n1", "catalog/node-services/n1"))
            side.observe(
                    path + " has only the service with Port == 8002",
                    filtered(side, path, "Port == 8002").json().path("Services").size() == 1);
    }

    private static Side.Reply filtered(Side side, String path, String filter) throws IOException {
        return side.get(path + "?filter=" + URLEncoder.encode(filter, StandardCharsets.UTF_8));
    }

    static void routes(Side side) throws IOException {
        for (String path : Side.words("""
                agent/host coordinate/nodes coordinate/node/none coordinate/datacenters query session/list acl/tokens
                operator/raft/configuration operator/autopilot/configuration operator/keyring snapshot config/service-defaults
                connect/ca/roots health/connect/web catalog/connect/web internal/ui/nodes internal/ui/services unknown
                agent/join/127.0.0.1:1 agent/force-leave/n1 agent/check/pass/service:web-1 event/fire/x""")) side.observeStatus("GET", path, "");
        for (String method : List.of("PUT", "POST", "DELETE", "HEAD", "OPTIONS"))
            side.observeStatus(method, "agent/self", "");
        for (String path :
                List.of("kv/a/b", "agent/service/register", "agent/service/deregister/web-1", "event/fire/x"))
            side.observeStatus("POST", path, "");
        side.observeStatus("PUT", "session/create", "");
        side.observeStatus("PUT", "txn", "[{'KV': {'Verb': 'get', 'Key': 'a/b'}}]");
        side.observeStatus("PUT", "agent/force-leave/unknown", "");
        side.observeStatus("PUT", "agent/force-leave/n1", "");
    }
}
