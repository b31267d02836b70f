package dev.grapevine.system.consul;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import tools.jackson.databind.JsonNode;

/** Which definitions of services and checks are accepted, and what a second registration keeps. */
final class RegistrationCases {
    private static final String TTL = "'Check': {'TTL': '1h'}";

    private RegistrationCases() {}

    static void run(Side side) throws IOException {
        definitions(side);
        repetitions(side);
        maintenance(side);
        side.observeStatus("PUT", "agent/check/register", "{'Name': 'disk', 'TTL': '1h', 'Status': 'passing'}");
        side.observe(
                "checks of an instance with a node check",
                Side.each(side.settled("health/service/web?tag=v1").at("/0/Checks"), "CheckID").stream()
                        .sorted()
                        .toList());
        side.observe("ServiceID of a node check", side.check("disk").path("ServiceID"));
        for (String path : Side.words(
                "check/deregister/disk check/deregister/service:two:1 check/deregister/unknown service/deregister/unknown check/pass/unknown"))
            side.observeStatus("PUT", "agent/" + path, "");
        side.observeStatus(
                "PUT",
                "catalog/register",
                "{'Node': 'ext', 'Address': '10.9.9.9', 'Service': {'Service': 'external', 'Port': 5432}}");
        side.observe(
                "an external service is listed",
                Side.becomes(
                        Side.PATIENCE,
                        () -> side.get("health/service/external?passing").json().size() == 1));
        side.observe(
                "its checks",
                side.get("health/service/external").json().at("/0/Checks").size());
        side.observeStatus("PUT", "catalog/deregister", "{'Node': 'ext'}");
        side.observeStatus("PUT", "catalog/deregister", "{'Node': 'n1', 'ServiceID': 'unknown'}");
    }

    private static void definitions(Side side) throws IOException {
        List<String> definitions = """
                'Check': {'GRPC': '127.0.0.1:1', 'Interval': '10s'}
                'Check': {'AliasService': 'web-1'}
                'Check': {'TTL': 30000000000}
                'Check': {'HTTP': 'http://127.0.0.1:1/', 'Interval': 10000000000, 'Timeout': 1000000000}
                'Check': {'TTL': '30s', 'Interval': '0s', 'Timeout': '0s', 'DeregisterCriticalServiceAfter': '0s'}
                'Check': {'TTL': '30s', 'HTTP': '', 'TCP': ''}
                'Check': {'HTTP': 'http://127.0.0.1:1/', 'Interval': '10s', 'TTL': '0s'}
                'Check': {'HTTP': 'http://127.0.0.1:1/', 'TCP': '127.0.0.1:1', 'Interval': '10s'}
                'Check': {}
                'Checks': []
                'Check': {'Interval': '10s'}
                'Weights': {'Passing': 1, 'Warning': 0}
                'Port': 0
                'Tags': ['']
                'Address': '::1'
                'Address': 'db.example.com'
                'Connect': {'SidecarService': {}}, 'Port': 1
                'Connect': {'Native': true}
                """.lines().toList();
        for (int i = 0; i < definitions.size(); i++)
            side.observe(
                    "register " + definitions.get(i),
                    side.register("r" + i, definitions.get(i)).status());
        side.observe(
                "register a tag of 200 letters",
                side.register("long", "'Tags': ['" + "t".repeat(200) + "']").status());
        for (int count : List.of(30, 400))
            side.observe(
                    "register " + count + " Traefik tags",
                    side.register(
                                    "tags" + count,
                                    "'Tags': ["
                                            + repeat(count, "'traefik.http.routers.r#.rule=Host(`host-#.example.com`)'")
                                            + "]")
                            .status());
        side.observe(
                "register 64 metadata values of 500 letters",
                side.register("meta", "'Meta': {" + repeat(64, "'k#': '" + "v".repeat(500) + "'") + "}")
                        .status());
        side.register("tagged", "'TaggedAddresses': {'wan': {'Address': '1.2.3.4', 'Port': 80}}");
        side.observe("TaggedAddresses", side.get("agent/service/tagged").json().path("TaggedAddresses"));
        side.register("override", "'EnableTagOverride': true");
        side.observe(
                "EnableTagOverride", side.get("agent/service/override").json().path("EnableTagOverride"));
        side.register("two", "'Checks': [{'TTL': '1h'}, {'TTL': '1h'}]");
        side.observe("ids of two checks", checkIds(side, "two"));
        side.register("mix", "'Checks': [{'TTL': '1h', 'CheckID': 'mix-own'}, {'TTL': '1h'}]");
        side.observe("ids of a named and a plain check", checkIds(side, "mix"));
    }

    private static void repetitions(Side side) throws IOException {
        side.register("again", TTL);
        side.register("again", "");
        side.observe("registered again without its check", checkIds(side, "again"));
        side.put("agent/service/register?replace-existing-checks=true", "{'Name': 'again'}");
        side.observe("and with replace-existing-checks", checkIds(side, "again"));
        side.register("sep", "");
        side.put("agent/check/register", "{'Name': 'sep-db', 'ServiceID': 'sep', 'TTL': '1h'}");
        side.register("sep", "");
        side.observe("registered again after check/register", Side.each(side.settled("health/checks/sep"), "CheckID"));
        side.register("same", TTL);
        side.put("agent/check/pass/service:same", "");
        side.register("same", TTL);
        side.observe(
                "registered again while passing", side.check("service:same").path("Status"));
        side.register("same", "'Check': {'TTL': '2h'}");
        side.observe(
                "registered again with another TTL", side.check("service:same").path("Status"));
        side.put("agent/check/fail/service:same", "");
        side.register("same", "'Check': {'TTL': '2h', 'Status': 'passing'}");
        side.observe(
                "registered again as passing while critical",
                side.check("service:same").path("Status"));
        for (Map.Entry<String, String> at : Map.of("health/service/port", "/0/Service", "catalog/service/port", "/0")
                .entrySet()) {
            side.register("port", "'Port': 1");
            JsonNode before = side.settled(at.getKey()).at(at.getValue());
            side.register("port", "'Port': 2");
            JsonNode after = side.settled(at.getKey()).at(at.getValue());
            for (String index : List.of("CreateIndex", "ModifyIndex"))
                side.observe(
                        index + " in " + at.getKey() + " grows with the port",
                        after.path(index).asLong() > before.path(index).asLong());
        }
    }

    private static void maintenance(Side side) throws IOException {
        for (String enable : List.of("True", "1", "maybe")) {
            side.register("m-" + enable, "");
            side.observeStatus("PUT", "agent/service/maintenance/m-" + enable + "?reason=why&enable=" + enable, "");
            side.observe(
                    "passing after enable=" + enable,
                    side.settled("health/service/m-" + enable + "?passing").size());
        }
        for (String field : List.of("Notes", "Output", "Type"))
            side.observe(
                    field + " of a maintenance",
                    side.check("_service_maintenance:m-1").path(field));
        Side.Reply health = side.get("agent/health/service/name/m-1");
        side.observe(
                "agent/health in maintenance",
                health.status() + " " + health.json().at("/0/AggregatedStatus"));
        side.observeStatus("PUT", "agent/maintenance?enable=true", "");
        side.observe(
                "agent/health in node maintenance",
                side.get("agent/health/service/id/web-1?format=text").text());
        side.observe(
                "passing in node maintenance",
                side.settled("health/service/web?passing").size());
        side.observeStatus("PUT", "agent/maintenance?enable=false", "");
    }

    private static List<String> checkIds(Side side, String part) throws IOException {
        return side.get("agent/checks").json().propertyNames().stream()
                .filter(id -> id.contains(part))
                .sorted()
                .toList();
    }

    private static String repeat(int count, String template) {
        return IntStream.range(0, count)
                .mapToObj(i -> template.replace("#", "" + i))
                .collect(Collectors.joining(","));
    }
}
