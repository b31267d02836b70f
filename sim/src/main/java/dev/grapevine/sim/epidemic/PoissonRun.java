package dev.grapevine.sim.epidemic;

import org.jspecify.annotations.Nullable;

/**
 * Nodes that tick at the points of Poisson processes of rate one. Together they are one process of rate {@code live},
 * and each of its ticks belongs to a uniformly drawn node. A unit of time holds a Poisson number of ticks at uniform
 * times, so the time of the last delivery is an order statistic of the ticks of its unit. With a fanout of one, while
 * fewer than 1/64 of the nodes are informed or uninformed, the useless ticks are skipped: their number is geometric.
 */
final class PoissonRun {
    private final Epidemic epidemic;
    private final EpidemicState state;
    private final int live;
    private int[] uninformed = new int[0]; // filled once few nodes are uninformed

    private PoissonRun(Epidemic epidemic, EpidemicState state) {
        this.epidemic = epidemic;
        this.state = state;
        live = state.live;
    }

    static RunResult run(Epidemic epidemic, long seed, long run, @Nullable PropagationTree tree) {
        return new PoissonRun(epidemic, new EpidemicState(epidemic, RandomStream.of(seed, run, 0, 0, 0), tree)).run();
    }

    private RunResult run() {
        InformedCounts tally = new InformedCounts(1);
        double rounds = 0;
        for (int period = 0; state.informed < live; period++) {
            long ticks = state.random.poisson(live);
            for (long tick = 1; tick <= ticks; tick++) {
                state.now = period + tick / (ticks + 1.0); // the mean of that order statistic
                if (epidemic.fanout() == 1 && !state.isTraced() && isSparse()) {
                    long skipped = skip(ticks - tick);
                    tick += skipped;
                    if (tick > ticks) break;
                    state.now += skipped / (ticks + 1.0);
                    informOne();
                } else {
                    int node = state.random.nextInt(live);
                    if (state.pulls || state.isInformed(node)) state.call(node, false);
                }
                if (state.informed == live) {
                    rounds = period + state.random.orderStatistic(tick, ticks);
                    break;
                }
            }
            tally.add(state.informed);
        }
        return state.outcome(tally, rounds);
    }

    private boolean isSparse() {
        return state.informed < live >>> 6 || live - state.informed < live >>> 6;
    }

    /** Skips the ticks that inform no node, at most {@code left + 1} of them. Returns how many. */
    private long skip(long left) {
        double others = epidemic.nodes() - 1.0;
        double meeting = (double) state.informed * (live - state.informed) / live / others;
        double useful = (state.pushes ? meeting * epidemic.link().push() : 0)
                + (state.pulls ? meeting * epidemic.link().pull() : 0);
        double gap = StrictMath.floor(StrictMath.log(state.random.nextDouble()) / StrictMath.log1p(-useful));
        long skipped = gap > left ? left + 1 : (long) gap;
        double informedFraction = (double) state.informed / live;
        double passed = skipped + 1.0;
        state.contacts += state.pulls ? passed : passed * informedFraction;
        state.payloads += (state.pushes ? passed * informedFraction : 0)
                + (state.pulls
                        ? passed * (state.informed / others) * epidemic.link().request()
                        : 0);
        return skipped;
    }

    private void informOne() {
        state.checkedPayloads++;
        if (state.informed < live >>> 6) {
            int node = state.random.nextInt(live);
            while (state.isInformed(node)) node = state.random.nextInt(live);
            state.inform(node, -1, 1);
            return;
        }
        if (uninformed.length == 0) listUninformed();
        int left = (int) (live - state.informed);
        int index = state.random.nextInt(left);
        int node = uninformed[index];
        uninformed[index] = uninformed[left - 1];
        state.inform(node, -1, 1);
    }

    private void listUninformed() {
        uninformed = new int[(int) (live - state.informed)];
        int count = 0;
        for (int node = 0; node < live; node++) if (!state.isInformed(node)) uninformed[count++] = node;
    }
}
