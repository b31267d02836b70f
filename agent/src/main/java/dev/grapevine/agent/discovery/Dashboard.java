package dev.grapevine.agent.discovery;

import dev.grapevine.agent.report.Page;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The page for a browser, which needs no other host, and the description of the agent's own API. */
final class Dashboard implements HttpApi.Part {
    private record File(String resource, String type) {}

    private static final File PAGE = new File("index.html", "text/html; charset=utf-8");

    private static final Map<List<String>, File> FILES = Map.of(
            List.of(""), PAGE,
            List.of("ui"), PAGE, // where Consul has its own
            List.of("ui", ""), PAGE,
            List.of("v1", "openapi.json"), new File("openapi.json", "application/json"),
            List.of("ui", "theme.css"), new File(Page.THEME, "text/css"),
            List.of("ui", "page.css"), new File("page.css", "text/css"),
            List.of("ui", "page.js"), new File("page.js", "text/javascript"),
            List.of("ui", "uplot.css"), new File(Page.UPLOT + "uPlot.min.css", "text/css"),
            List.of("ui", "uplot.js"), new File(Page.UPLOT + "uPlot.iife.min.js", "text/javascript"));

    @Override
    public @Nullable Answer answer(Request request) throws IOException {
        File file = request.method.equals("GET") ? FILES.get(request.path) : null;
        if (file == null) return null;
        try (InputStream in = Dashboard.class.getResourceAsStream(file.resource())) {
            if (in == null) throw new IOException("the file " + file.resource() + " is missing");
            return new Answer(200, file.type(), in.readAllBytes(), Map.of());
        }
    }
}
