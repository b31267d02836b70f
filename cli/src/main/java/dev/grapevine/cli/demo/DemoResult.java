package dev.grapevine.cli.demo;

import dev.grapevine.cli.output.Numbers;
import dev.grapevine.cli.output.Output;
import dev.grapevine.cli.output.Page;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of the demonstration. The components are the keys of the document that {@code --json} prints, in that
 * order.
 *
 * @param informed living nodes that have the rumor
 * @param killed nodes that were killed
 * @param detected killed nodes that every living node reported as failed
 * @param joinMillis from the start of the first node until every node knew all others
 * @param spreadMillis from the rumor's start until the last living node had it; null if some never had
 * @param periods the same, in periods
 * @param expectedPeriods the periods in theory; null if theory has no figure
 * @param datagrams sent by all nodes while the rumor spread
 * @param bytes sent by all nodes in that time: payloads of datagrams and streams
 * @param payloadsPerDelivery payloads that arrived, for each delivery; null without deliveries
 */
record DemoResult(
        int nodes,
        int informed,
        String exchange,
        int fanout,
        double intervalMillis,
        double loss,
        int killed,
        int detected,
        double joinMillis,
        @Nullable Double spreadMillis,
        @Nullable Double periods,
        @Nullable Double expectedPeriods,
        long datagrams,
        long bytes,
        @Nullable Double payloadsPerDelivery,
        List<Delivery> deliveries,
        List<Failure> failures) {
    /**
     * @param detectedMillis from the kill until the first living node reported the failure; null if none did
     * @param evidence the reasons of that node; null if none reported it
     */
    record Failure(
            int node,
            @Nullable Double detectedMillis,
            @Nullable String evidence) {}

    boolean good() {
        return informed == nodes - killed && detected == killed;
    }

    Page page(long seed) {
        Page page = new Page("\nA rumor among " + nodes + " nodes, seed " + seed);
        page.figures(this, "exchange", "fanout", "killed", "detected");
        page.text("Periods of " + Numbers.millis(intervalMillis) + "; theory expects " + Numbers.text(expectedPeriods)
                + " of them: " + exchange + ", fan-out " + fanout + ", periodic ticks at random phases.");
        page.records("Detected crashes", failures);
        page.plain(Output.strong("Who told whom"));
        page.paths(
                deliveries.stream()
                        .map(each -> new Page.Step(
                                "node " + each.node(),
                                each.from() == null ? null : "node " + each.from(),
                                each.hop(),
                                Numbers.millis(each.millis())))
                        .toList(),
                Integer.MAX_VALUE);
        Delivery.draw(page, "How the rumor spread from node 0.", nodes, deliveries);
        int living = nodes - killed;
        if (informed < living)
            page.verdict(false, living - informed + " of " + living + " living nodes did not receive the rumor");
        if (detected < killed)
            page.verdict(false, killed - detected + " of " + killed + " crashes were not detected by all living nodes");
        return page;
    }
}
