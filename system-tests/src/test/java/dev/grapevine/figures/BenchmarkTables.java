package dev.grapevine.figures;

import java.math.BigDecimal;
import java.math.MathContext;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Function;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Builds tables from the results that the benchmarks recorded in {@code docs/reference/performance}. Measures nothing. */
final class BenchmarkTables {
    private static final double NOT_MEASURED = Double.NaN;
    private static final int FLOW_MEMBERS = 3;

    private final Path root;
    private final JsonNode membership;
    private final JsonNode topics;
    private final JsonNode state;

    BenchmarkTables(Path root) {
        this.root = root;
        Path results = root.resolve("docs/reference/performance");
        JsonMapper json = new JsonMapper();
        membership = json.readTree(results.resolve("membership.json"));
        topics = json.readTree(results.resolve("topics.json"));
        state = json.readTree(results.resolve("state.json"));
    }

    List<Section> sections() {
        Path page = root.resolve("docs/reference/performance.md");
        return List.of(
                new Section(root.resolve("README.md"), "comparison", comparison()),
                new Section(root.resolve("README.md"), "workloads", recorded("app", WorkloadTables::bestAndWorst)),
                new Section(page, "workloads", recorded("app", WorkloadTables::app)),
                new Section(page, "sweep", recorded("sweep", WorkloadTables::sweep)),
                new Section(page, "membership", membership()));
    }

    private String recorded(String benchmark, Function<JsonNode, String> text) {
        Path file = root.resolve("docs/reference/performance").resolve(benchmark + ".json");
        if (!Files.exists(file)) return "No run of `bench/" + benchmark + "` is recorded.\n";
        return text.apply(new JsonMapper().readTree(file));
    }

    private String comparison() {
        return """
                | | Grapevine | JGroups | Hazelcast | memberlist | Consul |
                |---|---|---|---|---|---|
                | what it is | Java library, agent | Java library | Java data grid | Go library | servers and agents |
                | who decides membership | gossip | a coordinator | the oldest member | gossip | gossip; Raft for the catalog |
                | **choose it for** | CRDTs without servers, simulation tests, evidence for failures \
                | agreed views, total order, IP multicast \
                | data larger than one heap, SQL, clients in other languages \
                | membership alone, without a JVM \
                | locks, check-and-set, ACLs, a service mesh, several datacenters |
                | years in production | none | **many** | **many** | **many** | **many** |
                """
                + membershipRow("a killed member is seen by all, s", "killed member seen by all, s")
                + membershipRow("idle traffic per member, B/s", "idle, bytes per second and member")
                + membershipRow("memory per member, KiB", "resident memory, growth, KiB per member")
                + row(
                        "pub/sub, 1 KiB messages/s",
                        Best.HIGHEST,
                        median(topics, "grapevine", 1024, 0, "messages_per_second"),
                        median(topics, "jgroups", 1024, 0, "messages_per_second"),
                        NOT_MEASURED,
                        NOT_MEASURED)
                + row(
                        "pub/sub, p99 latency, µs",
                        Best.LOWEST,
                        median(topics, "grapevine", 128, 1000, "p99_latency_micros"),
                        median(topics, "jgroups", 128, 1000, "p99_latency_micros"),
                        NOT_MEASURED,
                        NOT_MEASURED)
                + row(
                        "replicated map, writes/s",
                        Best.HIGHEST,
                        median(state, "grapevine", 32, 0, "writes_per_second"),
                        NOT_MEASURED,
                        median(state, "hazelcast", 32, 0, "writes_per_second"),
                        NOT_MEASURED)
                + "\nA dash means not measured. The first three figures are from one run with %d members, the others are medians with %d.\n"
                        .formatted(membership.required("members").asInt(), FLOW_MEMBERS);
    }

    private enum Best {
        LOWEST,
        HIGHEST
    }

    private String membershipRow(String label, String figure) {
        JsonNode libraries = membership.required("libraries");
        return row(
                label,
                Best.LOWEST,
                libraries.required("Grapevine").required(figure).asDouble(),
                libraries.required("JGroups-UDP").required(figure).asDouble(),
                NOT_MEASURED,
                libraries.required("memberlist").required(figure).asDouble());
    }

    /** No benchmark measures Consul, so its cell is always a dash. */
    private static String row(
            String label, Best best, double grapevine, double jgroups, double hazelcast, double memberlist) {
        double[] values = {grapevine, jgroups, hazelcast, memberlist, NOT_MEASURED};
        double[] sorted =
                Arrays.stream(values).filter(Double::isFinite).sorted().toArray();
        double winner = sorted[best == Best.LOWEST ? 0 : sorted.length - 1];
        List<String> cells = new ArrayList<>(List.of(label));
        for (double value : values) cells.add(value == winner ? "**" + format(value) + "**" : format(value));
        return line(cells);
    }

    /** Returns the median over the runs of {@code bench/flow}; a rate of 0 means as fast as possible. */
    private static double median(JsonNode results, String library, int sizeBytes, int perSecond, String figure) {
        List<Double> values = new ArrayList<>();
        for (JsonNode run : results.required("runs")) {
            if (!run.required("library").asString().equals(library)) continue;
            for (JsonNode measurement : run.required("measurements")) {
                JsonNode scenario = measurement.required("scenario");
                if (scenario.required("members").asInt() == FLOW_MEMBERS
                        && scenario.required("sizeBytes").asInt() == sizeBytes
                        && scenario.required("perSecond").asInt() == perSecond)
                    values.add(measurement.required("figures").required(figure).asDouble());
            }
        }
        if (values.isEmpty()) throw new IllegalStateException("no run of " + library + " has " + figure);
        values.sort(null);
        return (values.get((values.size() - 1) / 2) + values.get(values.size() / 2)) / 2;
    }

    private String membership() {
        JsonNode libraries = membership.required("libraries");
        List<String> header =
                new ArrayList<>(List.of(membership.required("members").asInt() + " members"));
        header.addAll(libraries.propertyNames());
        StringBuilder text = new StringBuilder(line(header) + "|---|" + "---:|".repeat(libraries.size()) + "\n");
        Set<String> figures = new LinkedHashSet<>();
        for (JsonNode library : libraries) figures.addAll(library.propertyNames());
        for (String figure : figures) {
            List<String> cells = new ArrayList<>(List.of(figure));
            for (JsonNode library : libraries)
                cells.add(format(library.path(figure).asDouble(NOT_MEASURED)));
            text.append(line(cells));
        }
        text.append("\n`%s`: one run on %s"
                .formatted(
                        membership.required("command").asString(),
                        membership.required("date").asString()));
        for (var version : membership.required("versions").properties())
            text.append("; ")
                    .append(version.getKey())
                    .append(' ')
                    .append(version.getValue().asString());
        return text.append(".\n").toString();
    }

    static String line(List<String> cells) {
        return "| " + String.join(" | ", cells) + " |\n";
    }

    /** Returns at most three significant digits. */
    static String format(double value) {
        if (Double.isNaN(value)) return "–";
        BigDecimal rounded = BigDecimal.valueOf(value).round(new MathContext(3));
        return String.format(Locale.ROOT, value < 10 ? "%.2f" : "%,.0f", rounded);
    }
}
