package dev.grapevine.agent.http;

import com.sun.net.httpserver.HttpExchange;
import java.io.IOException;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** An HTTP request: its path in parts, each decoded on its own, and its query and body. */
public final class Request {
    private static final int MAX_BODY_BYTES = 512 * 1024;

    public final String method;
    public final List<String> path;
    private final Map<String, List<String>> query;
    private final HttpExchange exchange;

    Request(HttpExchange exchange) {
        this.exchange = exchange;
        this.method = exchange.getRequestMethod();
        this.path = Arrays.stream(
                        exchange.getRequestURI().getRawPath().substring(1).split("/", -1))
                .map(part -> decode(part.replace("+", "%2B")))
                .toList();
        this.query = new HashMap<>();
        String raw = exchange.getRequestURI().getRawQuery();
        if (raw == null) return;
        for (String pair : raw.split("&")) {
            int is = pair.indexOf('=');
            query.computeIfAbsent(decode(is < 0 ? pair : pair.substring(0, is)), none -> new ArrayList<>())
                    .add(is < 0 ? "" : decode(pair.substring(is + 1)));
        }
    }

    private static String decode(String text) {
        try {
            return URLDecoder.decode(text, StandardCharsets.UTF_8);
        } catch (IllegalArgumentException malformed) {
            throw new HttpException(400, "'" + text + "' is not encoded as a part of a URL");
        }
    }

    /** The first value of a parameter; null if it is missing. */
    @Nullable
    public String query(String name) {
        List<String> all = query.get(name);
        return all == null ? null : all.getFirst();
    }

    public List<String> queries(String name) {
        return query.getOrDefault(name, List.of());
    }

    /** Whether a parameter is there, with whatever value. */
    public boolean has(String name) {
        return query.containsKey(name);
    }

    @Nullable
    public String header(String name) {
        return exchange.getRequestHeaders().getFirst(name);
    }

    /** The parts of the path from {@code index} on, joined again. */
    public String rest(int index) {
        return String.join("/", path.subList(Math.min(index, path.size()), path.size()));
    }

    /** A part of the path; empty if it has fewer. */
    public String part(int index) {
        return index < path.size() ? path.get(index) : "";
    }

    /** @throws HttpException for anything but a question */
    public void checkReads() {
        if (!method.equals("GET") && !method.equals("HEAD")) throw new HttpException(405, "ask for this with GET");
    }

    /** @throws HttpException for a GET: pages of other sites can make a browser send one, and some send no word of it */
    public void checkWrites() {
        if (method.equals("GET") || method.equals("HEAD"))
            throw new HttpException(405, "this changes something: ask with PUT");
    }

    /** For what some programs ask with GET all the same. @throws Refusal for a browser's GET */
    public void checkNoPage() {
        String program = header("User-Agent");
        if (program != null && program.startsWith("Mozilla/")) checkWrites();
    }

    public byte[] body() throws IOException {
        byte[] body = exchange.getRequestBody().readNBytes(MAX_BODY_BYTES + 1);
        if (body.length > MAX_BODY_BYTES)
            throw new HttpException(413, "a body may have " + MAX_BODY_BYTES + " bytes, and this one has more");
        return body;
    }

    /** Reads the body as JSON, whatever its type is called. */
    public <T> T json(Class<T> type) throws IOException {
        try {
            return Json.read(body(), type);
        } catch (IllegalArgumentException malformed) {
            throw new HttpException(400, "the body cannot be read: " + malformed.getMessage());
        }
    }
}
