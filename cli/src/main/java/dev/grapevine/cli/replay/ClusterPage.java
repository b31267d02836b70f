package dev.grapevine.cli.replay;

import dev.grapevine.cli.output.Numbers;
import dev.grapevine.cli.output.Output;
import dev.grapevine.cli.output.Page;
import dev.grapevine.membership.Status;
import dev.grapevine.sim.replay.ClusterReplay;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Renders a cluster replay: each node's membership view, and the propagation of each rumor. */
final class ClusterPage {
    private static final int MAX_COLUMNS = 60;
    private static final int MAX_RUMORS = 10;
    private static final int MAX_DELIVERIES = 60;

    /** A delivery for {@code cluster.js}: the node, from whom, the time and the hops. */
    private record Arrival(int n, @Nullable Integer f, double t, int h) {}

    private ClusterPage() {}

    static Page of(ClusterReplay replay, ClusterResult result) {
        Page page = new Page("Cluster " + result.cluster() + " at " + Numbers.format(result.seconds()) + " s of "
                + Numbers.format(result.endSeconds()) + " s, from "
                + result.nodes().size() + " recordings");
        Double uncertainty = result.uncertaintyMillis();
        page.text(result.matched() + " of " + result.datagrams() + " UDP packets were matched at both ends; "
                + (uncertainty == null
                        ? "nodes without a match are aligned by their wall clock."
                        : "clocks are aligned to within " + Numbers.format(uncertainty) + " ms."));
        for (ClusterResult.NodeRow node : result.nodes())
            if (!node.problem().isEmpty()) page.text(node.name() + " " + node.problem());
        addMatrix(page, result);
        result.rumors().stream().limit(MAX_RUMORS).forEach(rumor -> addRumor(page, rumor, result.nodes()));
        if (result.rumors().size() > MAX_RUMORS)
            page.plain("... and " + (result.rumors().size() - MAX_RUMORS) + " more rumors; use --json to see all");
        page.script("cluster", "The cluster over time", data(replay, result));
        return page.outcome(
                result.outcome().equals("same"),
                switch (result.outcome()) {
                    case "same" -> "Every node's replay matches its recording byte for byte.";
                    case "different" -> "DIVERGED: a bug, or the recording was made by a different version.";
                    default -> "Incomplete: not every node could be replayed to its end.";
                });
    }

    private static void addMatrix(Page page, ClusterResult result) {
        int columnCount = Math.min(MAX_COLUMNS, result.members().size());
        int width = result.nodes().stream()
                .mapToInt(node -> node.name().length())
                .max()
                .orElse(0);
        page.plain("\n" + Output.bold("Membership views") + ": A alive, s suspect, F failed, L left, . unknown");
        for (ClusterResult.NodeRow node : result.nodes()) {
            StringBuilder line = new StringBuilder(
                    "  " + node.name() + " ".repeat(width - node.name().length()));
            List<String> view = node.view();
            if (view != null)
                for (String status : view.subList(0, columnCount))
                    line.append(' ').append(letter(status));
            else if (node.state().equals("stopped"))
                line.append(" stopped at ")
                        .append(Numbers.format(node.endSeconds()))
                        .append(" s");
            else
                line.append(" starts at ")
                        .append(Numbers.format(node.startSeconds()))
                        .append(" s");
            page.plain(line.toString());
        }
        page.plain("  Columns: " + String.join(", ", result.members().subList(0, columnCount))
                + (columnCount < result.members().size() ? " and more; use --json to see all" : ""));
    }

    private static String letter(String status) {
        return switch (status) {
            case "alive" -> "A";
            case "suspect" -> "s";
            case "failed" -> Output.red("F");
            case "left" -> "L";
            default -> ".";
        };
    }

    private static void addRumor(Page page, ClusterResult.RumorRow rumor, List<ClusterResult.NodeRow> recordings) {
        List<ClusterResult.DeliveryRow> deliveries = rumor.deliveries();
        double startSeconds = deliveries.getFirst().seconds();
        // A node has a recording for each of its starts, and may receive the rumor in several of them.
        Set<String> nodes = new HashSet<>();
        double lastSeconds = startSeconds;
        for (ClusterResult.DeliveryRow delivery : deliveries)
            if (nodes.add(delivery.node())) lastSeconds = delivery.seconds();
        int reached = nodes.size();
        for (ClusterResult.NodeRow recording : recordings)
            if (recording.startSeconds() <= lastSeconds && recording.endSeconds() >= startSeconds)
                nodes.add(recording.name());
        page.plain("\n" + Output.bold("Rumor " + rumor.key() + " of " + rumor.origin()) + ", " + rumor.payloadBytes()
                + " bytes: reached "
                + reached + " of " + nodes.size() + " nodes within "
                + Numbers.millis(1e3 * (lastSeconds - startSeconds)));
        page.propagationTree(
                deliveries.stream()
                        .map(delivery -> new Page.Step(
                                delivery.node(),
                                delivery.from(),
                                delivery.hops(),
                                delivery.from() == null
                                        ? "at " + Numbers.format(delivery.seconds()) + " s"
                                        : "+" + Numbers.millis(1e3 * (delivery.seconds() - startSeconds))))
                        .toList(),
                MAX_DELIVERIES);
    }

    /** Returns the data for {@code cluster.js}. Keys are short because a page can hold many entries. */
    private static Map<String, Object> data(ClusterReplay replay, ClusterResult result) {
        Map<String, Integer> columns = new LinkedHashMap<>();
        for (ClusterReplay.Node node : replay.nodes()) columnIndex(node.name(), columns);
        List<List<Object>> changes = new ArrayList<>();
        for (ClusterReplay.Change change : replay.changes())
            changes.add(List.of(
                    change.observer(),
                    columnIndex(change.member(), columns),
                    statusCode(change.status()),
                    NodeReplayer.seconds(change.atNanos()),
                    change.reason()));
        return Map.of(
                "at", result.seconds(),
                "end", NodeReplayer.seconds(replay.endNanos()),
                "nodes", result.nodes(),
                "members", columns.keySet(),
                "changes", changes,
                "rumors", rumors(replay));
    }

    private static List<Map<String, Object>> rumors(ClusterReplay replay) {
        List<Map<String, Object>> rumors = new ArrayList<>();
        for (ClusterReplay.RumorTrace trace : replay.rumorTraces()) {
            List<Arrival> deliveries = trace.deliveries().stream()
                    .map(delivery -> new Arrival(
                            delivery.node(),
                            delivery.from(),
                            NodeReplayer.seconds(delivery.atNanos()),
                            delivery.hops()))
                    .toList();
            rumors.add(Map.of("key", trace.key(), "origin", trace.origin(), "deliveries", deliveries));
        }
        return rumors;
    }

    private static int columnIndex(String member, Map<String, Integer> columns) {
        return columns.computeIfAbsent(member, name -> columns.size());
    }

    private static int statusCode(@Nullable Status status) {
        return status == null
                ? 0
                : switch (status) {
                    case ALIVE -> 1;
                    case SUSPECT -> 2;
                    case FAILED -> 3;
                    case LEFT -> 4;
                };
    }
}
