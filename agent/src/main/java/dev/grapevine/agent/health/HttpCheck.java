package dev.grapevine.agent.health;

import dev.grapevine.Service.Health;
import dev.grapevine.agent.http.AuthFilter;
import dev.grapevine.agent.http.Json;
import dev.grapevine.core.Address;
import java.io.IOException;
import java.io.InputStream;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.net.URL;
import java.net.URLDecoder;
import java.net.http.HttpClient;
import java.net.http.HttpConnectTimeoutException;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** One run of an HTTP health check. Each request has its own client, so that it tests a new connection. */
final class HttpCheck {
    private static final int MAX_REDIRECTS = 5;
    private static final List<Integer> REDIRECT_STATUSES = List.of(301, 302, 303, 307, 308);
    private static final String RESTRICTED_HEADERS = "jdk.httpclient.allowRestrictedHeaders";

    static {
        // Checks may set these headers. The JDK reads the property once, and has no per-client equivalent.
        if (System.getProperty(RESTRICTED_HEADERS) == null) System.setProperty(RESTRICTED_HEADERS, "host,connection");
    }

    private static final Pattern ILLEGAL_IN_URL = Pattern.compile("[ \"<>\\\\^`{|}]|%(?!\\p{XDigit}{2})");

    private record Reply(int status, @Nullable String location, String body) {}

    private final CheckSpec spec;
    private final URI initialUri;
    private final long deadlineNanos;

    HttpCheck(CheckSpec spec) {
        this.spec = spec;
        this.initialUri = parse(String.valueOf(spec.http()));
        this.deadlineNanos = System.nanoTime() + spec.timeoutDuration().toNanos();
    }

    /** Accepts what Go does: characters that ought to be percent-encoded, and an empty host for the local one. */
    private static URI parse(String url) {
        return URI.create(ILLEGAL_IN_URL
                .matcher(url.replaceFirst("^(?i)(https?://)(?=:)", "$1localhost"))
                .replaceAll(match -> "%%%02X".formatted((int) match.group().charAt(0))));
    }

    CheckResult run() throws IOException, InterruptedException {
        Reply reply = followRedirects();
        int status = reply.status();
        Health health = status / 100 == 2 ? Health.PASSING : status == 429 ? Health.WARNING : Health.CRITICAL;
        return new CheckResult(health, ("HTTP " + status + " " + reply.body().strip()).strip());
    }

    /** Follows redirects except from HTTPS to HTTP. The client's own policy would leak headers to other hosts. */
    private Reply followRedirects() throws IOException, InterruptedException {
        URI uri = initialUri;
        String method = Fields.firstSet(spec.method(), "GET");
        Reply reply = exchange(uri, method);
        int maxRedirects = Boolean.TRUE.equals(spec.disableRedirects()) ? 0 : MAX_REDIRECTS;
        for (int i = 0;
                i < maxRedirects && REDIRECT_STATUSES.contains(reply.status()) && reply.location() != null;
                i++) {
            URI next = uri.resolve(parse(reply.location()));
            if (isHttps(uri) && !isHttps(next)) break;
            uri = next;
            if (reply.status() == 303 || (reply.status() < 303 && method.equals("POST"))) method = "GET";
            reply = exchange(uri, method);
        }
        return reply;
    }

    private Reply exchange(URI uri, String method) throws IOException, InterruptedException {
        URL url = toUrl(uri);
        Target target = Target.of(url.getHost(), url.getPort() < 0 ? url.getDefaultPort() : url.getPort());
        return target.tryAddresses(deadlineNanos, (address, connectMillis) -> {
            HttpClient.Builder builder = HttpClient.newBuilder()
                    .version(HttpClient.Version.HTTP_1_1)
                    .proxy(HttpClient.Builder.NO_PROXY)
                    .connectTimeout(Duration.ofMillis(connectMillis));
            if (isHttps(uri))
                builder.sslContext(Tls.context(spec)).sslParameters(Tls.parameters(Tls.serverName(spec, target)));
            else builder.sslContext(Tls.unused());
            HttpClient client = builder.build();
            try {
                return send(client, request(url, address.getAddress(), method));
            } catch (HttpConnectTimeoutException e) {
                throw new SocketTimeoutException();
            } finally {
                client.shutdownNow();
            }
        });
    }

    private HttpRequest request(URL url, InetAddress address, String method) throws IOException {
        Map<String, List<String>> headers = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        // Headers may hold secrets, which must not follow a redirect to another host.
        if (spec.header() != null
                && url.getHost().equalsIgnoreCase(toUrl(initialUri).getHost())) headers.putAll(spec.header());
        headers.putIfAbsent("User-Agent", List.of("Grapevine Health Check"));
        headers.putIfAbsent("Accept", List.of("*/*"));
        if (url.getUserInfo() != null) headers.putIfAbsent("Authorization", List.of(basicAuth(url.getUserInfo())));

        URI target = URI.create(url.toString());
        // Given a name, the client tries only its first address, sends it in place of TLSServerName, and rejects an
        // underscore, which the names of containers often have. In those cases, connect by address.
        if (target.getHost() == null
                || !address.equals(InetAddress.getByName(url.getHost()))
                || Fields.isSet(spec.tlsServerName()) && Address.parse(url.getHost(), 1) == null) {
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
        } else if (Fields.isSet(spec.body()) && !method.equals("GET"))
            request.method(method, BodyPublishers.ofString(String.valueOf(spec.body())));
        else if (!method.equals("GET")) request.method(method, BodyPublishers.noBody());
        headers.remove("Content-Length"); // the client frames the body, so that no part of it can pass for a request
        headers.remove("Transfer-Encoding");
        headers.put(AuthFilter.CHECK_HEADER, List.of("1"));
        headers.forEach((name, values) -> Json.orEmpty(values).forEach(value -> request.header(name, value)));
        return request.build();
    }

    /** Sends a request and reads the start of the body by the deadline; the client's timeout covers only the headers. */
    private Reply send(HttpClient client, HttpRequest request) throws IOException, InterruptedException {
        FutureTask<Reply> exchange = new FutureTask<>(() -> {
            HttpResponse<InputStream> response = client.send(request, BodyHandlers.ofInputStream());
            try (InputStream body = response.body()) {
                String head = new String(body.readNBytes(spec.maxOutputChars()), StandardCharsets.UTF_8);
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
