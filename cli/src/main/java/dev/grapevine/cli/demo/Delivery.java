package dev.grapevine.cli.demo;

import dev.grapevine.cli.output.Page;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * How the rumor reached a node.
 *
 * @param from the sending node; null at the origin
 * @param millis since the rumor started
 * @param hop 0 at the origin
 */
record Delivery(int node, @Nullable Integer from, double millis, int hop) {
    static void draw(Page page, String note, int nodes, List<Delivery> tree) {
        page.propagationChart(
                "Propagation tree",
                note
                        + " Each ring is one hop further from the source; nodes reached at the selected time are"
                        + " orange.",
                "ms",
                nodes,
                tree.stream().mapToInt(Delivery::node).toArray(),
                tree.stream()
                        .mapToInt(delivery -> delivery.from() == null ? -1 : delivery.from())
                        .toArray(),
                tree.stream().mapToDouble(Delivery::millis).toArray());
    }
}
