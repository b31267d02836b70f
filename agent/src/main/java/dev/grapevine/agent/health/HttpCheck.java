package dev.grapevine.agent.health;

import dev.grapevine.Service.Health;
import dev.grapevine.agent.health.HealthCheck.Result;
import dev.grapevine.agent.health.Registration.CheckSpec;
import dev.grapevine.agent.http.Json;
import java.io.IOException;
import java.io.InputStream;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.net.URL;
import java.net.URLDecoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/** One run of an HTTP health check. Each run has its own client, so that it tests a new connection. */
final class HttpCheck {
    private static final int MAX_REDIRECTS = 5;
    private static final List<Integer> REDIRECT_STATUSES = List.of(301, 302, 303, 307, 308);
    private static final String RESTRICTED_HEADERS = "jdk.httpclient.allowRestrictedHeaders";

    static {
        // Checks may set these headers. The JDK reads the property once, and has no per-client equivalent.
        if (System.getProperty(RESTRICTED_HEADERS) == null) System.setProperty(RESTRICTED_HEADERS, "host,connection");
    }

    private record Reply(int status, @Nullable String location, String body) {}

    private final CheckSpec spec;
    private final URI initialUri;
    private final long deadlineNanos;

    HttpCheck(CheckSpec spec) {
        this.spec = spec;
        this.initialUri = URI.create(String.valueOf(spec.http()));
        this.deadlineNanos = System.nanoTime() + spec.timeoutDuration().toNanos();
    }

    Result run() throws IOException, InterruptedException {
        HttpClient.Builder builder =
                HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).proxy(HttpClient.Builder.NO_PROXY);
        if (Boolean.TRUE.equals(spec.tlsSkipVerify())) builder.sslContext(InsecureTrustManager.context());
        HttpClient client = builder.build();
        try {
            Reply reply = followRedirects(client);
            int status = reply.status();
            Health health = status / 100 == 2 ? Health.PASSING : status == 429 ? Health.WARNING : Health.CRITICAL;
            return new Result(health, ("HTTP " + status + " " + reply.body().strip()).strip());
        } finally {
            client.shutdownNow();
        }
    }

    /** Follows redirects except from HTTPS to HTTP. The client's own policy would leak headers to other hosts. */
    private Reply followRedirects(HttpClient client) throws IOException, InterruptedException {
        URI uri = initialUri;
        String method = CheckSpec.isSet(spec.method()) ? String.valueOf(spec.method()) : "GET";
        Reply reply = send(client, request(uri, method));
        int maxRedirects = Boolean.TRUE.equals(spec.disableRedirects()) ? 0 : MAX_REDIRECTS;
        for (int i = 0;
                i < maxRedirects && REDIRECT_STATUSES.contains(reply.status()) && reply.location() != null;
                i++) {
            URI next = uri.resolve(reply.location());
            if (isHttps(uri) && !isHttps(next)) break;
            uri = next;
            if (reply.status() == 303 || (reply.status() < 303 && method.equals("POST"))) method = "GET";
            reply = send(client, request(uri, method));
        }
        return reply;
    }

    private HttpRequest request(URI uri, String method) throws IOException {
        URL url = toUrl(uri);
        InetAddress address = InetAddress.getByName(url.getHost()); // fails with a clearer error than the client's
        Map<String, List<String>> headers = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        // Headers may hold secrets, which must not follow a redirect to another host.
        if (spec.header() != null
                && url.getHost().equalsIgnoreCase(toUrl(initialUri).getHost())) headers.putAll(spec.header());
        headers.putIfAbsent("User-Agent", List.of("Grapevine Health Check"));
        headers.putIfAbsent("Accept", List.of("*/*"));
        if (url.getUserInfo() != null) headers.putIfAbsent("Authorization", List.of(basicAuth(url.getUserInfo())));

        URI target = URI.create(url.toString());
        if (target.getHost() == null) {
            // The client rejects host names with an underscore, which containers often have: connect by address.
            String port = url.getPort() < 0 ? "" : ":" + url.getPort();
            String host =
                    address instanceof Inet6Address ? "[" + address.getHostAddress() + "]" : address.getHostAddress();
            headers.putIfAbsent("Host", List.of(url.getHost() + port));
            target = URI.create(url.getProtocol() + "://" + host + port + url.getFile());
        }

        HttpRequest.Builder request = HttpRequest.newBuilder(target);
        if (method.equals("POST") || method.equals("PUT")) {
            headers.putIfAbsent("Content-Type", List.of("application/x-www-form-urlencoded"));
            request.method(method, BodyPublishers.ofString(Objects.requireNonNullElse(spec.body(), "")));
        } else if (!method.equals("GET")) request.method(method, BodyPublishers.noBody());
        headers.remove("Content-Length"); // the client computes it
        headers.forEach((name, values) -> Json.orEmpty(values).forEach(value -> request.header(name, value)));
        return request.build();
    }

    /** Sends a request and reads the start of the body by the deadline; the client's timeout covers only the headers. */
    private Reply send(HttpClient client, HttpRequest request) throws IOException, InterruptedException {
        FutureTask<Reply> exchange = new FutureTask<>(() -> {
            HttpResponse<InputStream> response = client.send(request, BodyHandlers.ofInputStream());
            try (InputStream body = response.body()) {
                String head = new String(body.readNBytes(HealthCheck.MAX_OUTPUT_CHARS), StandardCharsets.UTF_8);
                return new Reply(
                        response.statusCode(),
                        response.headers().firstValue("Location").orElse(null),
                        head);
            }
        });
        Thread.ofPlatform().daemon().name("http-check").start(exchange);
        try {
            return exchange.get(deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
        } catch (TimeoutException e) {
            throw new SocketTimeoutException();
        } catch (ExecutionException e) {
            Throwable cause = Objects.requireNonNull(e.getCause());
            throw cause instanceof IOException io ? io : new IOException(cause.getMessage(), cause);
        } finally {
            exchange.cancel(true);
        }
    }

    private static boolean isHttps(URI uri) {
        return "https".equalsIgnoreCase(uri.getScheme());
    }

    /** Converts to a {@link URL}, which unlike {@link URI} parses a host with an underscore. Percent-encodes non-ASCII. */
    private static URL toUrl(URI uri) throws IOException {
        if (uri.getRawAuthority() != null && (isHttps(uri) || "http".equalsIgnoreCase(uri.getScheme()))) {
            URL url = URI.create(uri.toASCIIString()).toURL();
            if (!url.getHost().isEmpty()) return url;
        }
        throw new IOException(uri + " is not a URL like http://127.0.0.1:8080/health");
    }

    /** Returns the {@code Authorization} value for the {@code user:password} of a URL (RFC 7617). */
    private static String basicAuth(String userInfo) {
        String decoded = URLDecoder.decode(userInfo.replace("+", "%2B"), StandardCharsets.UTF_8);
        byte[] credentials = (decoded.contains(":") ? decoded : decoded + ":").getBytes(StandardCharsets.UTF_8);
        return "Basic " + Base64.getEncoder().encodeToString(credentials);
    }
}
