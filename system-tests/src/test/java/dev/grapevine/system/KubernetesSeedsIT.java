package dev.grapevine.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.awaitility.Awaitility.await;

import dev.grapevine.Grapevine;
import dev.grapevine.SeedProvider.Context;
import dev.grapevine.core.Address;
import dev.grapevine.seeds.KubernetesSeeds;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Locale;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The Kubernetes provider against a real API server, with the permissions that docs/how-to/kubernetes.md grants. */
@Tag("long")
class KubernetesSeedsIT {
    private static final Context NODE = new Context("shop", "a", Address.loopback(7946), Duration.ofSeconds(10));
    private static final String CORE = "/api/v1/namespaces/default/";

    @TempDir
    private static Path folder;

    private static KubernetesApiServer server;
    private static Path token;

    @BeforeAll
    static void start() throws Exception {
        server = new KubernetesApiServer(folder);
        String page = Files.readString(Path.of("../docs/how-to/kubernetes.md"));
        for (String object : page.split("```yaml\n")[1].split("```")[0].split("---\n")) {
            String kind = object.split("kind: ")[1].split("\n")[0].toLowerCase(Locale.ROOT);
            String group = kind.startsWith("role") ? "/apis/rbac.authorization.k8s.io/v1/namespaces/default/" : CORE;
            server.send("POST", group + kind + "s", object);
        }
        token = Files.writeString(folder.resolve("token"), tokenOf("orders"));
        await().ignoreExceptions()
                .until(() -> pods("app=none").build().seeds(NODE).isEmpty());
    }

    @AfterAll
    static void stop() {
        if (server != null) server.close();
    }

    private static String tokenOf(String account) throws Exception {
        return server.send("POST", CORE + "serviceaccounts/" + account + "/token", "spec: {}")
                .replaceFirst("(?s).*\"token\": ?\"([^\"]+)\".*", "$1");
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
                metadata: {name: %s, labels: {app: %s, tier: web}, finalizers: [example.org/keep]}
                spec: {nodeName: host, containers: [{name: main, image: main}]}
                """.formatted(name, app));
        server.send("PATCH", CORE + "pods/" + name + "/status", """
                {"status": {"phase": "%s", "podIP": "%s", "hostIP": "10.1.1.1",
                            "conditions": [{"type": "Ready", "status": "False"}]}}
                """.formatted(phase, ip));
    }

    @Test
    void onlyMatchingPodsThatStillRunAreListed() throws Exception {
        addPod("a", "orders", "Running", "10.0.0.1");
        addPod("b", "orders", "Running", "fd00::2");
        addPod("no-address", "orders", "Running", "");
        addPod("pending", "orders", "Pending", "10.0.0.3");
        addPod("failed", "orders", "Failed", "10.0.0.4");
        addPod("other", "mail", "Running", "10.0.0.5");
        addPod("killed", "orders", "Running", "10.0.0.6");
        server.send("DELETE", CORE + "pods/killed?gracePeriodSeconds=0", "");
        addPod("terminating", "orders", "Running", "10.0.0.7");
        server.send("DELETE", CORE + "pods/terminating?gracePeriodSeconds=600", "");

        assertThat(pods("app in (orders, x),tier=web").build().seeds(NODE))
                .containsExactly("10.0.0.1:7946", "[fd00::2]:7946", "10.0.0.7:7946");
        assertThat(pods("tier")
                        .fieldSelector("metadata.name=other")
                        .hostNetwork()
                        .port(1)
                        .build()
                        .seeds(NODE))
                .containsExactly("10.1.1.1:1");
    }

    @Test
    void aLongListIsReadOnlyAsFarAsNeeded() throws Exception {
        for (int i = 100; i < 320; i++) addPod("many-" + i, "many", "Running", i < 210 ? "" : "10.2.0." + (i - 200));

        assertThat(pods("app=many").build().seeds(NODE)).hasSize(100).startsWith("10.2.0.10:7946");
    }

    @Test
    void errorsSayWhatIsMissingAndARotatedTokenIsUsed() throws Exception {
        server.send("POST", CORE + "serviceaccounts", "metadata: {name: stranger}");
        Path file = Files.writeString(folder.resolve("rotated"), "expired");
        KubernetesSeeds seeds = pods("app=none").tokenFile(file).build();
        assertThatIOException().isThrownBy(() -> seeds.seeds(NODE)).withMessageContaining("rejects the token");

        Files.writeString(file, tokenOf("stranger"));
        try (Grapevine node = Grapevine.builder("a").seedProvider(seeds).start()) {
            await().untilAsserted(() -> assertThat(node.health().toString())
                    .contains("permission to list pods in the namespace default", "default:stranger"));
        }

        Files.writeString(file, tokenOf("orders"));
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
}
