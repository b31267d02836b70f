package dev.grapevine.cli.demo;

import dev.grapevine.cli.output.Page;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * How a message reached a node.
 *
 * @param from the node that sent it; null for the node where it began
 * @param millis after its start
 * @param hop 0 where it began
 */
record Delivery(int node, @Nullable Integer from, double millis, int hop) {
    static void draw(Page page, String note, int nodes, List<Delivery> tree) {
        page.spread(
                "The tree",
                note
                        + " Each ring is one hop further from the source; nodes that it reaches in this moment are"
                        + " orange.",
                "ms",
                nodes,
                tree.stream().mapToInt(Delivery::node).toArray(),
                tree.stream()
                        .mapToInt(each -> each.from() == null ? -1 : each.from())
                        .toArray(),
                tree.stream().mapToDouble(Delivery::millis).toArray());
    }
}
