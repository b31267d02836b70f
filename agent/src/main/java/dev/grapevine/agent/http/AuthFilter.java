package dev.grapevine.agent.http;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpsExchange;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.Base64;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Who may ask the HTTP API. Without a token these are programs on this computer; web pages that a browser on it shows
 * may not, whatever name they have given to this address.
 */
public final class AuthFilter {
    private final @Nullable String token;
    private final Set<String> names;

    /** @param names under which programs may call this computer, besides its addresses */
    public AuthFilter(@Nullable String token, Set<String> names) {
        this.token = token;
        this.names = names;
    }

    /**
     * Refuses a port that strangers could use, unless the user has said that they may.
     *
     * @throws IllegalArgumentException with a sentence for the user
     */
    public static void checkProtected(InetSocketAddress address, String token, boolean open) {
        if (!address.getAddress().isLoopbackAddress() && token.isEmpty() && !open)
            throw new IllegalArgumentException("others can reach " + address.getHostString() + ":" + address.getPort()
                    + ": set http.token (the variable GRAPEVINE_HTTP_TOKEN), or http.open = true if everybody there may"
                    + " use this port");
    }

    /** @throws HttpException if the request may not be answered */
    void check(HttpExchange exchange) {
        if (token != null) {
            if (!isToken(exchange.getRequestHeaders().getFirst("X-Consul-Token"))
                    && !isToken(authorized(exchange.getRequestHeaders().getFirst("Authorization")))) {
                boolean person = exchange.getRequestURI().getPath().equals("/");
                if (person) exchange.getResponseHeaders().set("WWW-Authenticate", "Basic realm=\"Grapevine\"");
                throw new HttpException(
                        person ? 401 : 403,
                        "this port wants its token, as X-Consul-Token, Authorization: Bearer, or a browser's password");
            }
        } else {
            String host = host(exchange.getRequestHeaders().getFirst("Host"));
            if (!isOurs(host))
                throw new HttpException(
                        403, "the name '" + host + "' is unknown here: ask by address, or add it to http.names");
        }
        String origin = exchange.getRequestHeaders().getFirst("Origin");
        String site = exchange.getRequestHeaders().getFirst("Sec-Fetch-Site");
        boolean foreign = origin != null
                ? !origin.equals((exchange instanceof HttpsExchange ? "https://" : "http://")
                        + exchange.getRequestHeaders().getFirst("Host"))
                : site != null && !site.equals("same-origin") && !site.equals("none");
        if (foreign) throw new HttpException(403, "pages of other sites may not use this port");
    }

    private boolean isToken(@Nullable String given) {
        return given != null
                && token != null
                && MessageDigest.isEqual(
                        given.getBytes(StandardCharsets.UTF_8), token.getBytes(StandardCharsets.UTF_8));
    }

    private static @Nullable String authorized(@Nullable String header) {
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

    private boolean isOurs(String host) {
        return host.isEmpty() // HTTP/1.0, which no browser speaks
                || host.equalsIgnoreCase("localhost")
                || host.startsWith("[") && host.endsWith("]")
                || host.matches("[0-9.]+")
                || names.stream().anyMatch(host::equalsIgnoreCase);
    }

    /** The name of this computer, if it has one. */
    public static Set<String> localHostNames() {
        try {
            return Set.of(InetAddress.getLocalHost().getHostName());
        } catch (UnknownHostException nameless) {
            return Set.of();
        }
    }
}
