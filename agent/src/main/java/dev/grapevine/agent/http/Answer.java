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
public record Answer(int status, String type, byte[] body, Map<String, String> headers) {
    public static final Answer EMPTY = new Answer(200, "text/plain", new byte[0], Map.of());

    public static Answer json(Object value) {
        return new Answer(200, "application/json", Json.write(value), Map.of());
    }

    public static Answer text(int status, String text) {
        return new Answer(status, "text/plain; charset=utf-8", text.getBytes(StandardCharsets.UTF_8), Map.of());
    }

    public Answer with(Map<String, String> headers) {
        return new Answer(status, type, body, headers);
    }
}
