package dev.grapevine.agent.http;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The page for a browser, which needs no other host, and the description of the API that it reads. */
public final class Dashboard implements ApiServer.Part {
    private static final String FOLDER = "/dev/grapevine/agent/http/";
    private static final String UPLOT = "/META-INF/resources/webjars/uplot/1.6.30/dist/";
    private static final String PAGE = FOLDER + "index.html";

    /** The resource at a path; null if there is none. */
    private static @Nullable String resource(String path) {
        return switch (path) {
            case "", "ui", "ui/" -> PAGE; // Consul has its own at ui
            case "v1/openapi.json" -> FOLDER + "openapi.json";
            case "ui/theme.css" -> FOLDER + "theme.css";
            case "ui/page.css" -> FOLDER + "page.css";
            case "ui/page.js" -> FOLDER + "page.js";
            case "ui/uplot.css" -> UPLOT + "uPlot.min.css";
            case "ui/uplot.js" -> UPLOT + "uPlot.iife.min.js";
            default -> null;
        };
    }

    @Override
    public @Nullable Response answer(Request request) {
        String resource = request.method.equals("GET") ? resource(request.rest(0)) : null;
        if (resource == null) return null;
        String type = switch (resource.substring(resource.lastIndexOf('.') + 1)) {
            case "html" -> "text/html; charset=utf-8";
            case "css" -> "text/css";
            case "js" -> "text/javascript";
            default -> "application/json";
        };
        return new Response(200, type, read(resource).getBytes(StandardCharsets.UTF_8), Map.of());
    }

    /**
     * The page as one file that needs no server.
     *
     * @param answers what the page would ask for, by the path below {@code /v1/}
     */
    public static String standalone(Map<String, ?> answers) {
        String page = Pattern.compile("<link rel=\"stylesheet\" href=\"/(.*)\">|(<script.*) src=\"/(.*)\"></script>")
                .matcher(read(PAGE))
                .replaceAll(tag -> Matcher.quoteReplacement(
                        tag.group(1) != null
                                ? "<style>" + text(tag.group(1)) + "</style>"
                                : tag.group(2) + ">" + text(tag.group(3)) + "</script>"));
        // Members choose their names and tags, and none of these may end the element.
        String data = Json.text(answers).replace("<", "\\u003c");
        return page.replace("</main>", "</main>\n<script id=\"saved\" type=\"application/json\">" + data + "</script>");
    }

    private static String read(String resource) {
        try (InputStream in = Dashboard.class.getResourceAsStream(resource)) {
            if (in == null) throw new IllegalStateException("missing resource " + resource);
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static String text(String path) {
        return read(Objects.requireNonNull(resource(path)));
    }
}
