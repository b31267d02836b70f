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
        Calls calls = new Calls(epidemic, RandomStream.of(seed, run, 0, 0, 0), tree);
        Tally tally = new Tally(1);
        double rounds = 0;
        for (int period = 0; calls.informed < calls.live; period++) {
            for (int node = 0; node < calls.live; node++) {
                if (!calls.pulls && !calls.knew(node)) continue; // has nothing to push
                calls.now = period + (node + 0.5) / calls.live;
                calls.call(node, order == ContactOrder.CONCURRENT);
                if (calls.informed < calls.live) continue;
                rounds = period + calls.draws.orderStatistic(node + 1L, calls.live);
                break;
            }
            tally.add(calls.informed);
        }
        return calls.outcome(tally, rounds);
    }
}
