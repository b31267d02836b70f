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
        assertThat(helm(1, "install a", REQUIRED + ",serviceAccount.create=false"))
                .contains("set serviceAccount.name");
        assertThat(helm(1, "install a", REQUIRED + ",image.digest=latest")).contains("digest");
        assertThat(helm(1, "install a", REQUIRED + ",podLabels.app\\.kubernetes\\.io/name=other"))
                .contains("podLabels must not set app.kubernetes.io/name");
    }

    @Test
    void agentsFindEachOtherWithAKey() throws Exception {
        install("with-key", REQUIRED);
        addSecret(
                "with-key", "agents", Map.of("key", "ab".repeat(32), "http-token", "write", "http-read-token", "read"));
        assertThat(runAgents("with-key", 1, 2)).doesNotContain("grapevine_certificate_remaining");
    }

    @Test
    void agentsFindEachOtherWithTheNamesAndPodSettingsOfAPlatformTeam() throws Exception {
        String namespace = "platform";
        String digest = "sha256:" + "0".repeat(64);
        install(namespace, REQUIRED + ",image.digest=" + digest + "," + """
                nameOverride=discovery
                fullnameOverride=agents
                serviceAccount.name=gossip
                serviceAccount.annotations.role=reader
                podLabels.team=tea
                affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms[0].matchExpressions[0].key=pool
                affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms[0].matchExpressions[0].operator=Exists
                podSecurityContext.fsGroup=7
                securityContext.runAsUser=8
                extraEnv[0].name=TZ
                extraEnv[0].value=UTC
                extraEnvFrom[0].configMapRef.name=proxy
                extraVolumes[0].name=checks
                extraVolumes[0].emptyDir.medium=Memory
                extraVolumeMounts[0].name=checks
                extraVolumeMounts[0].mountPath=/checks""".replace('\n', ','));
        addSecret(
                namespace, "agents", Map.of("key", "ab".repeat(32), "http-token", "write", "http-read-token", "read"));

        JsonNode agents = only("apps", namespace, "daemonsets");
        assertThat(agents.at("/metadata/name").asString()).isEqualTo("agents");
        JsonNode pod = agents.at("/spec/template");
        Map.of(
                        "/metadata/labels/app.kubernetes.io~1name", "discovery",
                        "/metadata/labels/team", "tea",
                        "/spec/serviceAccountName", "gossip",
                        "/spec/securityContext/fsGroup", "7",
                        "/spec/containers/0/image", "registry.example.org/grapevine@" + digest,
                        "/spec/containers/0/securityContext/runAsUser", "8",
                        "/spec/containers/0/securityContext/readOnlyRootFilesystem", "true",
                        "/spec/containers/0/envFrom/0/configMapRef/name", "proxy")
                .forEach((path, value) ->
                        assertThat(pod.at(path).asString()).as(path).isEqualTo(value));
        assertThat(pod.at("/spec/affinity").findValuesAsString("key")).containsExactly("pool");
        assertThat(pod.at("/spec/containers/0/env").findValuesAsString("name")).contains("TZ");
        assertThat(pod.findValuesAsString("mountPath")).contains("/checks");
        assertThat(server.send("GET", "/api/v1/namespaces/platform/serviceaccounts/gossip", ""))
                .contains("\"role\":\"reader\"");
        runAgents(namespace, 7, 8);
    }

    @Test
    void anExistingServiceAccountGetsTheRoleUnlessThatIsTurnedOff() throws Exception {
        String values = REQUIRED + ",serviceAccount.create=false,serviceAccount.name=ours";
        install("own-account", values);
        assertThat(server.send("GET", "/api/v1/namespaces/own-account/serviceaccounts", ""))
                .doesNotContain("ours");
        assertThat(only("rbac.authorization.k8s.io", "own-account", "rolebindings")
                        .at("/subjects/0/name")
                        .asString())
                .isEqualTo("ours");
        assertThat(helm(0, "template a", values + ",rbac.create=false")).doesNotContain("kind: Role");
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
        return only(group, namespace, resource).get("spec");
    }

    private static JsonNode only(String group, String namespace, String resource) throws Exception {
        JsonNode items = JsonMapper.shared()
                .readTree(server.send("GET", "/apis/" + group + "/v1/namespaces/" + namespace + "/" + resource, ""))
                .get("items");
        assertThat(items).hasSize(1);
        return items.get(0);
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
