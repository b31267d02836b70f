package dev.grapevine.seeds;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The settings that lead to an API server. What is not set comes from the pod that this process runs in. */
final class KubernetesAccess {
    static final Path SERVICE_ACCOUNT = Path.of("/var/run/secrets/kubernetes.io/serviceaccount");

    private @Nullable String namespace;
    private @Nullable URI apiServer;
    private @Nullable Path tokenFile;
    private @Nullable Path caFile;

    void namespace(String namespace) {
        if (!namespace.matches("[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?"))
            throw new IllegalArgumentException(
                    "invalid namespace \"" + namespace + "\": expected up to 63 lowercase letters, digits and dashes");
        this.namespace = namespace;
    }

    void apiServer(String url) {
        if (!url.matches("https?://[\\w.:\\[\\]-]+(/[\\w./-]*)?")
                || URI.create(url).getHost() == null)
            throw new IllegalArgumentException("invalid API server \"" + url + "\": expected https://HOST:PORT");
        this.apiServer = URI.create(url);
    }

    void tokenFile(Path file) {
        this.tokenFile = readable("token file", file);
    }

    void caFile(Path file) {
        this.caFile = readable("CA file", file);
    }

    KubernetesApi resolve(Map<String, String> environment, Path serviceAccount) {
        String chosen = namespace == null ? ownNamespace(serviceAccount) : namespace;
        // The pod's credentials go only to the pod's own API server.
        if (apiServer != null) return new KubernetesApi(apiServer, chosen, tokenFile, caFile);
        return new KubernetesApi(
                inClusterServer(environment),
                chosen,
                tokenFile == null ? mounted(serviceAccount, "token") : tokenFile,
                caFile == null ? mounted(serviceAccount, "ca.crt") : caFile);
    }

    private static Path readable(String setting, Path file) {
        if (!Files.isRegularFile(Objects.requireNonNull(file, setting)) || !Files.isReadable(file))
            throw new IllegalArgumentException("cannot read the " + setting + " " + file);
        return file;
    }

    private static URI inClusterServer(Map<String, String> environment) {
        String host = environment.getOrDefault("KUBERNETES_SERVICE_HOST", "");
        if (host.isEmpty())
            throw new IllegalArgumentException(
                    "not in a Kubernetes pod (KUBERNETES_SERVICE_HOST is not set): set the API server");
        int port = Integer.parseInt(environment.getOrDefault("KUBERNETES_SERVICE_PORT", "443"));
        return URI.create("https://" + Seeds.hostAndPort(host, port));
    }

    private static Path mounted(Path serviceAccount, String name) {
        Path file = serviceAccount.resolve(name);
        if (!Files.isReadable(file))
            throw new IllegalArgumentException(
                    "cannot read " + file + ": set automountServiceAccountToken to true for this pod");
        return file;
    }

    private static String ownNamespace(Path serviceAccount) {
        try {
            return Files.readString(serviceAccount.resolve("namespace")).strip();
        } catch (IOException notInAPod) {
            return "default";
        }
    }
}
