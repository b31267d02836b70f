package dev.grapevine.cli.demo;

import dev.grapevine.core.GossipMode;
import dev.grapevine.sim.epidemic.Clock;
import dev.grapevine.sim.epidemic.ContactOrder;
import dev.grapevine.sim.epidemic.ConvergenceEstimate;
import dev.grapevine.sim.epidemic.Epidemic;
import dev.grapevine.sim.epidemic.Exchange;
import dev.grapevine.sim.epidemic.LinkReliability;
import dev.grapevine.sim.epidemic.Summary;
import java.time.Duration;
import java.util.Locale;

/**
 * What all nodes of a demo are started with.
 *
 * @param interval the length of a round
 */
record GossipOptions(int nodes, int fanout, GossipMode exchange, Duration interval) {
    /** Returns {@code push}, {@code pull} or {@code push-pull}. */
    String exchangeName() {
        return exchange.name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /**
     * Returns what the epidemic model predicts.
     *
     * @param peers the nodes among which a node chooses whom to call, including itself
     * @param reachable those of them that can get the rumor
     */
    Summary theory(int peers, int reachable, LinkReliability link) {
        Epidemic epidemic = new Epidemic(
                peers, reachable, Exchange.of(exchangeName()), Math.clamp(peers - 1, 1, fanout), Clock.PERIODIC, link);
        // A fixed seed keeps the estimate reproducible.
        return ConvergenceEstimate.summarize(
                epidemic, ContactOrder.CONCURRENT, Math.clamp(200_000 / peers, 20, 1_000), 1);
    }
}
