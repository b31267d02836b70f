package dev.grapevine.system;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.tls.internal.CertificateAuthority;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Installs the chart with Helm into a real API server, and runs agents from what it has stored. */
@Tag("long")
class HelmChartIT {
    static final Path CHART = Path.of("../deploy/helm/grapevine");

    private static final String REQUIRED = "image.repository=registry.example.org/grapevine,existingSecret=agents";
    private static final String OPTIONS = REQUIRED
            + ",certManager.enabled=true,certManager.issuerRef.name=internal,podMonitor.enabled=true,podMonitor.labels.release=prometheus,podDisruptionBudget.minAvailable=2,settings.dns.ttl=5s,networkPolicy.members[0].podSelector.matchLabels.app=orders";

    private static final String TRUST_BUNDLE =
            ",certManager.trustBundle.configMap=authorities,certManager.trustBundle.key=bundle.pem";

    @TempDir
    private static Path folder;

    private static TestNetwork network;
    private static KubernetesApiServer server;

    @BeforeAll
    static void start() throws Exception {
        network = new TestNetwork();
        server = new KubernetesApiServer(folder, network.gateway());
        define("cert-manager.io", "Certificate");
        define("monitoring.coreos.com", "PodMonitor");
    }

    @AfterAll
    static void stop() throws IOException {
        if (server != null) server.close();
        if (network != null) network.close();
    }

    @Test
    void passesLint() throws Exception {
        for (String values : List.of(
                REQUIRED,
                OPTIONS,
                OPTIONS + TRUST_BUNDLE,
                REQUIRED + ",dataHostPath=/var/lib/grapevine,networkPolicy.enabled=false"))
            helm(0, "lint --strict --kube-version=1.30.0", values);
    }

    @Test
    void namesMissingAndUnknownValues() throws Exception {
        assertThat(helm(1, "install a", "existingSecret=agents")).contains("set image.repository");
        assertThat(helm(1, "install a", "image.repository=grapevine")).contains("set existingSecret");
        assertThat(helm(1, "install a", REQUIRED + ",certManager.enabled=true"))
                .contains("set certManager.issuerRef.name");
        assertThat(helm(1, "install a", REQUIRED + ",certManager.enable=true")).contains("enable", "not allowed");
        assertThat(helm(1, "install a", REQUIRED + TRUST_BUNDLE)).contains("needs certManager.enabled");
    }

    @Test
    void agentsFindEachOtherWithAKey() throws Exception {
        install("with-key", REQUIRED);
        addSecret(
                "with-key", "agents", Map.of("key", "ab".repeat(32), "http-token", "write", "http-read-token", "read"));
        assertThat(runAgents("with-key", 1, 2)).doesNotContain("grapevine_certificate_remaining");
    }

    @Test
    void agentsFindEachOtherWithTheCertificateThatTheChartAsksFor() throws Exception {
        install("with-tls", OPTIONS);
        JsonNode request = spec("cert-manager.io", "with-tls", "certificates");
        addSecret("with-tls", request.get("secretName").asString(), issueFromANewCa(request));
        addSecret("with-tls", "agents", Map.of("http-token", "write", "http-read-token", "read"));
        assertThat(runAgents("with-tls", 3, 4)).contains("grapevine_certificate_remaining");
        assertThat(spec("policy", "with-tls", "poddisruptionbudgets").get("selector"))
                .isEqualTo(spec("apps", "with-tls", "daemonsets").get("selector"))
                .isEqualTo(
                        spec("networking.k8s.io", "with-tls", "networkpolicies").get("podSelector"));
    }

    /** The second step of a rotation: one agent has the Secret from before, and the other starts with the new one. */
    @Test
    void withATrustBundleAgentsOfTheOldAndTheNewCaFindEachOther() throws Exception {
        String namespace = "with-bundle";
        install(namespace, OPTIONS + TRUST_BUNDLE);
        JsonNode request = spec("cert-manager.io", namespace, "certificates");
        String secret = request.get("secretName").asString();
        Map<String, String> old = issueFromANewCa(request);
        Map<String, String> renewed = issueFromANewCa(request);
        addSecret(namespace, secret, old);
        addSecret(namespace, "agents", Map.of("http-token", "write", "http-read-token", "read"));
        String resources = "/api/v1/namespaces/" + namespace;
        Map<String, String> bundle = Map.of("bundle.pem", old.get("ca.crt") + renewed.get("ca.crt"));
        server.send(
                "POST",
                resources + "/configmaps",
                JsonMapper.shared()
                        .writeValueAsString(Map.of("metadata", Map.of("name", "authorities"), "data", bundle)));

        runAgents(
                namespace,
                5,
                6,
                () -> server.send(
                        "PATCH",
                        resources + "/secrets/" + secret,
                        JsonMapper.shared().writeValueAsString(Map.of("stringData", renewed))));
    }

    /** Returns the entries of the Secret with which cert-manager answers a Certificate. */
    private static Map<String, String> issueFromANewCa(JsonNode request) throws Exception {
        CertificateAuthority ca = new CertificateAuthority(Files.createTempDirectory(folder, "pki"));
        ca.create(Instant.now().plus(Duration.ofDays(2)));
        ca.issue(
                "agent",
                List.of(request.at("/dnsNames/0").asString()),
                Instant.now().plus(Duration.ofDays(1)));
        return Map.of(
                "ca.crt", Files.readString(ca.certificate(CertificateAuthority.CA)),
                "tls.crt", Files.readString(ca.certificate("agent")),
                "tls.key", Files.readString(ca.privateKey("agent")));
    }

    private static String runAgents(String namespace, int first, int second) throws Exception {
        return runAgents(namespace, first, second, () -> "");
    }

    /** Returns the metrics of the first agent, once it knows the second and passes its probes. */
    private static String runAgents(String namespace, int first, int second, Callable<String> betweenStarts)
            throws Exception {
        JsonNode template = spec("apps", namespace, "daemonsets").get("template");
        FakeKubelet kubelet = new FakeKubelet(server, network, folder, namespace);
        try (ChildProcess one = kubelet.run(template, first)) {
            betweenStarts.call();
            try (ChildProcess other = kubelet.run(template, second)) {
                one.awaitOutput("is listening");
                other.awaitOutput("is listening");
                String metrics = "/v1/agent/metrics?format=prometheus&token=read";
                Conditions.within(Duration.ofMinutes(2)).untilAsserted(() -> {
                    for (JsonNode probe : template.findValues("httpGet"))
                        get(first, probe.get("path").asString());
                    assertThat(get(first, metrics))
                            .contains("grapevine_members{node=\"node-" + first + "\",status=\"alive\"} 2")
                            .doesNotContainPattern("grapevine_unhealthy\\{.*} [1-9]");
                });
                return get(first, metrics);
            }
        }
    }

    private static String get(int host, String path) throws Exception {
        return ChildProcess.run(
                0,
                new ProcessBuilder(
                        "curl", "-fsS", "--noproxy", "*", "http://" + network.address(host) + ":8500" + path));
    }

    private static void install(String namespace, String values) throws Exception {
        server.send(
                "POST",
                "/api/v1/namespaces",
                "metadata: {name: " + namespace + ", labels: {pod-security.kubernetes.io/enforce: restricted}}");
        assertThat(helm(0, "install grapevine --namespace=" + namespace, values))
                .doesNotContainIgnoringCase("warning");
    }

    private static String helm(int exitCode, String arguments, String values) throws Exception {
        List<String> command = new ArrayList<>(List.of(arguments.split(" ", -1)));
        command.addFirst(Path.of(Prerequisites.condaProgram("kubernetes-helm"))
                .resolveSibling("helm")
                .toString());
        command.addAll(List.of(
                CHART.toString(),
                "--set=" + values,
                "--kubeconfig=" + Files.createTempFile(folder, "kubeconfig", ""),
                "--kube-apiserver=" + server.url(),
                "--kube-ca-file=" + server.caFile(),
                "--kube-token=admin"));
        ProcessBuilder helm = new ProcessBuilder(command);
        helm.environment().putAll(Map.of("HOME", folder.toString(), "NO_PROXY", "*"));
        return ChildProcess.run(exitCode, helm);
    }

    private static JsonNode spec(String group, String namespace, String resource) throws Exception {
        return JsonMapper.shared()
                .readTree(server.send(
                        "GET", "/apis/" + group + "/v1/namespaces/" + namespace + "/" + resource + "/grapevine", ""))
                .get("spec");
    }

    private static void addSecret(String namespace, String name, Map<String, String> entries) throws Exception {
        server.send(
                "POST",
                "/api/v1/namespaces/" + namespace + "/secrets",
                JsonMapper.shared()
                        .writeValueAsString(Map.of("metadata", Map.of("name", name), "stringData", entries)));
    }

    /** Defines a custom resource that accepts any fields. */
    private static void define(String group, String kind) throws Exception {
        String plural = kind.toLowerCase(Locale.ROOT) + "s";
        server.send("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", """
    metadata: {name: %s.%s}
    spec:
      group: %s
      scope: Namespaced
      names: {kind: %s, plural: %s}
      versions:
        - name: v1
          served: true
          storage: true
          schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}
    """.formatted(
                        plural, group, group, kind, plural));
        Conditions.within(Duration.ofMinutes(1)).untilAsserted(() -> server.send("GET", "/apis/" + group + "/v1", ""));
    }
}
