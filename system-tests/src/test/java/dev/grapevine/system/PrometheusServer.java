package dev.grapevine.system;

import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** A real Prometheus with our alert rules. Only their waits are shorter; {@code alerts.test.yaml} tests the real ones. */
final class PrometheusServer implements AutoCloseable {
    static final Path RULES = Path.of("../deploy/prometheus/alerts.yaml");

    private final String address;
    private final ChildProcess process;

    PrometheusServer(Path folder, int port, List<String> targets) throws IOException, InterruptedException {
        Prerequisites.requireProgram("prometheus", "Debian package prometheus");
        address = "127.0.0.1:" + port;
        Files.writeString(
                folder.resolve("alerts.yaml"),
                Files.readString(RULES)
                        .replaceAll("for: \\w+", "for: 4s")
                        .replace("[2m]", "[10s]")
                        .replace("4m", "10s")
                        .replace("< 240", "< 10"));
        Files.writeString(folder.resolve("prometheus.yml"), """
    global: {scrape_interval: 3s, evaluation_interval: 1s}
    rule_files: [alerts.yaml]
    scrape_configs:
      - {job_name: shop, metrics_path: /actuator/prometheus, static_configs: [{targets: %s}]}
    """.formatted(
                        JsonMapper.shared().writeValueAsString(targets)));
        process = new ChildProcess(new ProcessBuilder(
                        "prometheus",
                        "--config.file=prometheus.yml",
                        "--storage.tsdb.path=tsdb",
                        "--web.listen-address=" + address)
                .directory(folder.toFile()));
        process.awaitOutput("ready to receive web requests");
    }

    /** Returns the name of each alert that fires, followed by its reason if it has one. */
    List<String> firing() throws IOException {
        return query("ALERTS{alertstate='firing'}")
                .valueStream()
                .map(alert -> (alert.at("/metric/alertname").asString() + " "
                                + alert.at("/metric/reason").asString(""))
                        .strip())
                .distinct()
                .toList();
    }

    /** Returns the present value of each series that the expression yields. */
    List<Double> values(String expression) throws IOException {
        return query(expression)
                .valueStream()
                .map(series -> Double.valueOf(series.at("/value/1").asString()))
                .toList();
    }

    private JsonNode query(String expression) throws IOException {
        URI uri = URI.create(
                "http://" + address + "/api/v1/query?query=" + URLEncoder.encode(expression, StandardCharsets.UTF_8));
        try (InputStream body = uri.toURL().openStream()) {
            return JsonMapper.shared().readTree(body).at("/data/result");
        }
    }

    @Override
    public void close() {
        process.close();
    }
}
