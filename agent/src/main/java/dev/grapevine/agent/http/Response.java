package dev.grapevine.agent.http;

import java.nio.charset.StandardCharsets;
import java.util.Map;

/**
 * The answer to an HTTP request.
 *
 * @param status 200 and so on
 * @param type of the body
 * @param body may be empty
 * @param headers besides the type
 */
public record Response(int status, String type, byte[] body, Map<String, String> headers) {
    public static final Response EMPTY = new Response(200, "text/plain", new byte[0], Map.of());

    public static Response json(Object value) {
        return new Response(200, "application/json", Json.write(value), Map.of());
    }

    public static Response text(int status, String text) {
        return new Response(status, "text/plain; charset=utf-8", text.getBytes(StandardCharsets.UTF_8), Map.of());
    }

    public Response with(Map<String, String> headers) {
        return new Response(status, type, body, headers);
    }
}
