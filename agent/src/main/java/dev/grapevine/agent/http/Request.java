package dev.grapevine.agent.http;

import io.javalin.http.Context;
import java.io.IOException;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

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

    /** Returns the decoded value of the route's {@code <parameter>}, which may be empty and may contain slashes. */
    public String pathParam() {
        return decode(rawPathParam.replace("+", "%2B"));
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
