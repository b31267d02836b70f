package dev.grapevine.agent.http;

import io.javalin.http.Context;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.eclipse.jetty.ee10.servlet.ServletContextRequest;
import org.eclipse.jetty.io.AbstractEndPoint;

/** An HTTP request that matched a {@link Route}. */
public final class Request {
    private static final int MAX_BODY_BYTES = 512 * 1024;

    private final Context context;
    private final String rawPathParam;
    private final Map<String, List<String>> query = new HashMap<>();

    Request(Context context, String rawPathParam) {
        this.context = context;
        this.rawPathParam = rawPathParam;
        // Javalin's own parser silently drops parameters that it cannot decode.
        for (String pair : Objects.requireNonNullElse(context.queryString(), "").split("&")) {
            String[] nameAndValue = pair.split("=", 2);
            query.computeIfAbsent(decode(nameAndValue[0]), name -> new ArrayList<>())
                    .add(nameAndValue.length == 1 ? "" : decode(nameAndValue[1]));
        }
    }

    private static String decode(String text) {
        try {
            return URLDecoder.decode(text, StandardCharsets.UTF_8);
        } catch (IllegalArgumentException e) {
            throw new HttpException(400, "invalid percent-encoding: '" + text + "'");
        }
    }

    public String method() {
        return context.req().getMethod();
    }

    /** Returns the path as it was sent. */
    public String path() {
        return context.req().getRequestURI();
    }

    /** Returns the query as it was sent, with its question mark; empty if there is none. */
    public String queryString() {
        return context.queryString() == null ? "" : "?" + context.queryString();
    }

    /** Returns the client's IP address. */
    public String remoteAddress() {
        return context.req().getRemoteAddr();
    }

    /** Returns whether the client has presented the read-only token. */
    public boolean isReadOnly() {
        return context.attribute(AuthFilter.READER_ATTRIBUTE) != null;
    }

    /** Returns whether the client has connected from a loopback address. */
    public boolean isLocal() {
        return ServletContextRequest.getServletContextRequest(context.req())
                                .getConnectionMetaData()
                                .getRemoteSocketAddress()
                        instanceof InetSocketAddress client
                && client.getAddress().isLoopbackAddress();
    }

    /** Returns the decoded value of the route's {@code <parameter>}, which may be empty and may contain slashes. */
    public String pathParam() {
        return decode(rawPathParam.replace("+", "%2B"));
    }

    /** Like {@link #pathParam}, but an empty one is a bad request whose message calls it {@code what}. */
    public String requirePathParam(String what) {
        if (pathParam().isEmpty()) throw new HttpException(400, "the " + what + " is missing from the path");
        return pathParam();
    }

    /** Returns the first value of a query parameter; empty if it is absent or has no value. */
    public String query(String name) {
        return has(name) ? queries(name).getFirst() : "";
    }

    /** Returns all values of a query parameter. */
    public List<String> queries(String name) {
        return query.getOrDefault(name, List.of());
    }

    /** Returns whether a query parameter is present, with or without a value. */
    public boolean has(String name) {
        return query.containsKey(name);
    }

    /**
     * Returns a boolean query parameter in Go's syntax, such as {@code 1}, {@code t} or {@code True}. It is false if it is
     * absent, and true if it has no value.
     *
     * @throws HttpException 400 if it has another value
     */
    public boolean flag(String name) {
        return switch (query(name)) {
            case "" -> has(name);
            case "1", "t", "T", "true", "True", "TRUE" -> true;
            case "0", "f", "F", "false", "False", "FALSE" -> false;
            default -> throw new HttpException(400, name + " must be true or false: '" + query(name) + "'");
        };
    }

    /** Returns the path and the query parameters other than {@code ignored}, in a canonical order. */
    public String target(Set<String> ignored) {
        Map<String, List<String>> parameters = new TreeMap<>(query);
        parameters.keySet().removeIf(name -> name.isEmpty() || ignored.contains(name));
        return context.req().getRequestURI() + "?" + Json.writeString(parameters);
    }

    /** Something that blocks until it is done or interrupted. */
    @FunctionalInterface
    public interface Wait {
        void run() throws InterruptedException;
    }

    /**
     * Waits, but no longer than the client stays connected. The body cannot be read afterwards.
     *
     * @return false if the client has disconnected
     */
    public boolean whileConnected(Wait wait) throws InterruptedException {
        DisconnectWatch watch =
                new DisconnectWatch((AbstractEndPoint) ServletContextRequest.getServletContextRequest(context.req())
                        .getConnectionMetaData()
                        .getConnection()
                        .getEndPoint());
        InterruptedException interruption = null;
        boolean disconnected;
        try {
            watch.start();
            wait.run();
        } catch (InterruptedException e) {
            interruption = e;
        } finally {
            disconnected = watch.stop();
        }
        if (disconnected) context.header("Connection", "close");
        else if (interruption != null) throw interruption;
        return !disconnected;
    }

    /** Returns the value of a header; empty if it is absent. */
    public String header(String name) {
        return Objects.requireNonNullElse(context.header(name), "");
    }

    /**
     * Reads the body.
     *
     * @throws HttpException 413 if it exceeds 512 KiB
     */
    public byte[] body() throws IOException {
        byte[] body = context.bodyInputStream().readNBytes(MAX_BODY_BYTES + 1);
        if (body.length > MAX_BODY_BYTES) throw new HttpException(413, "the body exceeds " + MAX_BODY_BYTES + " bytes");
        return body;
    }

    /**
     * Parses the body as JSON, regardless of its {@code Content-Type}.
     *
     * @throws HttpException 400 if it does not match {@code type}
     */
    public <T> T json(Class<T> type) throws IOException {
        try {
            return Json.read(body(), type);
        } catch (IllegalArgumentException e) {
            throw new HttpException(400, "cannot parse the body: " + e.getMessage());
        }
    }
}
