package dev.grapevine.sim.epidemic;

import java.util.ArrayList;
import java.util.List;

/**
 * A Monte Carlo estimate of the gossip periods a cluster needs to converge, as a reference for measurements. It models
 * real timers: each node calls once per period at its own random phase, and contacts take no time. Takes about 0.1 s
 * for 100 nodes and 1000 runs.
 *
 * @param mean mean number of periods from one informed node to all
 * @param sd standard deviation of one run, in periods
 * @param runs the sample size
 */
public record ConvergenceEstimate(double mean, double sd, int runs) {
    /**
     * Runs the model.
     *
     * @param nodes       1 to 10⁹, in practice up to some thousands
     * @param exchange    the direction in which a contact carries the update
     * @param fanout      distinct peers called each period, 1 to {@code nodes - 1} (ignored for a single node)
     * @param contacts    whether an update from the first of these peers can reach the second within the same tick
     * @param pushSuccess probability that a push arrives, {@code (0, 1]}
     * @param pullSuccess probability that a request and its answer both arrive, {@code (0, 1]}
     * @param runs        at least 2
     * @param seed        determines the result
     * @throws IllegalArgumentException outside these ranges
     */
    public static ConvergenceEstimate estimate(
            int nodes,
            Exchange exchange,
            int fanout,
            ContactOrder contacts,
            double pushSuccess,
            double pullSuccess,
            int runs,
            long seed) {
        if (runs < 2) throw new IllegalArgumentException("runs must be at least 2: " + runs);
        LinkReliability link = new LinkReliability(pushSuccess, pullSuccess, 1);
        Epidemic epidemic = new Epidemic(nodes, nodes, exchange, fanout, Clock.PERIODIC, link);
        Summary.Statistic periods = summarize(epidemic, contacts, runs, seed).rounds();
        return new ConvergenceEstimate(periods.mean(), periods.sd(), runs);
    }

    /** Like {@link #estimate}, with all results, such as the informed nodes after each period. */
    public static Summary summarize(Epidemic epidemic, ContactOrder contacts, int runs, long seed) {
        List<RunResult> results = new ArrayList<>();
        for (int run = 0; run < runs; run++) results.add(PeriodicRun.run(epidemic, contacts, seed, run, null));
        return Summary.of(results, epidemic.live(), 0);
    }
}
