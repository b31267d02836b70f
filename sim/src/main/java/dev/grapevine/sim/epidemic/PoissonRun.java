package dev.grapevine.sim.epidemic;

import org.jspecify.annotations.Nullable;

/**
 * Nodes that tick at the points of Poisson processes of rate one. Together they are one process of rate {@code live},
 * and each of its ticks belongs to a uniformly drawn node. A unit of time holds a Poisson number of ticks at uniform
 * times, so the time of the last delivery is an order statistic of the ticks of its unit. With a fanout of one, while
 * less than 1/64 know or less than 1/64 do not, the useless ticks are skipped: their number is geometric.
 */
final class PoissonRun {
    private final Epidemic epidemic;
    private final Calls calls;
    private final int live;
    private int[] lacking = new int[0]; // filled once few nodes are uninformed

    private PoissonRun(Epidemic epidemic, Calls calls) {
        this.epidemic = epidemic;
        this.calls = calls;
        live = calls.live;
    }

    static RunResult run(Epidemic epidemic, long seed, long run, @Nullable PropagationTree tree) {
        return new PoissonRun(epidemic, new Calls(epidemic, RandomStream.of(seed, run, 0, 0, 0), tree)).run();
    }

    private RunResult run() {
        Tally tally = new Tally(1);
        double rounds = 0;
        for (int period = 0; calls.informed < live; period++) {
            long ticks = calls.draws.poisson(live);
            for (long tick = 1; tick <= ticks; tick++) {
                calls.now = period + (double) tick / ticks;
                if (epidemic.fanout() == 1 && !calls.isDrawn() && isNearAnEnd()) {
                    long skipped = skip(ticks - tick);
                    tick += skipped;
                    if (tick > ticks) break;
                    informOne();
                } else {
                    int node = calls.draws.below(live);
                    if (calls.pulls || calls.knew(node)) calls.call(node, false);
                }
                if (calls.informed == live) {
                    rounds = period + calls.draws.orderStatistic(tick, ticks);
                    break;
                }
            }
            tally.add(calls.informed);
        }
        return calls.outcome(tally, rounds);
    }

    private boolean isNearAnEnd() {
        return calls.informed < live >>> 6 || live - calls.informed < live >>> 6;
    }

    /** Skips the ticks that inform no node, at most {@code left + 1} of them. Returns how many. */
    private long skip(long left) {
        double others = epidemic.nodes() - 1.0;
        double meeting = (double) calls.informed * (live - calls.informed) / live / others;
        double useful = (calls.pushes ? meeting * epidemic.link().push() : 0)
                + (calls.pulls ? meeting * epidemic.link().pull() : 0);
        double gap = StrictMath.floor(StrictMath.log(calls.draws.unit()) / StrictMath.log1p(-useful));
        long skipped = gap > left ? left + 1 : (long) gap;
        double knows = (double) calls.informed / live;
        double passed = skipped + 1.0;
        calls.contacts += calls.pulls ? passed : passed * knows;
        calls.payloads += (calls.pushes ? passed * knows : 0)
                + (calls.pulls
                        ? passed * (calls.informed / others) * epidemic.link().request()
                        : 0);
        return skipped;
    }

    private void informOne() {
        calls.checked++;
        if (calls.informed < live >>> 6) {
            int node = calls.draws.below(live);
            while (calls.knew(node)) node = calls.draws.below(live);
            calls.inform(node, -1, 1);
            return;
        }
        if (lacking.length == 0) listLacking();
        int left = (int) (live - calls.informed);
        int at = calls.draws.below(left);
        int node = lacking[at];
        lacking[at] = lacking[left - 1];
        calls.inform(node, -1, 1);
    }

    private void listLacking() {
        lacking = new int[(int) (live - calls.informed)];
        int count = 0;
        for (int node = 0; node < live; node++) if (!calls.knew(node)) lacking[count++] = node;
    }
}
