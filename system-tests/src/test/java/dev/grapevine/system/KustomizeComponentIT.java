package dev.grapevine.system;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.seeds.KubernetesArbiter;
import dev.grapevine.seeds.KubernetesSeeds;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/** Builds the component with Kustomize, gives the result to a real API server, and runs nodes from what that has stored. */
@Tag("long")
class KustomizeComponentIT {
    private static final Path HOME = Path.of("../deploy/kustomize");
    private static final String SELECTOR = "GRAPEVINE_SEEDPROVIDER_KUBERNETES_LABELSELECTOR";

    @TempDir
    private static Path folder;

    private static KubernetesApiServer server;

    @BeforeAll
    static void start() throws Exception {
        server = new KubernetesApiServer(folder);
        apply("shop", HOME.resolve("example"));
    }

    @AfterAll
    static void stop() {
        if (server != null) server.close();
    }

    @Test
    void theRoleLetsTheNodesOfEachServiceFindEachOtherAndNoOthers() throws Exception {
        int port = Ports.free();
        try (Grapevine first = node("shop", "orders", 1, port);
                Grapevine mail = node("shop", "mail", 2, port);
                Grapevine second = node("shop", "orders", 3, port)) {
            Conditions.within(Duration.ofMinutes(1)).untilAsserted(() -> {
                assertThat(first.members()).hasSize(2);
                assertThat(second.members()).hasSize(2);
            });
            assertThat(mail.members()).hasSize(1);
            String selector = variables("shop", "orders-1").get(SELECTOR);
            assertThat(get("/api/v1/namespaces/shop/pods?labelSelector=" + selector)
                            .get("items"))
                    .hasSize(2);
            assertThat(variables("shop", "orders-1")).containsEntry("GRAPEVINE_CLUSTER", "orders.shop");
        }
    }

    @Test
    void theRoleSufficesForTheArbiter() throws Exception {
        KubernetesArbiter arbiter = KubernetesArbiter.builder("grapevine-cluster=orders")
                .namespace("shop")
                .apiServer(server.url())
                .caFile(server.caFile())
                .tokenFile(tokenOf("shop", template("shop", "orders")))
                .build();
        Conditions.within(Duration.ofMinutes(1))
                .ignoreExceptions()
                .until(() -> arbiter.compareAndSet("key", null, "one"));

        assertThat(arbiter.compareAndSet("key", "one", "two")).isTrue();
        assertThat(arbiter.read("key")).contains("two");
    }

    @Test
    void theServiceAndTheBudgetSelectThePodsOfTheirDeployment() throws Exception {
        for (String service : new String[] {"orders", "mail"}) {
            String name = service + "-grapevine";
            assertThat(get("/api/v1/namespaces/shop/services/" + name).at("/spec/selector"))
                    .isEqualTo(get("/apis/policy/v1/namespaces/shop/poddisruptionbudgets/" + name)
                            .at("/spec/selector/matchLabels"))
                    .hasToString("{\"app\":\"" + service + "\"}");
            assertThat(template("shop", service)
                            .findValue("secretKeyRef")
                            .get("name")
                            .asString())
                    .isEqualTo(name);
        }
        assertThat(template("shop", "mail")
                        .findValue("readinessProbe")
                        .at("/httpGet/path")
                        .asString())
                .isEqualTo("/ready");
    }

    @Test
    void aPodGetsTheVariablesPortsAndProbesOfTheSpringExample() throws Exception {
        server.send("POST", "/api/v1/namespaces", "metadata: {name: spring}");
        server.create("spring", Files.readString(Path.of("../examples/spring/kubernetes/shop.yaml")));
        JsonNode expected = template("spring", "orders").at("/spec/containers/0");
        JsonNode actual = template("shop", "orders").at("/spec/containers/0");

        for (String field : new String[] {"name", "startupProbe", "livenessProbe", "readinessProbe", "lifecycle"})
            assertThat(actual.get(field)).as(field).isEqualTo(expected.get(field));
        assertThat(actual.get("ports")).containsExactlyInAnyOrderElementsOf(expected.get("ports"));
        assertThat(actual.get("env").valueStream().map(variable -> variable.get("name")))
                .containsAll(expected.get("env")
                        .valueStream()
                        .map(variable -> variable.get("name"))
                        .toList());
    }

    @Test
    void itWorksWithASidecarOwnProbesAPrefixAndTheSnippetsOfTheReadme() throws Exception {
        Path project = Files.createDirectory(folder.resolve("project"));
        ChildProcess.run(0, new ProcessBuilder("cp", "-R", HOME + "/component", project + "/grapevine"));
        Files.writeString(project.resolve("deployment.yaml"), """
                apiVersion: apps/v1
                kind: Deployment
                metadata: {name: order-book}
                spec:
                  selector: {matchLabels: {app: book}}
                  strategy: {type: Recreate}
                  template:
                    metadata: {labels: {app: book}}
                    spec:
                      containers:
                        - name: main
                          image: main
                          env: [{name: TZ, value: UTC}]
                          ports: [{name: http, containerPort: 80}]
                          livenessProbe: {tcpSocket: {port: 80}}
                          lifecycle: {preStop: {exec: {command: [stop]}}}
                        - {name: sidecar, image: sidecar}
                """);
        StringBuilder kustomization = new StringBuilder("namePrefix: blue-\n");
        Pattern.compile("(?s)```yaml\n(.*?)```")
                .matcher(Files.readString(HOME.resolve("README.md")))
                .results()
                .forEach(snippet -> kustomization.append(snippet.group(1)));
        Files.writeString(
                project.resolve("kustomization.yaml"),
                kustomization.toString().replace("namespace: shop", "namespace: own"));
        apply("own", project);

        JsonNode containers = template("own", "blue-order-book").at("/spec/containers");
        assertThat(containers.at("/0/name").asString()).isEqualTo("main");
        assertThat(containers.at("/1").has("env")).isFalse();
        int port = Ports.free();
        try (Grapevine first = node("own", "blue-order-book", 4, port);
                Grapevine second = node("own", "blue-order-book", 5, port)) {
            Conditions.within(Duration.ofMinutes(1))
                    .until(() -> first.members().size() == 2 && second.members().size() == 2);
        }
        assertThat(variables("own", "blue-order-book-4"))
                .containsEntry("GRAPEVINE_CLUSTER", "shop.own")
                .containsEntry("TZ", "UTC");
    }

    /** Creates a pod of the Deployment, and starts a node with its variables and its service account. */
    private static Grapevine node(String namespace, String deployment, int index, int port) throws Exception {
        String name = deployment + "-" + index;
        String ip = "127.0.0." + (10 + index);
        String pods = "/api/v1/namespaces/" + namespace + "/pods";
        ObjectNode pod = (ObjectNode) template(namespace, deployment);
        pod.withObject("/metadata").put("name", name);
        server.send("POST", pods, pod.toString());
        server.send(
                "PATCH",
                pods + "/" + name + "/status",
                "{\"status\": {\"phase\": \"Running\", \"podIP\": \"" + ip + "\"}}");
        Map<String, String> variables = variables(namespace, name);
        return Grapevine.builder(variables.get("POD_NAME"))
                .cluster(variables.get("GRAPEVINE_CLUSTER"))
                .bind(ip + ":" + port)
                .seedProvider(KubernetesSeeds.builder(variables.get(SELECTOR))
                        .namespace(namespace)
                        .apiServer(server.url())
                        .caFile(server.caFile())
                        .tokenFile(tokenOf(namespace, pod))
                        .build())
                .start();
    }

    private static Map<String, String> variables(String namespace, String pod) throws Exception {
        return KubernetesIT.variablesOf(get("/api/v1/namespaces/" + namespace + "/pods/" + pod));
    }

    private static Path tokenOf(String namespace, JsonNode pod) throws Exception {
        return server.tokenOf(namespace, pod.at("/spec/serviceAccountName").asString());
    }

    private static JsonNode template(String namespace, String deployment) throws Exception {
        return get("/apis/apps/v1/namespaces/" + namespace + "/deployments/" + deployment)
                .at("/spec/template");
    }

    private static JsonNode get(String path) throws Exception {
        return JsonMapper.shared().readTree(server.send("GET", path, ""));
    }

    private static void apply(String namespace, Path kustomization) throws Exception {
        String manifest = ChildProcess.run(
                0, new ProcessBuilder(Prerequisites.condaProgram("kustomize"), "build", kustomization.toString()));
        assertThat(manifest).doesNotContain("NAME-", "FIRST", "Warning");
        server.send("POST", "/api/v1/namespaces", "metadata: {name: " + namespace + "}");
        server.create(namespace, manifest);
    }
}
