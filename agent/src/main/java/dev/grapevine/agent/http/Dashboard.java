package dev.grapevine.agent.http;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The dashboard, which loads nothing from other hosts, and the OpenAPI description of the endpoints that it reads. */
public final class Dashboard {
    private static final String DIRECTORY = "/dev/grapevine/agent/http/";
    private static final String UPLOT = "/META-INF/resources/webjars/uplot/1.6.30/dist/";
    private static final String CYTOSCAPE = "/META-INF/resources/webjars/cytoscape/3.33.1/dist/";
    private static final String PAGE = DIRECTORY + "index.html";
    private static final String PREACT = "/META-INF/resources/webjars/preact/10.28.0/";

    /** The ES modules, which import each other as {@code ./NAME.js}. */
    private static final List<String> MODULES = List.of(
            "page",
            "api",
            "router",
            "widgets",
            "graph",
            "reports",
            "health",
            "rings",
            "state",
            "topics",
            "overview",
            "services",
            "instances",
            "members",
            "member",
            "keys",
            "events",
            "network",
            "tracing",
            "harm",
            "terms",
            "cluster",
            "charts",
            "repairs",
            "jobs",
            "timeline",
            "locks",
            "limits");

    /** The class path resource behind each URL path. */
    private static final Map<String, String> RESOURCES = resources();

    private Dashboard() {}

    private static Map<String, String> resources() {
        Map<String, String> resources = new HashMap<>(Map.of(
                "/", PAGE,
                "/ui", PAGE, // where Consul has its UI
                "/v1/openapi.json", DIRECTORY + "openapi.json",
                "/ui/theme.css", DIRECTORY + "theme.css",
                "/ui/page.css", DIRECTORY + "page.css",
                "/ui/preact.js", PREACT + "dist/preact.umd.js",
                "/ui/preact-hooks.js", PREACT + "hooks/dist/hooks.umd.js",
                "/ui/cytoscape.js", CYTOSCAPE + "cytoscape.min.js",
                "/ui/uplot.css", UPLOT + "uPlot.min.css",
                "/ui/uplot.js", UPLOT + "uPlot.iife.min.js"));
        for (String module : MODULES) resources.put("/ui/" + module + ".js", DIRECTORY + module + ".js");
        return Map.copyOf(resources);
    }

    /** Returns the routes of the static files. */
    public static List<Route> routes() {
        return RESOURCES.entrySet().stream()
                .map(file -> Route.route(Route.Methods.GET, file.getKey(), request -> serve(file.getValue())))
                .toList();
    }

    /** Returns a class path resource, with the content type that its extension implies. */
    public static Response serve(String name) {
        String type = switch (name.substring(name.lastIndexOf('.') + 1)) {
            case "html" -> "text/html; charset=utf-8";
            case "css" -> "text/css";
            case "js" -> "text/javascript";
            default -> "application/json";
        };
        return new Response(200, type, resource(name).getBytes(StandardCharsets.UTF_8), Map.of());
    }

    /**
     * Returns the dashboard as a single file that needs no server.
     *
     * @param responses the responses that it would fetch, by path below {@code /v1/}
     */
    public static String standalone(Map<String, ?> responses) {
        String page = Pattern.compile("<link rel=\"stylesheet\" href=\"/(.*)\">|(<script.*) src=\"/(.*)\"></script>")
                .matcher(resource(PAGE))
                .replaceAll(tag -> Matcher.quoteReplacement(
                        tag.group(1) != null
                                ? "<style>" + text(tag.group(1)) + "</style>"
                                : tag.group(2) + ">" + text(tag.group(3)) + "</script>"));
        // Names and tags are untrusted and must not close the script element.
        String data = Json.writeString(responses).replace("<", "\\u003c");
        return page.replace(
                "</noscript>",
                "</noscript>\n<script id=\"embedded\" type=\"application/json\">" + data + "</script>\n" + importMap());
    }

    /** Returns an import map that contains the modules themselves. */
    private static String importMap() {
        Map<String, String> imports = new TreeMap<>();
        for (String module : MODULES) {
            byte[] source = text("ui/" + module + ".js").getBytes(StandardCharsets.UTF_8);
            imports.put(
                    module + ".js",
                    "data:text/javascript;base64," + Base64.getEncoder().encodeToString(source));
        }
        return "<script type=\"importmap\">" + Json.writeString(Map.of("imports", imports)) + "</script>";
    }

    /** Reads a text resource by its absolute name. */
    public static String resource(String name) {
        try (InputStream in = Dashboard.class.getResourceAsStream(name)) {
            if (in == null) throw new IllegalStateException("missing resource " + name);
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns a file for embedding. A data URL cannot resolve relative imports, so they become names in the import map. */
    private static String text(String path) {
        return resource(Objects.requireNonNull(RESOURCES.get("/" + path))).replace(" from './", " from '");
    }
}
