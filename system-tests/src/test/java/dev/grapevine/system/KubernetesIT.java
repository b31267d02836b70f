package dev.grapevine.system;

import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.awaitility.Awaitility.await;

import dev.grapevine.Arbiter;
import dev.grapevine.Grapevine;
import dev.grapevine.SeedProvider.Context;
import dev.grapevine.SeedProvider.Coverage;
import dev.grapevine.SeedProvider.Listing;
import dev.grapevine.core.Address;
import dev.grapevine.seeds.KubernetesArbiter;
import dev.grapevine.seeds.KubernetesSeeds;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Seeds and arbiter against a real API server, with the permissions that docs/how-to/kubernetes.md grants. */
class KubernetesIT {
    private static final Context NODE = new Context("shop", "a", Address.loopback(7946), Duration.ofSeconds(10), false);
    private static final String CORE = "/api/v1/namespaces/default/";
    private static final String LEASES = "/apis/coordination.k8s.io/v1/namespaces/default/leases";

    @TempDir
    private static Path folder;

    private static KubernetesApiServer server;
    private static Path token;

    @BeforeAll
    static void start() throws Exception {
        server = new KubernetesApiServer(folder);
        String page = Files.readString(Path.of("../docs/how-to/kubernetes.md"));
        for (Matcher yaml = Pattern.compile("(?s)```yaml(.*?)```").matcher(page); yaml.find(); )
            server.create("default", yaml.group(1));
        token = server.tokenOf("default", "orders");
        await().ignoreExceptions()
                .until(() -> pods("app=none").build().seeds(NODE).isEmpty());
    }

    @AfterAll
    static void stop() {
        if (server != null) server.close();
    }

    private static KubernetesArbiter.Builder leases(String scope) {
        return KubernetesArbiter.builder(scope)
                .namespace("default")
                .apiServer(server.url())
                .caFile(server.caFile())
                .tokenFile(token);
    }

    private static JsonNode get(String path) throws Exception {
        return JsonMapper.shared().readTree(server.send("GET", path, ""));
    }

    private static KubernetesSeeds.Builder pods(String selector) {
        return KubernetesSeeds.builder(selector)
                .namespace("default")
                .apiServer(server.url())
                .caFile(server.caFile())
                .tokenFile(token);
    }

    private static void addPod(String name, String app, String phase, String ip) throws Exception {
        server.send("POST", CORE + "pods", """
                metadata: {name: %s, labels: {app: %s, tier: web}}
                spec: {nodeName: host, containers: [{name: main, image: main}]}
                """.formatted(name, app));
        server.send("PATCH", CORE + "pods/" + name + "/status", """
                {"status": {"phase": "%s", "podIP": "%s", "hostIP": "10.1.1.1",
                            "conditions": [{"type": "Ready", "status": "False"}]}}
                """.formatted(phase, ip));
    }

    private static void setReady(String pod) throws Exception {
        server.send("PATCH", CORE + "pods/" + pod + "/status", """
                {"status": {"conditions": [{"type": "Ready", "status": "True"}]}}
                """);
    }

    @Test
    void aPodIsListedForAsLongAsItMayRun() throws Exception {
        addPod("a", "shop", "Running", "10.0.0.1");
        addPod("b", "shop", "Running", "fd00::2");
        addPod("no-address", "shop", "Running", "");
        addPod("pending", "shop", "Pending", "10.0.0.3");
        addPod("failed", "shop", "Failed", "10.0.0.4");
        addPod("succeeded", "shop", "Succeeded", "10.0.0.8");
        addPod("other", "mail", "Running", "10.0.0.5");
        addPod("stuck", "shop", "Running", "10.0.0.6");
        addPod("terminating", "shop", "Running", "10.0.0.7");
        for (String pod : List.of("a", "stuck", "terminating")) setReady(pod);
        server.send("DELETE", CORE + "pods/stuck?gracePeriodSeconds=1", "");
        server.send("DELETE", CORE + "pods/terminating?gracePeriodSeconds=600", "");
        KubernetesSeeds seeds = pods("app in (shop, x),tier=web").build();

        Listing expected = new Listing(
                List.of("10.0.0.1:7946", "[fd00::2]:7946", "10.0.0.3:7946", "10.0.0.6:7946", "10.0.0.7:7946"),
                List.of("10.0.0.1:7946", "10.0.0.7:7946"),
                Coverage.ALL_MEMBERS);
        await().untilAsserted(() -> assertThat(seeds.list(NODE)).isEqualTo(expected));

        server.send("DELETE", CORE + "pods/stuck?gracePeriodSeconds=0", "");
        assertThat(seeds.seeds(NODE)).hasSize(4).doesNotContain("10.0.0.6:7946");
        assertThat(pods("tier")
                        .fieldSelector("metadata.name=other")
                        .hostNetwork()
                        .port(1)
                        .build()
                        .seeds(NODE))
                .containsExactly("10.1.1.1:1");
    }

    @Test
    void aListOfSeveralPagesIsComplete() throws Exception {
        for (int i = 1; i <= 205; i++) addPod("many-" + i, "many", "Running", "10.2.0." + i);

        assertThat(pods("app=many").build().seeds(NODE)).hasSize(205);
    }

    @Test
    void aDualStackPodIsListedInTheFamilyOfTheNode() throws Exception {
        addPod("dual", "dual", "Running", "fd00::9");
        server.send("PATCH", CORE + "pods/dual/status", """
                {"status": {"podIPs": [{"ip": "fd00::9"}, {"ip": "10.0.0.9"}]}}
                """);

        assertThat(pods("app=dual").build().seeds(NODE)).containsExactly("10.0.0.9:7946");
    }

    @Test
    void theManifestTellsAPodItsNameHostAndZone() throws Exception {
        JsonNode spec =
                get("/apis/apps/v1/namespaces/default/deployments/orders").at("/spec/template/spec");
        server.send("POST", "/api/v1/nodes", "metadata: {name: m1, labels: {topology.kubernetes.io/zone: east}}");
        // The API server's cache may not have the node at once.
        await().untilAsserted(() -> {
            String name = "orders-" + UUID.randomUUID();
            server.send("POST", CORE + "pods", "metadata: {name: " + name + "}\nspec: " + spec);
            server.send(
                    "POST",
                    CORE + "pods/" + name + "/binding",
                    "{metadata: {name: " + name + "}, target: {kind: Node, name: m1}}");

            assertThat(variablesOf(get(CORE + "pods/" + name)))
                    .containsEntry("POD_NAME", name)
                    .containsEntry("NODE_NAME", "m1")
                    .containsEntry("NODE_ZONE", "east")
                    .containsEntry("GRAPEVINE_CLUSTER", "orders.default");
        });
    }

    /** Resolves fields and references to earlier variables, as the kubelet does. */
    static Map<String, String> variablesOf(JsonNode pod) {
        Map<String, String> variables = new HashMap<>();
        for (JsonNode variable : pod.at("/spec/containers/0/env")) {
            String[] field =
                    variable.at("/valueFrom/fieldRef/fieldPath").asString("").split("\\['|']", -1);
            JsonNode source = pod.at("/" + field[0].replace('.', '/'));
            String value = (field.length > 1 ? source.path(field[1]) : source)
                    .asString(variable.path("value").asString(""));
            for (var earlier : variables.entrySet())
                value = value.replace("$(" + earlier.getKey() + ")", earlier.getValue());
            variables.put(variable.get("name").asString(), value);
        }
        return variables;
    }

    @Test
    void theManifestOfTheShopGrantsWhatItsPodsNeed() throws Exception {
        server.send("POST", "/api/v1/namespaces", "metadata: {name: shop}");
        server.create("shop", Files.readString(Path.of("../examples/spring/kubernetes/shop.yaml")));

        assertThat(get("/apis/apps/v1/namespaces/shop/deployments").get("items"))
                .hasSize(2)
                .allSatisfy(deployment -> {
                    JsonNode pod = deployment.at("/spec/template");
                    Path own = server.tokenOf(
                            "shop", pod.at("/spec/serviceAccountName").asString());
                    String selector = "app=" + pod.at("/metadata/labels/app").asString();
                    assertThat(variablesOf(pod))
                            .containsEntry("GRAPEVINE_SEEDPROVIDER_KUBERNETES_LABELSELECTOR", selector);
                    await().ignoreExceptions()
                            .until(() -> pods(selector)
                                    .namespace("shop")
                                    .tokenFile(own)
                                    .build()
                                    .seeds(NODE)
                                    .isEmpty());
                    assertThat(leases(selector)
                                    .namespace("shop")
                                    .tokenFile(own)
                                    .build()
                                    .read("shop/jobs"))
                            .isEmpty();
                });
    }

    @Test
    void anyKeyHasItsOwnLeaseInEachScope() throws Exception {
        ArbiterContract.assertAnyKeyHasItsOwnRecord(leases("app=orders").build());
        assertThat(leases("app=mail").build().read("a/b")).isEmpty();
    }

    @Test
    void eachRaceHasOneWinner() throws Exception {
        ArbiterContract.assertEachRaceHasOneWinner(leases("race")::build);
    }

    @Test
    void aWriteKeepsForeignLabelsAndDoesNotRestoreADeletedLease() throws Exception {
        Arbiter arbiter = leases("edited").build();
        arbiter.compareAndSet("edited", null, "one");
        String lease = LEASES + "/"
                + get(LEASES + "?labelSelector=app.kubernetes.io/managed-by=grapevine")
                        .findValuesAsString("name")
                        .stream()
                        .filter(name -> name.startsWith("grapevine-edited-"))
                        .findAny()
                        .orElseThrow();
        server.send("PATCH", lease, "{\"metadata\": {\"labels\": {\"team\": \"tea\"}}}");

        assertThat(arbiter.compareAndSet("edited", "one", "two")).isTrue();
        assertThat(get(lease).at("/metadata/labels/team").asString()).isEqualTo("tea");

        server.send("PATCH", lease, "{\"metadata\": {\"annotations\": null}}");
        assertThatIOException().isThrownBy(() -> arbiter.read("edited")).withMessageContaining("lost its annotation");

        server.send("DELETE", lease, "");
        assertThat(arbiter.compareAndSet("edited", "two", "three")).isFalse();
    }

    @Test
    void aWriteIsOneRequestAndNeedsNoRead() throws Exception {
        server.create("default", """
                apiVersion: v1
                kind: ServiceAccount
                metadata: {name: writer}
                ---
                apiVersion: rbac.authorization.k8s.io/v1
                kind: Role
                metadata: {name: writer}
                rules: [{apiGroups: [coordination.k8s.io], resources: [leases], verbs: [create, patch]}]
                ---
                apiVersion: rbac.authorization.k8s.io/v1
                kind: RoleBinding
                metadata: {name: writer}
                roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: writer}
                subjects: [{kind: ServiceAccount, name: writer}]
                """);
        Arbiter writer =
                leases("beats").tokenFile(server.tokenOf("default", "writer")).build();
        await().ignoreExceptions().until(() -> writer.compareAndSet("key", null, "one"));

        assertThat(writer.compareAndSet("key", "one", "two")).isTrue();
        assertThat(leases("beats").build().read("key")).contains("two");
    }

    @Test
    void aWrongUrlIsNotAMissingRecord() throws Exception {
        Path admin = Files.writeString(folder.resolve("admin"), "admin");
        assertThatIOException()
                .isThrownBy(() -> leases("any")
                        .apiServer(server.url() + "/apis/wrong")
                        .tokenFile(admin)
                        .build()
                        .read("key"))
                .withMessageContaining("404");
    }

    @Test
    void readsShareAConnection() throws Exception {
        Prerequisites.requireProgram("ss", "Debian package iproute2");
        Arbiter arbiter = leases("reuse").build();
        List<String> others = server.connections();
        arbiter.read("key");
        List<String> own = server.connections().stream()
                .filter(port -> !others.contains(port))
                .toList();

        for (int i = 0; i < 10; i++) arbiter.read("key");

        assertThat(server.connections())
                .filteredOn(port -> !others.contains(port))
                .containsAnyElementsOf(own)
                .hasSizeLessThan(5);
    }

    @Test
    @Tag("long")
    void withoutEtcdNothingIsReadFromACache() throws Exception {
        Arbiter arbiter = leases("outage").build();
        arbiter.compareAndSet("key", null, "one");
        server.signalEtcd("STOP");
        try {
            assertThatIOException().isThrownBy(() -> arbiter.read("key"));
            assertThatIOException().isThrownBy(() -> pods("app=none").build().list(NODE));
        } finally {
            server.signalEtcd("CONT");
        }
        await().atMost(Duration.ofMinutes(1))
                .ignoreExceptions()
                .until(() -> arbiter.read("key").equals(Optional.of("one")));
    }

    @Test
    void errorsSayWhatIsMissingAndARotatedTokenIsUsed() throws Exception {
        server.send("POST", CORE + "serviceaccounts", "metadata: {name: stranger}");
        Path file = Files.writeString(folder.resolve("rotated"), "expired");
        KubernetesSeeds seeds = pods("app=none").tokenFile(file).build();
        assertThatIOException().isThrownBy(() -> seeds.seeds(NODE)).withMessageContaining("rejects the token");

        Files.copy(server.tokenOf("default", "stranger"), file, REPLACE_EXISTING);
        assertThatIOException()
                .isThrownBy(() -> leases("any").tokenFile(file).build().read("key"))
                .withMessageContainingAll("resources: [leases], verbs: [get, create, patch]", "default:stranger");
        try (Grapevine node = Grapevine.builder("a").seedProvider(seeds).start()) {
            await().untilAsserted(() -> assertThat(node.health().toString())
                    .contains("resources: [pods], verbs: [list]", "default:stranger"));
        }

        Files.copy(token, file, REPLACE_EXISTING);
        assertThat(seeds.seeds(NODE)).isEmpty();
        assertThatIOException()
                .isThrownBy(() -> pods("app in (").build().seeds(NODE))
                .withMessageContaining("label selector");
        assertThatIOException()
                .as("a server that no known authority vouches for")
                .isThrownBy(() -> KubernetesSeeds.builder("app")
                        .apiServer(server.url())
                        .build()
                        .seeds(NODE))
                .withMessageContaining("SSLHandshakeException");
    }

    @Test
    @Tag("long")
    void anAgentJoinsAPodThatAppearsLater() throws Exception {
        try (Grapevine pod = Grapevine.start("the-pod");
                AgentProcess agent = new AgentProcess(
                        "agent",
                        "provider=k8s label_selector=\"app=agent,tier=web\" namespace=default port=" + pod.port()
                                + " api_server=" + server.url() + " token_file=" + token + " ca_file="
                                + server.caFile())) {
            agent.process.awaitOutput("lists no seeds");

            addPod("agent", "agent", "Running", "127.0.0.1");

            agent.awaitBody("/v1/agent/members", "the-pod");
        }
    }

    @Test
    @Tag("long")
    void aRingOutlivesItsPods() throws Exception {
        int port = Ports.free();
        ArbiterContract.assertARingOutlivesItsMembers(new ArbiterContract.Platform() {
            @Override
            public Grapevine.Builder schedule(int index) throws Exception {
                String ip = "127.0.0." + (10 + index);
                addPod("ring-" + index, "ring", "Running", ip);
                return Grapevine.builder("ring-" + index)
                        .bind(ip + ":" + port)
                        .seedProvider(pods("app=ring").build())
                        .arbiter(leases("app=ring").build());
            }

            @Override
            public void delete(int index) throws Exception {
                server.send("DELETE", CORE + "pods/ring-" + index + "?gracePeriodSeconds=0", "");
            }
        });
    }
}
