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
        RandomStream random = RandomStream.of(seed, run, 0, 0, 0);
        PeerSampler peers = new PeerSampler(epidemic.nodes(), epidemic.fanout());
        long push = RandomStream.threshold(epidemic.link().push());
        long[] known = new long[(epidemic.nodes() + 63) >>> 6];
        int[] reached = new int[live]; // in delivery order; nodes before index exhausted have used up their sends
        reached[0] = random.nextInt(live);
        known[reached[0] >>> 6] |= 1L << reached[0];
        int[] sendsLeft = new int[live];
        sendsLeft[0] = sends;
        int informed = 1;
        int exhausted = 0;
        long sent = 0;
        long useful = 0;
        int lastRound = 0;
        InformedCounts tally = new InformedCounts(1);
        while (exhausted < informed && epidemic.nodes() > 1) {
            int informedBefore = informed;
            for (int i = exhausted; i < informedBefore; i++) {
                int[] picked = peers.pick(reached[i], random);
                for (int j = 0; j < picked.length && sendsLeft[i] > 0; j++, sendsLeft[i]--) {
                    int peer = picked[j];
                    sent++;
                    if (peer >= live || random.bernoulli(push) == 0 || (known[peer >>> 6] >>> peer & 1) != 0) continue;
                    known[peer >>> 6] |= 1L << peer;
                    useful++;
                    sendsLeft[informed] = sends;
                    reached[informed++] = peer;
                }
            }
            while (exhausted < informed && sendsLeft[exhausted] == 0) exhausted++; // the oldest finish first
            tally.add(informed);
            if (informed > informedBefore) lastRound = tally.rounds();
        }
        return tally.toResult(lastRound, sent, useful, sent, live);
    }
}
