package dev.grapevine.seeds;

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
import java.util.zip.GZIPInputStream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.jspecify.annotations.Nullable;

/** A connection to a Kubernetes API server for one poll. Each reads the credentials anew, because they are rotated. */
final class KubernetesApi implements AutoCloseable {
    private static final Duration TIMEOUT = Duration.ofSeconds(8);

    private final URI server;
    private final @Nullable Path tokenFile;
    private final HttpClient client;

    KubernetesApi(URI server, @Nullable Path tokenFile, @Nullable Path caFile) throws IOException {
        this.server = server;
        this.tokenFile = tokenFile;
        HttpClient.Builder builder =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).connectTimeout(TIMEOUT);
        if (caFile != null) builder.sslContext(trusting(caFile));
        this.client = builder.build();
    }

    private static SSLContext trusting(Path caFile) throws IOException {
        try (InputStream pem = Files.newInputStream(caFile)) {
            KeyStore authorities = KeyStore.getInstance(KeyStore.getDefaultType());
            authorities.load(null, null);
            for (Certificate certificate :
                    CertificateFactory.getInstance("X.509").generateCertificates(pem))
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

    /** @param query already encoded */
    PodList listPods(String namespace, String query) throws IOException, InterruptedException {
        String url = server.toString().replaceFirst("/$", "") + "/api/v1/namespaces/" + namespace + "/pods?" + query;
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(url))
                .timeout(TIMEOUT)
                .header("Accept", "application/json")
                .header("Accept-Encoding", "gzip")
                .header("User-Agent", "grapevine");
        if (tokenFile != null) request.header("Authorization", "Bearer " + token(tokenFile));
        HttpResponse<InputStream> response;
        try {
            response = client.send(request.build(), HttpResponse.BodyHandlers.ofInputStream());
        } catch (IOException e) {
            throw new IOException("cannot reach the API server " + server + ": " + e, e);
        }
        boolean isCompressed = response.headers().allValues("Content-Encoding").contains("gzip");
        try (InputStream body = isCompressed ? new GZIPInputStream(response.body()) : response.body()) {
            if (response.statusCode() == 200) return PodList.parse(body);
            throw new IOException(explain(response.statusCode(), namespace) + messageOf(body));
        }
    }

    // Checked here, because the HTTP client would quote an invalid header in its exception.
    private static String token(Path file) throws IOException {
        String token = Files.readString(file).strip();
        if (!token.matches("\\p{Graph}+")) throw new IOException(file + " does not hold a token");
        return token;
    }

    private String explain(int status, String namespace) {
        return switch (status) {
            case 400 -> "the API server rejects the label selector or field selector";
            case 401 ->
                tokenFile == null ? "the API server needs a token" : "the API server rejects the token in " + tokenFile;
            case 403 ->
                "the permission to list pods in the namespace " + namespace
                        + " is missing: bind the service account to a Role with the verb \"list\" on \"pods\"";
            default -> "the API server " + server + " responds with status " + status;
        };
    }

    private static String messageOf(InputStream body) {
        try {
            return " (" + PodList.parse(body).message() + ")";
        } catch (IOException notFromKubernetes) {
            return "";
        }
    }

    @Override
    public void close() {
        client.shutdownNow();
    }
}
