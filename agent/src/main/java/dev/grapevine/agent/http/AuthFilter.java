package dev.grapevine.agent.http;

import dev.grapevine.runtime.HostName;
import io.javalin.http.Context;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.Base64;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Access control for the HTTP API. With a token, every request must present it. Without one, the Host header must name
 * this host, which defeats DNS rebinding. Cross-site browser requests (CSRF) are always rejected.
 */
public final class AuthFilter {
    /**
     * Marks the requests of health checks. Any member can choose a check's URL, any checked service can redirect it, and
     * the whole cluster reads its output, so it must not have the rights of a local program (SSRF).
     */
    public static final String CHECK_HEADER = "X-Grapevine-Health-Check";

    /** The refusal of a write with the read-only token. */
    public static final String READ_ONLY = "Permission denied: this is the read-only token; use http.token";

    /** Marks a request that has presented only the read-only token. */
    static final String READER_ATTRIBUTE = "grapevine.reader";

    private static final Set<String> PROBES = Set.of("/v1/status/leader", "/livez", "/readyz");

    private final String token;
    private final String readToken;
    private final List<String> hostNames;

    /**
     * Creates a filter.
     *
     * @param token empty to require none
     * @param readToken a second token, which allows reads of everything but the gossip keys; empty for none
     * @param hostNames the host names that clients may use, besides IP addresses, {@code localhost} and this host's own
     */
    public AuthFilter(String token, String readToken, Collection<String> hostNames) {
        this.token = token;
        this.readToken = readToken;
        this.hostNames =
                Stream.concat(HostName.find().stream(), hostNames.stream()).toList();
    }

    /**
     * Rejects a read-only token that would restrict nothing.
     *
     * @throws IllegalArgumentException naming the settings to change
     */
    public static void checkReadToken(String token, String readToken) {
        if (!readToken.isEmpty() && (token.isEmpty() || token.equals(readToken)))
            throw new IllegalArgumentException("http.read-token needs a different http.token for writes: set one");
    }

    /**
     * Rejects a non-loopback address without a token, unless the user has opted in.
     *
     * @throws IllegalArgumentException naming the settings to change
     */
    public static void checkProtected(InetSocketAddress address, String token, boolean open) {
        if (!address.getAddress().isLoopbackAddress() && token.isEmpty() && !open)
            throw new IllegalArgumentException(
                    "unauthenticated access to " + address.getHostString() + ":" + address.getPort()
                            + ": set http.token (the variable GRAPEVINE_HTTP_TOKEN), or http.open = true to allow it");
    }

    /**
     * Authorizes a request.
     *
     * @throws HttpException 401 or 403 if it is not allowed
     */
    void check(Context context) {
        if (context.header(CHECK_HEADER) != null && !context.path().equals("/v1/status/leader"))
            throw new HttpException(403, "of an agent's API, a health check may request only /v1/status/leader");
        if (!token.isEmpty()) {
            if (!presents(context, token) && !serveAnonymously(context)) checkReader(context);
        } else {
            String host = host(context.header("Host"));
            if (!isAllowedHost(host))
                throw new HttpException(403, "unknown host '" + host + "': use an IP address, or add it to http.names");
        }
        String origin = context.header("Origin");
        String site = context.header("Sec-Fetch-Site");
        // Behind a proxy, only the browser knows the origin of this server. It sends its answer to HTTPS and loopback
        // URLs.
        boolean crossSite = site != null
                ? !site.equals("same-origin") && !site.equals("none")
                : origin != null
                        && !origin.equals((context.req().isSecure() ? "https://" : "http://") + context.header("Host"));
        if (crossSite) throw new HttpException(403, "cross-site requests are not allowed");
    }

    /**
     * Returns whether a request without any token gets the response that Consul's ACLs give it. Spring Cloud Consul's
     * health indicator sends these two without its token, and reports the application as down if one fails.
     */
    private static boolean serveAnonymously(Context context) {
        if (!context.req().getMethod().equals("GET") || candidates(context).anyMatch(text -> !text.isEmpty()))
            return false;
        if (PROBES.contains(context.path())) return true;
        // A client that goes on to watch the empty list is told that it lacks the token.
        if (!context.path().equals("/v1/catalog/services") || context.queryParam("index") != null) return false;
        Response.json(Map.of())
                .withHeaders(Map.of(
                        "X-Consul-Index", "1",
                        "X-Consul-LastContact", "0",
                        "X-Consul-Results-Filtered-By-ACLs", "true"))
                .writeTo(context);
        context.skipRemainingHandlers();
        return true;
    }

    private void checkReader(Context context) {
        if (readToken.isEmpty() || !presents(context, readToken)) {
            boolean dashboard = context.path().matches("/|/ui(/.*)?");
            if (dashboard) context.header("WWW-Authenticate", "Basic realm=\"Grapevine\"");
            throw new HttpException(
                    dashboard ? 401 : 403,
                    "missing or invalid token: send it as X-Consul-Token, a bearer token or the basic auth password");
        }
        if (!Route.Methods.READ.names.contains(context.req().getMethod())
                || context.path().startsWith("/v1/operator/keyring")) throw new HttpException(403, READ_ONLY);
        context.attribute(READER_ATTRIBUTE, true);
    }

    private static Stream<String> candidates(Context context) {
        return Stream.of(
                        context.header("X-Consul-Token"),
                        credential(context.header("Authorization")),
                        context.queryParam("token"))
                .filter(Objects::nonNull);
    }

    private static boolean presents(Context context, String expected) {
        return candidates(context)
                .anyMatch(candidate -> MessageDigest.isEqual(
                        candidate.getBytes(StandardCharsets.UTF_8), expected.getBytes(StandardCharsets.UTF_8)));
    }

    private static @Nullable String credential(@Nullable String header) {
        if (header == null) return null;
        if (header.startsWith("Bearer ")) return header.substring(7);
        if (!header.startsWith("Basic ")) return null;
        try {
            String nameAndPassword =
                    new String(Base64.getDecoder().decode(header.substring(6)), StandardCharsets.UTF_8);
            return nameAndPassword.substring(nameAndPassword.indexOf(':') + 1);
        } catch (IllegalArgumentException malformed) {
            return null;
        }
    }

    private static String host(@Nullable String header) {
        if (header == null) return "";
        int colon = header.indexOf(':', header.indexOf(']') + 1);
        return colon < 0 ? header : header.substring(0, colon);
    }

    private boolean isAllowedHost(String host) {
        return host.isEmpty() // HTTP/1.0, which browsers do not use
                || host.equalsIgnoreCase("localhost")
                || host.startsWith("[") && host.endsWith("]")
                || host.matches("[0-9.]+")
                || hostNames.stream().anyMatch(host::equalsIgnoreCase);
    }
}
