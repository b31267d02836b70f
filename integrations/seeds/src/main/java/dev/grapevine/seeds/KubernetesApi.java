package dev.grapevine.seeds;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.util.Arrays;
import java.util.Optional;
import java.util.zip.GZIPInputStream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.jspecify.annotations.Nullable;

/**
 * A client for one namespace of a Kubernetes API server. It keeps its connections, which end when idle, and reads the
 * credentials for every request, because they are rotated. Thread-safe.
 */
final class KubernetesApi {
    /** A resource, with the verbs that this module needs on it. */
    enum Resource {
        PODS("", "pods", "list"),
        LEASES("coordination.k8s.io", "leases", "get, create, patch");

        private final String group;
        private final String plural;
        private final String verbs;

        Resource(String group, String plural, String verbs) {
            this.group = group;
            this.plural = plural;
            this.verbs = verbs;
        }
    }

    private static final Duration TIMEOUT = Duration.ofSeconds(8);

    private final URI server;
    private final String namespace;
    private final @Nullable Path tokenFile;
    private final @Nullable Path caFile;
    private @Nullable HttpClient client; // guarded by this
    private byte[] trustedPem = {}; // likewise

    KubernetesApi(URI server, String namespace, @Nullable Path tokenFile, @Nullable Path caFile) {
        this.server = server;
        this.namespace = namespace;
        this.tokenFile = tokenFile;
        this.caFile = caFile;
    }

    String namespace() {
        return namespace;
    }

    /**
     * Sends a request.
     *
     * @param suffix follows the resource's URL, already encoded
     * @param json empty for GET, and a JSON Patch (RFC 6902) for PATCH
     */
    Response send(String method, Resource resource, String suffix, String json)
            throws IOException, InterruptedException {
        String url = server.toString().replaceFirst("/$", "")
                + (resource.group.isEmpty() ? "/api" : "/apis/" + resource.group) + "/v1/namespaces/" + namespace + "/"
                + resource.plural + suffix;
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(url))
                .method(method, HttpRequest.BodyPublishers.ofString(json))
                .timeout(TIMEOUT)
                .header("Content-Type", method.equals("PATCH") ? "application/json-patch+json" : "application/json")
                .header("Accept", "application/json")
                .header("Accept-Encoding", "gzip")
                .header("User-Agent", "grapevine");
        if (tokenFile != null) request.header("Authorization", "Bearer " + token(tokenFile));
        HttpClient current = client();
        try {
            return new Response(resource, current.send(request.build(), HttpResponse.BodyHandlers.ofByteArray()));
        } catch (IOException e) {
            throw new IOException("cannot reach the API server " + server + ": " + e, e);
        }
    }

    private synchronized HttpClient client() throws IOException {
        byte[] pem = caFile == null ? trustedPem : Files.readAllBytes(caFile);
        if (client != null && Arrays.equals(pem, trustedPem)) return client;
        // With HTTP/1.1 a timeout closes the connection, so that the next request can find another server.
        HttpClient.Builder builder =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).connectTimeout(TIMEOUT);
        if (caFile != null) builder.sslContext(trusting(pem));
        if (client != null) client.shutdown();
        client = builder.build();
        trustedPem = pem;
        return client;
    }

    /** Aborts the requests in flight and closes all connections. The next request opens a new one. */
    synchronized void disconnect() {
        if (client == null) return;
        client.shutdownNow();
        client.close(); // waits
        client = null;
    }

    private SSLContext trusting(byte[] pem) throws IOException {
        try {
            KeyStore authorities = KeyStore.getInstance(KeyStore.getDefaultType());
            authorities.load(null, null);
            for (Certificate certificate :
                    CertificateFactory.getInstance("X.509").generateCertificates(new ByteArrayInputStream(pem)))
                authorities.setCertificateEntry("ca-" + authorities.size(), certificate);
            TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
            trust.init(authorities);
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(null, trust.getTrustManagers(), null);
            return context;
        } catch (GeneralSecurityException e) {
            throw new IOException(caFile + " does not hold CA certificates: " + e.getMessage(), e);
        }
    }

    // Checked here, because the HTTP client would quote an invalid header in its exception.
    private static String token(Path file) throws IOException {
        String token = Files.readString(file).strip();
        if (!token.matches("\\p{Graph}+")) throw new IOException(file + " does not hold a token");
        return token;
    }

    /** A response with any status. */
    final class Response {
        private final Resource resource;
        private final HttpResponse<byte[]> http;

        private Response(Resource resource, HttpResponse<byte[]> http) {
            this.resource = resource;
            this.http = http;
        }

        /** @throws IOException with cause and remedy, unless the request succeeded */
        KubernetesObject require(String kind) throws IOException {
            if (http.statusCode() / 100 == 2) return parse(kind);
            throw new IOException(explain()
                    + failure()
                            .map(status -> " (" + status.text("message") + ")")
                            .orElse(""));
        }

        /** Returns whether the request was understood but not applied, as a patch is whose test fails. */
        boolean isUnprocessable() {
            return http.statusCode() == 422;
        }

        /** Returns whether the status has this code and is about the object, not about its namespace or from a proxy. */
        boolean hasFailedWith(int code) {
            return http.statusCode() == code
                    && failure()
                            .filter(status -> status.text("details.kind").equals(resource.plural))
                            .isPresent();
        }

        /** Returns the time by the server's clock, which also wrote the timestamps in its objects. */
        Instant date() {
            return http.headers()
                    .firstValue("Date")
                    .map(date -> DateTimeFormatter.RFC_1123_DATE_TIME.parse(date, Instant::from))
                    .orElseGet(Instant::now);
        }

        private KubernetesObject parse(String kind) throws IOException {
            InputStream body = new ByteArrayInputStream(http.body());
            boolean isCompressed = http.headers().allValues("Content-Encoding").contains("gzip");
            return KubernetesObject.parse(isCompressed ? new GZIPInputStream(body) : body, kind);
        }

        private Optional<KubernetesObject> failure() {
            try {
                return Optional.of(parse("Status"));
            } catch (IOException notFromKubernetes) {
                return Optional.empty();
            }
        }

        private String explain() {
            int code = http.statusCode();
            if (code == 400 && resource == Resource.PODS)
                return "the API server rejects the label selector or field selector";
            if (code == 401)
                return tokenFile == null
                        ? "the API server needs a token"
                        : "the API server rejects the token in " + tokenFile;
            if (code == 403)
                return "the API server refuses access to " + resource.plural + " in the namespace " + namespace
                        + ": bind the service account to a Role with the rule {apiGroups: [\"" + resource.group
                        + "\"], resources: ["
                        + resource.plural + "], verbs: [" + resource.verbs + "]}";
            return "the API server " + server + " responds with status " + code;
        }
    }
}
