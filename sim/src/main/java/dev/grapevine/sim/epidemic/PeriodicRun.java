package dev.grapevine.sim.epidemic;

import org.jspecify.annotations.Nullable;

/**
 * Nodes that tick once a period, each at its own random phase. Targets are uniform, so nodes may be numbered by their
 * phase. A period is then one sweep through a bitset. The phase itself is an order statistic, drawn only for the node
 * whose tick ended the run.
 */
final class PeriodicRun {
    private PeriodicRun() {}

    static RunResult run(Epidemic epidemic, ContactOrder order, long seed, long run, @Nullable PropagationTree tree) {
        EpidemicState state = new EpidemicState(epidemic, RandomStream.of(seed, run, 0, 0, 0), tree);
        InformedCounts tally = new InformedCounts(1);
        double rounds = 0;
        for (int period = 0; state.informed < state.live; period++) {
            for (int node = 0; node < state.live; node++) {
                if (!state.pulls && !state.isInformed(node)) continue; // has nothing to push
                state.now = period + (node + 1.0) / (state.live + 1); // the mean of its phase
                state.call(node, order == ContactOrder.CONCURRENT);
                if (state.informed < state.live) continue;
                rounds = period + state.random.orderStatistic(node + 1L, state.live);
                break;
            }
            tally.add(state.informed);
        }
        return state.outcome(tally, rounds);
    }
}
