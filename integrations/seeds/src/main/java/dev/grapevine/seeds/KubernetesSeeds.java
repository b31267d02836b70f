package dev.grapevine.seeds;

import dev.grapevine.SeedProvider;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Finds seeds through the Kubernetes API: the running pods that match a label selector. It needs one permission, {@code
 * list} on {@code pods} in their namespace. It returns the first 100 by name, so that all nodes have seeds in common.
 *
 * <p>A pod need not be ready, since it becomes ready by joining. A terminating pod counts until its grace period ends,
 * since it may still hold the only copy of the state. Immutable.
 */
public final class KubernetesSeeds implements SeedProvider {
    private static final Path SERVICE_ACCOUNT = Path.of("/var/run/secrets/kubernetes.io/serviceaccount");

    private final String labelSelector;
    private final String fieldSelector;
    private final String namespace;
    private final int port;
    private final boolean hostNetwork;
    private final URI apiServer;
    private final @Nullable Path tokenFile;
    private final @Nullable Path caFile;

    private KubernetesSeeds(Builder builder, Map<String, String> environment, Path serviceAccount) {
        labelSelector = builder.labelSelector;
        fieldSelector = builder.fieldSelector;
        port = builder.port;
        hostNetwork = builder.hostNetwork;
        // The pod's credentials go only to the pod's own API server.
        boolean isInCluster = builder.apiServer == null;
        apiServer = builder.apiServer == null ? inClusterServer(environment) : builder.apiServer;
        tokenFile = builder.tokenFile == null && isInCluster ? mounted(serviceAccount, "token") : builder.tokenFile;
        caFile = builder.caFile == null && isInCluster ? mounted(serviceAccount, "ca.crt") : builder.caFile;
        namespace = builder.namespace == null ? ownNamespace(serviceAccount) : builder.namespace;
    }

    /** Returns a provider with the defaults of the pod that it runs in; see {@link #builder} and {@link Builder#build}. */
    public static KubernetesSeeds of(String labelSelector) {
        return builder(labelSelector).build();
    }

    /**
     * Returns a builder.
     *
     * @param labelSelector as for {@code kubectl get pods -l}, such as {@code app=orders}
     * @throws IllegalArgumentException if it is blank
     */
    public static Builder builder(String labelSelector) {
        if (labelSelector.isBlank())
            throw new IllegalArgumentException("the label selector must not be blank: expected one such as app=orders");
        return new Builder(labelSelector);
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

    @Override
    public List<String> seeds(Context node) throws IOException, InterruptedException {
        String query = "labelSelector=" + encode(labelSelector) + "&fieldSelector="
                + encode("status.phase=Running" + (fieldSelector.isEmpty() ? "" : "," + fieldSelector))
                + "&limit=" + Seeds.MAX;
        List<String> seeds = new ArrayList<>();
        try (KubernetesApi api = new KubernetesApi(apiServer, tokenFile, caFile)) {
            String next = "";
            do {
                PodList page = api.listPods(namespace, next.isEmpty() ? query : query + "&continue=" + encode(next));
                for (PodList.Pod pod : page.pods()) {
                    String ip = hostNetwork ? pod.hostIp() : pod.podIp();
                    boolean isGone = pod.killedAt() != null && !pod.killedAt().isAfter(Instant.now());
                    if (!ip.isEmpty() && !isGone && seeds.size() < Seeds.MAX)
                        seeds.add(
                                Seeds.hostAndPort(ip, port == 0 ? node.address().port() : port));
                }
                next = page.continueToken();
            } while (!next.isEmpty() && seeds.size() < Seeds.MAX);
        }
        return seeds;
    }

    private static String encode(String text) {
        return URLEncoder.encode(text, StandardCharsets.UTF_8);
    }

    @Override
    public String toString() {
        return "Kubernetes pods " + labelSelector + " in " + namespace;
    }

    /** Configures a provider. Each method throws {@link IllegalArgumentException} for an invalid value. Not thread-safe. */
    public static final class Builder {
        private final String labelSelector;
        private String fieldSelector = "";
        private @Nullable String namespace;
        private int port;
        private boolean hostNetwork;
        private @Nullable URI apiServer;
        private @Nullable Path tokenFile;
        private @Nullable Path caFile;

        private Builder(String labelSelector) {
            this.labelSelector = labelSelector;
        }

        /** Sets the pods' namespace; the default is this pod's, and outside a pod {@code default}. */
        public Builder namespace(String namespace) {
            if (!namespace.matches("[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?"))
                throw new IllegalArgumentException("invalid namespace \"" + namespace
                        + "\": expected up to 63 lowercase letters, digits and dashes");
            this.namespace = namespace;
            return this;
        }

        /** Narrows the pods further, as {@code kubectl get pods --field-selector} does. */
        public Builder fieldSelector(String selector) {
            this.fieldSelector = selector.strip();
            return this;
        }

        /** Sets the pods' gossip port, {@code 1..65535}; the default is this node's own. */
        public Builder port(int port) {
            if (port < 1 || port > 0xFFFF) throw new IllegalArgumentException("port must be 1 to 65535: " + port);
            this.port = port;
            return this;
        }

        /** Uses the addresses of the pods' hosts, for pods that gossip on a {@code hostPort}. */
        public Builder hostNetwork() {
            this.hostNetwork = true;
            return this;
        }

        /**
         * Sets the API server, for a node outside the cluster. No token is then sent and the JVM's authorities are
         * trusted, unless {@link #tokenFile} and {@link #caFile} are set.
         *
         * @param url such as {@code https://10.0.0.1:6443}, or {@code http://127.0.0.1:8001} for {@code kubectl proxy}
         */
        public Builder apiServer(String url) {
            if (!url.matches("https?://[\\w.:\\[\\]-]+(/[\\w./-]*)?")
                    || URI.create(url).getHost() == null)
                throw new IllegalArgumentException("invalid API server \"" + url + "\": expected https://HOST:PORT");
            this.apiServer = URI.create(url);
            return this;
        }

        /** Sets the file with the bearer token, which is read for every request; the default is the service account's. */
        public Builder tokenFile(Path file) {
            this.tokenFile = readable("token file", file);
            return this;
        }

        /** Sets the PEM file with the API server's certificate authorities; the default is the service account's. */
        public Builder caFile(Path file) {
            this.caFile = readable("CA file", file);
            return this;
        }

        private static Path readable(String setting, Path file) {
            if (!Files.isRegularFile(Objects.requireNonNull(file, setting)) || !Files.isReadable(file))
                throw new IllegalArgumentException("cannot read the " + setting + " " + file);
            return file;
        }

        /**
         * Returns the provider, without contacting the API server.
         *
         * @throws IllegalArgumentException without an {@link #apiServer}, unless this is a pod with a service account
         */
        public KubernetesSeeds build() {
            return build(System.getenv(), SERVICE_ACCOUNT);
        }

        KubernetesSeeds build(Map<String, String> environment, Path serviceAccount) {
            return new KubernetesSeeds(this, environment, serviceAccount);
        }
    }
}
