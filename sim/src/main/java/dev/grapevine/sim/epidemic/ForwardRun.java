package dev.grapevine.sim.epidemic;

/**
 * Push with a bounded number of sends and no feedback, in synchronous rounds: infect-and-die, and memberlist's rule.
 */
final class ForwardRun {
    private ForwardRun() {}

    /**
     * Each informed node sends {@code sends} times, at most {@code fanout} times a round, to distinct peers within the
     * round.
     */
    static RunResult run(Epidemic epidemic, int sends, long seed, long run) {
        int live = epidemic.live();
        RandomStream draws = RandomStream.of(seed, run, 0, 0, 0);
        Peers peers = new Peers(epidemic.nodes(), epidemic.fanout());
        long push = RandomStream.threshold(epidemic.link().push());
        long[] known = new long[(epidemic.nodes() + 63) >>> 6];
        int[] reached = new int[live]; // in the order of delivery; those before `quiet` have used up their sends
        reached[0] = draws.below(live);
        known[reached[0] >>> 6] |= 1L << reached[0];
        int[] left = new int[live];
        left[0] = sends;
        int informed = 1;
        int quiet = 0;
        long sent = 0;
        long useful = 0;
        int last = 0;
        Tally tally = new Tally(1);
        while (quiet < informed && epidemic.nodes() > 1) {
            int talking = informed;
            for (int i = quiet; i < talking; i++) {
                int[] picked = peers.pick(reached[i], draws);
                for (int j = 0; j < picked.length && left[i] > 0; j++, left[i]--) {
                    int peer = picked[j];
                    sent++;
                    if (peer >= live || draws.coin(push) == 0 || (known[peer >>> 6] >>> peer & 1) != 0) continue;
                    known[peer >>> 6] |= 1L << peer;
                    useful++;
                    left[informed] = sends;
                    reached[informed++] = peer;
                }
            }
            while (quiet < informed && left[quiet] == 0) quiet++; // the oldest finish first
            tally.add(informed);
            if (informed > talking) last = tally.rounds();
        }
        return tally.outcome(last, sent, useful, sent, live);
    }
}
