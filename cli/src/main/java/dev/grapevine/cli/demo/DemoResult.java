package dev.grapevine.cli.demo;

import dev.grapevine.cli.output.Numbers;
import dev.grapevine.cli.output.Output;
import dev.grapevine.cli.output.Page;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of the demo. The components are the keys of the {@code --json} output, in order.
 *
 * @param informed live nodes that have the rumor
 * @param killed nodes that were killed
 * @param detected killed nodes that every live node declared failed
 * @param joinMillis from the start of the first node until membership converged
 * @param spreadMillis until the last live node had the rumor; null if one never received it
 * @param periods the same, in gossip intervals
 * @param expectedPeriods the model's prediction; null if it has none
 * @param udpPackets UDP packets sent by all nodes while the rumor spread
 * @param bytes UDP and TCP payload bytes sent by all nodes in that time
 * @param payloadsPerDelivery payloads received per delivery; null without deliveries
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
        long udpPackets,
        long bytes,
        @Nullable Double payloadsPerDelivery,
        List<Delivery> deliveries,
        List<Failure> failures) {
    /**
     * The detection of one crash.
     *
     * @param detectedMillis from the kill until the first failure declaration; null if there was none
     * @param evidence the evidence of that declaration; null if there was none
     */
    record Failure(
            int node,
            @Nullable Double detectedMillis,
            @Nullable String evidence) {}

    boolean succeeded() {
        return informed == nodes - killed && detected == killed;
    }

    Page page(long seed) {
        Page page = new Page("\nA rumor among " + nodes + " nodes, seed " + seed);
        page.summary(this, "exchange", "fanout", "killed", "detected");
        page.text("Periods of " + Numbers.millis(intervalMillis) + "; theory expects " + Numbers.format(expectedPeriods)
                + " of them: " + exchange + ", fan-out " + fanout + ", periodic ticks at random phases."
                + (loss == 0
                        ? ""
                        : " That is more than in 'sim epidemic', because a real push takes three packets, each of which can be lost."
                                + " Real nodes also wait to retry a request, and may fall back to TCP."));
        page.records("Detected crashes", failures);
        page.plain(Output.bold("Propagation tree"));
        page.propagationTree(
                deliveries.stream()
                        .map(delivery -> new Page.Step(
                                "node " + delivery.node(),
                                delivery.from() == null ? null : "node " + delivery.from(),
                                delivery.hop(),
                                Numbers.millis(delivery.millis())))
                        .toList(),
                Integer.MAX_VALUE);
        Delivery.draw(page, "How the rumor spread from node 0.", nodes, deliveries);
        int live = nodes - killed;
        if (informed < live)
            page.outcome(false, live - informed + " of " + live + " live nodes did not receive the rumor");
        if (detected < killed)
            page.outcome(false, killed - detected + " of " + killed + " crashes were not detected by all live nodes");
        return page;
    }
}
