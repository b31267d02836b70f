package dev.grapevine.agent.http;

import io.javalin.http.Context;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import org.eclipse.jetty.ee10.servlet.ServletContextRequest;
import org.eclipse.jetty.ee10.servlet.ServletContextResponse;

/**
 * A complete HTTP response.
 *
 * @param headers all headers except {@code Content-Type}
 */
public record Response(int status, String contentType, byte[] body, Map<String, String> headers) {
    public static final Response EMPTY = new Response(200, "text/plain", new byte[0], Map.of());

    /** The dashboard loads nothing from other origins and cannot be framed (clickjacking). */
    private static final String CONTENT_SECURITY_POLICY =
            "default-src 'self'; style-src 'self' 'unsafe-inline'; img-src data:; frame-ancestors 'none'";

    public static Response json(Object value) {
        return new Response(200, "application/json", Json.write(value), Map.of());
    }

    public static Response text(int status, String text) {
        return new Response(status, "text/plain; charset=utf-8", text.getBytes(StandardCharsets.UTF_8), Map.of());
    }

    public Response withStatus(int newStatus) {
        return new Response(newStatus, contentType, body, headers);
    }

    public Response withHeaders(Map<String, String> newHeaders) {
        return new Response(status, contentType, body, newHeaders);
    }

    void writeTo(Context context) {
        context.status(status);
        // Set below the servlet API, which would rewrite the value.
        ServletContextResponse.getServletContextResponse(context.res())
                .getWrapped()
                .getHeaders()
                .put("Content-Type", contentType);
        headers.forEach(context::header);
        context.header("X-Content-Type-Options", "nosniff");
        if (contentType.startsWith("text/html")) context.header("Content-Security-Policy", CONTENT_SECURITY_POLICY);
        // Jetty closes a connection whose request has not fully arrived. It would find out too late to say so.
        var request =
                ServletContextRequest.getServletContextRequest(context.req()).getWrapped();
        boolean hasBody = request.getLength() > 0 || context.header("Transfer-Encoding") != null;
        if (hasBody && !request.consumeAvailable()) context.header("Connection", "close");
        context.res().setContentLength(body.length);
        context.result(body);
    }
}
