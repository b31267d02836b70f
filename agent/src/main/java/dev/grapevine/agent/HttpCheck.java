package dev.grapevine.agent;

import dev.grapevine.Service.Health;
import dev.grapevine.agent.HealthCheck.Result;
import dev.grapevine.agent.Registration.CheckSpec;
import dev.grapevine.agent.http.Json;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.InetAddress;
import java.net.Proxy;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.net.URL;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLSocketFactory;
import org.jspecify.annotations.Nullable;

/**
 * One run of a health check by HTTP. It uses the JDK's older client: the newer one keeps threads and loads all of TLS, also
 * for plain HTTP, which took an eighth of the agent's memory.
 */
final class HttpCheck {
    private static final int MOST_REDIRECTS = 5;
    private static final List<Integer> REDIRECTS = List.of(301, 302, 303, 307, 308);

    static {
        System.setProperty("http.keepAlive", "false"); // each run tests a new connection, and no thread keeps old ones
        System.setProperty(
                "sun.net.http.allowRestrictedHeaders", "true"); // or a check's own Host is dropped in silence
    }

    /** Made for the first check that needs it. */
    private static final class Unverified {
        static final SSLSocketFactory SOCKETS = InsecureTrustManager.context().getSocketFactory();
    }

    private record Reply(int status, @Nullable String location, String text) {}

    private final CheckSpec spec;
    private final URI first;
    private final long endNanos;

    HttpCheck(CheckSpec spec) {
        this.spec = spec;
        this.first = URI.create(String.valueOf(spec.http()));
        this.endNanos = System.nanoTime() + spec.timeoutDuration().toNanos();
    }

    /** Follows redirects, but none from HTTPS to HTTP. */
    Result run() throws IOException, InterruptedException {
        URI uri = first;
        String method = CheckSpec.isSet(spec.method()) ? String.valueOf(spec.method()) : "GET";
        Reply reply = askInTime(uri, method);
        int most = Boolean.TRUE.equals(spec.disableRedirects()) ? 0 : MOST_REDIRECTS;
        for (int i = 0; i < most && REDIRECTS.contains(reply.status()) && reply.location() != null; i++) {
            URI next = uri.resolve(reply.location());
            if (isSecure(uri) && !isSecure(next)) break;
            uri = next;
            if (reply.status() == 303 || (reply.status() < 303 && method.equals("POST"))) method = "GET";
            reply = askInTime(uri, method);
        }
        int status = reply.status();
        Health health = status / 100 == 2 ? Health.PASSING : status == 429 ? Health.WARNING : Health.CRITICAL;
        return new Result(health, ("HTTP " + status + " " + reply.text().strip()).strip());
    }

    private static boolean isSecure(URI uri) {
        return "https".equalsIgnoreCase(uri.getScheme());
    }

    /** A URI knows no host with an underscore, as containers often have, and servers refuse a path that is not ASCII. */
    static URL url(URI uri) throws IOException {
        if (uri.getRawAuthority() != null && (isSecure(uri) || "http".equalsIgnoreCase(uri.getScheme()))) {
            URL url = URI.create(uri.toASCIIString()).toURL();
            if (!url.getHost().isEmpty()) return url;
        }
        throw new IOException(uri + " is no address like http://127.0.0.1:8080/health");
    }

    /** The header for the {@code user:password} of an address (RFC 7617). */
    private static String basic(String userInfo) {
        String plain = URLDecoder.decode(userInfo.replace("+", "%2B"), StandardCharsets.UTF_8);
        byte[] pair = (plain.contains(":") ? plain : plain + ":").getBytes(StandardCharsets.UTF_8);
        return "Basic " + Base64.getEncoder().encodeToString(pair);
    }

    /** The client's own timeouts begin anew with each byte. An interrupt of a virtual thread closes its socket. */
    private Reply askInTime(URI uri, String method) throws IOException, InterruptedException {
        URL url = url(uri);
        // The JDK keeps the result: a lookup blocks the thread below a virtual one.
        InetAddress.getAllByName(url.getHost());
        FutureTask<Reply> reply = new FutureTask<>(() -> ask(url, method));
        Thread.ofVirtual().start(reply);
        try {
            return reply.get(endNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
        } catch (TimeoutException late) {
            throw new SocketTimeoutException();
        } catch (ExecutionException failed) {
            Throwable cause = Objects.requireNonNull(failed.getCause());
            throw cause instanceof IOException known ? known : new IOException(cause.getMessage(), cause);
        } finally {
            reply.cancel(true);
        }
    }

    private boolean hasHeader(String name) {
        return spec.header() != null && spec.header().keySet().stream().anyMatch(name::equalsIgnoreCase);
    }

    private Reply ask(URL url, String method) throws IOException {
        HttpURLConnection connection = (HttpURLConnection) url.openConnection(Proxy.NO_PROXY);
        try {
            if (Boolean.TRUE.equals(spec.tlsSkipVerify()) && connection instanceof HttpsURLConnection secure)
                secure.setSSLSocketFactory(Unverified.SOCKETS);
            connection.setInstanceFollowRedirects(false); // it would not follow from HTTP to HTTPS
            connection.setRequestMethod(method);
            connection.setRequestProperty("User-Agent", "Grapevine Health Check");
            // Headers may hold secrets, which are not for the host that a redirect names.
            if (spec.header() != null
                    && url.getHost().equalsIgnoreCase(url(first).getHost()))
                spec.header()
                        .forEach((name, values) ->
                                Json.orEmpty(values).forEach(value -> connection.addRequestProperty(name, value)));
            if (url.getUserInfo() != null && !hasHeader("Authorization"))
                connection.setRequestProperty("Authorization", basic(url.getUserInfo()));
            if (method.equals("POST") || method.equals("PUT")) {
                connection.setDoOutput(true);
                if (spec.body() != null)
                    connection.getOutputStream().write(spec.body().getBytes(StandardCharsets.UTF_8));
            }
            int status = connection.getResponseCode();
            InputStream body = status < 400 ? connection.getInputStream() : connection.getErrorStream();
            byte[] start = body == null ? new byte[0] : body.readNBytes(HealthCheck.MAX_OUTPUT_CHARS);
            return new Reply(status, connection.getHeaderField("Location"), new String(start, StandardCharsets.UTF_8));
        } finally {
            connection.disconnect();
        }
    }
}
