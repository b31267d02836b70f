package dev.grapevine.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import tools.jackson.databind.json.JsonMapper;

/** A real kube-apiserver with etcd, TLS and RBAC. It has no kubelet, so tests write the status of pods themselves. */
final class KubernetesApiServer implements AutoCloseable {
    private final List<ChildProcess> processes = new ArrayList<>();
    private final Path folder;
    private final String ip;
    private final int port = Ports.free();
    private final HttpClient admin;

    KubernetesApiServer(Path folder) throws IOException, InterruptedException, GeneralSecurityException {
        this(folder, "127.0.0.1");
    }

    KubernetesApiServer(Path folder, String ip) throws IOException, InterruptedException, GeneralSecurityException {
        this.ip = ip;
        this.folder = folder;
        KeyPairGenerator rsa = KeyPairGenerator.getInstance("RSA");
        rsa.initialize(2048);
        String key = Base64.getMimeEncoder()
                .encodeToString(rsa.generateKeyPair().getPrivate().getEncoded());
        Files.writeString(
                folder.resolve("key"), "-----BEGIN PRIVATE KEY-----\n" + key + "\n-----END PRIVATE KEY-----\n");
        Files.writeString(folder.resolve("users"), "admin,admin,1,system:masters\n");
        String etcd = "http://127.0.0.1:" + Ports.free();
        try {
            start(
                    Prerequisites.condaProgram("etcd"),
                    "--listen-client-urls=" + etcd,
                    "--advertise-client-urls=" + etcd,
                    "--listen-peer-urls=http://127.0.0.1:0",
                    "--unsafe-no-fsync");
            start(
                            Path.of(Prerequisites.condaProgram("kubernetes-server"))
                                    .resolveSibling("kube-apiserver")
                                    .toString(),
                            "--etcd-servers=" + etcd,
                            "--cert-dir=.",
                            "--bind-address=" + ip,
                            "--advertise-address=" + ip,
                            "--endpoint-reconciler-type=none",
                            "--secure-port=" + port,
                            "--service-cluster-ip-range=10.96.0.0/24",
                            "--authorization-mode=RBAC",
                            "--feature-gates=PodTopologyLabelsAdmission=true",
                            "--token-auth-file=users",
                            "--disable-admission-plugins=ServiceAccount",
                            "--service-account-issuer=https://kubernetes.default.svc",
                            "--service-account-key-file=key",
                            "--service-account-signing-key-file=key")
                    .awaitOutput("Serving securely");
            admin = HttpClient.newBuilder().sslContext(trust()).build();
            await().atMost(Duration.ofMinutes(2)).untilAsserted(() -> send("GET", "/readyz", ""));
        } catch (IOException | InterruptedException | GeneralSecurityException | RuntimeException | AssertionError e) {
            close();
            throw e;
        }
    }

    private ChildProcess start(String... command) throws IOException {
        processes.add(new ChildProcess(new ProcessBuilder(command).directory(folder.toFile())));
        return processes.getLast();
    }

    private SSLContext trust() throws IOException, GeneralSecurityException {
        KeyStore store = KeyStore.getInstance("PKCS12");
        store.load(null, null);
        try (InputStream pem = Files.newInputStream(caFile())) {
            for (Certificate certificate :
                    CertificateFactory.getInstance("X.509").generateCertificates(pem))
                store.setCertificateEntry("ca" + store.size(), certificate);
        }
        TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
        trust.init(store);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(null, trust.getTrustManagers(), null);
        return context;
    }

    String url() {
        return "https://" + ip + ":" + port;
    }

    Path caFile() {
        return folder.resolve("apiserver.crt");
    }

    /** Sends YAML, or a JSON merge patch, as an administrator. Returns the JSON of the response. */
    String send(String method, String path, String body) throws IOException, InterruptedException {
        HttpResponse<String> response = admin.send(
                HttpRequest.newBuilder(URI.create(url() + path))
                        .header("Authorization", "Bearer admin")
                        .header(
                                "Content-Type",
                                method.equals("PATCH") ? "application/merge-patch+json" : "application/yaml")
                        .method(method, HttpRequest.BodyPublishers.ofString(body))
                        .build(),
                HttpResponse.BodyHandlers.ofString());
        assertThat(response.statusCode()).as(response.body()).isBetween(200, 299);
        return response.body();
    }

    /** Creates the objects of a manifest, and fails on a field that is unknown or duplicated. */
    void create(String namespace, String manifest) throws IOException, InterruptedException {
        for (String object : manifest.split("---\n", -1)) {
            String version = object.replaceFirst("(?sm).*^apiVersion: (\\S+).*", "$1");
            String kind = object.replaceFirst("(?sm).*^kind: (\\S+).*", "$1").toLowerCase(Locale.ROOT);
            String group = version.contains("/") ? "/apis/" : "/api/";
            send(
                    "POST",
                    group + version + "/namespaces/" + namespace + "/" + kind + "s?fieldValidation=Strict",
                    object);
        }
    }

    /** Returns a file with a new token of the service account. */
    Path tokenOf(String namespace, String account) throws IOException, InterruptedException {
        String response =
                send("POST", "/api/v1/namespaces/" + namespace + "/serviceaccounts/" + account + "/token", "spec: {}");
        return Files.writeString(
                Files.createTempFile(folder, account, ""),
                JsonMapper.shared().readTree(response).at("/status/token").asString());
    }

    /** Returns the client ports of the open connections. */
    List<String> connections() throws IOException, InterruptedException {
        return ChildProcess.run(0, new ProcessBuilder("ss", "-Htn", "dport", "=", ":" + port))
                .lines()
                .map(line -> line.split("\\s+", -1)[3])
                .toList();
    }

    /** Sends {@code STOP} or {@code CONT} to etcd. */
    void signalEtcd(String signal) throws IOException, InterruptedException {
        ChildProcess.signal(signal, processes.getFirst().handle().pid());
    }

    @Override
    public void close() {
        processes.reversed().forEach(ChildProcess::close);
    }
}
