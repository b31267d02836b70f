package dev.grapevine.cli.replay;

import dev.grapevine.cli.output.Numbers;
import dev.grapevine.cli.output.Output;
import dev.grapevine.cli.output.Page;
import dev.grapevine.membership.Status;
import dev.grapevine.sim.replay.ClusterReplay;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Prints the replay of a cluster for people: the members as each node saw them, and the paths of rumors. */
final class ClusterPage {
    private static final int MOST_COLUMNS = 60;
    private static final int MOST_RUMORS = 10;
    private static final int MOST_HEARD = 60;

    private final Page page;

    private ClusterPage(Page page) {
        this.page = page;
    }

    static Page of(ClusterReplay replay, ClusterResult result) {
        Page page = new Page("Cluster " + result.cluster() + " at " + Numbers.format(result.seconds()) + " s of "
                + Numbers.format(result.endSeconds()) + " s, from "
                + result.nodes().size() + " recordings");
        Double uncertainty = result.uncertaintyMillis();
        page.text(result.matched() + " of " + result.datagrams() + " datagrams were found at both ends; "
                + (uncertainty == null
                        ? "a node that exchanged none goes by its wall clock."
                        : "times of different nodes are off by at most " + Numbers.format(uncertainty) + " ms."));
        for (ClusterResult.NodeLine node : result.nodes())
            if (!node.problem().isEmpty()) page.text(node.name() + " " + node.problem());
        ClusterPage text = new ClusterPage(page);
        text.matrix(result);
        result.rumors().stream()
                .limit(MOST_RUMORS)
                .forEach(rumor -> text.rumor(rumor, result.nodes().size()));
        if (result.rumors().size() > MOST_RUMORS)
            page.plain("... and " + (result.rumors().size() - MOST_RUMORS) + " more rumors: --json has all");
        page.script("cluster", "The cluster over time", data(replay, result));
        return page.outcome(
                result.verdict().equals("same"),
                switch (result.verdict()) {
                    case "same" -> "Every node did the same again, byte for byte.";
                    case "different" -> "DIFFERENT: a defect, or other code than was recorded.";
                    default -> "Incomplete: not every node could be replayed to its end.";
                });
    }

    private void matrix(ClusterResult result) {
        int shown = Math.min(MOST_COLUMNS, result.members().size());
        int width = result.nodes().stream()
                .mapToInt(node -> node.name().length())
                .max()
                .orElse(0);
        page.plain(
                "\n" + Output.bold("Who believes what of whom") + ": A alive, s suspect, F failed, L left, . unknown");
        for (ClusterResult.NodeLine node : result.nodes()) {
            StringBuilder line = new StringBuilder(
                    "  " + node.name() + " ".repeat(width - node.name().length()));
            List<String> view = node.view();
            if (view != null)
                for (String status : view.subList(0, shown)) line.append(' ').append(letter(status));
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
        page.plain("  Columns: " + String.join(", ", result.members().subList(0, shown))
                + (shown < result.members().size() ? " and more: --json has all" : ""));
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

    private void rumor(ClusterResult.RumorLine rumor, int nodes) {
        List<ClusterResult.HeardLine> heard = rumor.heard();
        double began = heard.getFirst().seconds();
        page.plain("\n" + Output.bold("Rumor " + rumor.key() + " of " + rumor.origin()) + ", " + rumor.payloadBytes()
                + " bytes: at "
                + heard.size() + " of " + nodes + " nodes within "
                + Numbers.millis(1e3 * (heard.getLast().seconds() - began)));
        page.propagationTree(
                heard.stream()
                        .map(each -> new Page.Step(
                                each.node(),
                                each.from(),
                                each.hops(),
                                each.from() == null
                                        ? "at " + Numbers.format(each.seconds()) + " s"
                                        : "+" + Numbers.millis(1e3 * (each.seconds() - began))))
                        .toList(),
                MOST_HEARD);
    }

    /** The data that the page's script draws. The keys are short, since there may be many changes. */
    private static Map<String, Object> data(ClusterReplay replay, ClusterResult result) {
        List<String> members = new ArrayList<>();
        Map<String, Integer> columns = new LinkedHashMap<>();
        for (ClusterReplay.Node node : replay.nodes()) column(node.name(), columns, members);
        List<List<Object>> changes = new ArrayList<>();
        for (ClusterReplay.Change change : replay.changes())
            changes.add(List.of(
                    change.observer(),
                    column(change.member(), columns, members),
                    code(change.status()),
                    NodeRun.seconds(change.atNanos()),
                    change.reason()));
        return Map.of(
                "at", result.seconds(),
                "end", NodeRun.seconds(replay.endNanos()),
                "nodes", result.nodes(),
                "members", members,
                "changes", changes,
                "rumors", rumors(replay));
    }

    private static List<Map<String, Object>> rumors(ClusterReplay replay) {
        List<Map<String, Object>> rumors = new ArrayList<>();
        for (ClusterReplay.RumorTrace route : replay.rumorTraces()) {
            List<Map<String, Object>> heard = new ArrayList<>();
            for (ClusterReplay.Delivery each : route.deliveries()) {
                Map<String, Object> one = new LinkedHashMap<>();
                one.put("n", each.node());
                one.put("f", each.from());
                one.put("t", NodeRun.seconds(each.atNanos()));
                one.put("h", each.hops());
                heard.add(one);
            }
            rumors.add(Map.of("key", route.key(), "origin", route.origin(), "heard", heard));
        }
        return rumors;
    }

    private static int column(String member, Map<String, Integer> columns, List<String> members) {
        return columns.computeIfAbsent(member, unknown -> {
            members.add(member);
            return members.size() - 1;
        });
    }

    private static int code(@Nullable Status status) {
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
