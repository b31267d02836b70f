package dev.grapevine.system;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Metric;
import dev.grapevine.NodeHealth;
import dev.grapevine.internal.Version;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Keeps the files in {@code deploy} in step with the code, between the runs of {@link MonitoringIT} and {@link HelmChartIT}. */
class MonitoringFilesTest {
    static final Path DASHBOARD = Path.of("../deploy/grafana/grapevine.json");

    private static List<String> find(Path file, String regex) throws IOException {
        List<String> found = Pattern.compile(regex)
                .matcher(Files.readString(file))
                .results()
                .map(match -> match.group(1))
                .toList();
        assertThat(found).as("%s in %s", regex, file).isNotEmpty();
        return found;
    }

    @Test
    void everyHealthReasonHasOneAlert() throws IOException {
        List<String> features = find(PrometheusServer.RULES, "recent\\{feature=\"(\\w+)\"}");
        for (NodeHealth.Kind kind : NodeHealth.Kind.values())
            assertThat(features).containsOnlyOnce(kind.feature().name().toLowerCase(Locale.ROOT));
    }

    @Test
    void theRulesNameOnlyReasonsThatExist() throws IOException {
        for (String reasons : find(PrometheusServer.RULES, "reason=~?\"(.*?)\""))
            assertThat(NodeHealth.Kind.values())
                    .extracting(Enum::name)
                    .contains(reasons.toUpperCase(Locale.ROOT).split("\\|", -1));
    }

    @Test
    void everyAlertHasAFaultThatFiresItAndIsDocumented() throws IOException {
        List<String> alerts = find(PrometheusServer.RULES, "alert: (\\w+)");
        assertThat(ShopFault.ALL.stream()
                        .flatMap(fault -> fault.alerts().stream())
                        .map(alert -> alert.split(" ", 2)[0]))
                .hasSameElementsAs(alerts);
        assertThat(Files.readString(Path.of("../docs/how-to/monitoring.md"))).contains(alerts);
    }

    @Test
    void queriesNameOnlyMetricsThatExist() throws IOException {
        for (Path file : List.of(DASHBOARD, PrometheusServer.RULES))
            assertThat(Metric.values())
                    .extracting(metric -> metric.meterName().replace('.', '_'))
                    .containsAll(find(file, "(?<!:)(grapevine_\\w+?)(_total|_ratio|_seconds\\w*)?\\b"));
    }

    @Test
    void noPanelsOfTheDashboardOverlap() {
        List<String> cells = new ArrayList<>();
        for (JsonNode panel : JsonMapper.shared().readTree(DASHBOARD).findValues("gridPos"))
            for (int x = 0; x < panel.get("w").asInt(); x++)
                for (int y = 0; y < panel.get("h").asInt(); y++)
                    cells.add(
                            (panel.get("x").asInt() + x) + "," + (panel.get("y").asInt() + y));
        assertThat(cells).isNotEmpty().doesNotHaveDuplicates();
    }

    /** Helm rejects a value that the schema lacks, so the schema has them all. */
    @Test
    void theReadmeOfTheChartDescribesExactlyItsValues() throws IOException {
        JsonNode schema = JsonMapper.shared().readTree(HelmChartIT.CHART.resolve("values.schema.json"));
        assertThat(find(HelmChartIT.CHART.resolve("README.md"), "\n\\| `([\\w.]+)` \\|"))
                .containsExactlyInAnyOrderElementsOf(valuesOf("", schema)
                        .filter(value -> !value.equals("global"))
                        .toList());
    }

    private static Stream<String> valuesOf(String name, JsonNode schema) {
        if (!schema.has("properties")) return Stream.of(name);
        return schema.get("properties").properties().stream()
                .flatMap(value -> valuesOf((name.isEmpty() ? "" : name + ".") + value.getKey(), value.getValue()));
    }

    @Test
    void theChartHasOurVersion() throws IOException {
        assertThat(find(HelmChartIT.CHART.resolve("Chart.yaml"), "\n(?:version|appVersion): (.*)"))
                .containsOnly(Version.current());
    }
}
