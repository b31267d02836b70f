package dev.grapevine.sim.epidemic;

import java.util.Arrays;

/**
 * Synchronous rounds for large clusters. Each node takes two bits: informed at the start of the round, and informed at
 * its end. Workers process blocks of 2^{@value #BLOCK_BITS} nodes.
 *
 * <p>Pulls are sampled per caller: each uninformed node picks its peers and reads their bits. Pushes are sampled per
 * target: the number that reach uninformed nodes is binomial, its split across blocks is multinomial, and within a
 * block each push picks an uninformed node uniformly. A worker therefore writes only to its own block, which fits in
 * the L1 cache. While fewer than an eighth of the nodes are informed, the number of successful pulls is also sampled
 * from a binomial.
 *
 * <p>This is the exact stochastic process, not a mean-field approximation, with one exception: the peers of one pusher
 * are treated as independent and may coincide. That affects a fraction {@code fanout / nodes} of the pushes, which
 * {@link #supports} keeps below {@code 1 / 16384} for a whole tick.
 */
final class BlockRounds {
    static final int BLOCK_BITS = 18;
    private static final int BLOCK = 1 << BLOCK_BITS;
    private static final int MIN_NODES = 1 << 19;
    private static final long TOTALS = 1;
    private static final long WITHIN = 2;

    private final Epidemic epidemic;
    private final long seed;
    private final int run;
    private final WorkerPool workers;
    private final int blocks;
    private final int[] uninformed; // live uninformed nodes of each block at the start of the round
    private final int[] uninformedAfter;
    private final long[] arrivals; // pushes that reach such nodes
    private final long[] responses; // pulls by such nodes that a peer answered
    private final long[] digestPulls; // of these nodes, those that no push had reached
    private final int[][] uninformedScratch; // per-worker scratch space
    private final long[][] pulled; // per-worker scratch space
    private final PeerSampler[] peers;
    private final double sparseBelow;
    private final long request;
    private final long reply;
    private final boolean lossy;
    private long[] known;
    private long[] next;

    private BlockRounds(Epidemic epidemic, long seed, int run, WorkerPool workers, double sparseBelow) {
        this.epidemic = epidemic;
        this.seed = seed;
        this.run = run;
        this.workers = workers;
        this.sparseBelow = sparseBelow;
        this.blocks = (int) ((epidemic.nodes() + (long) BLOCK - 1) >>> BLOCK_BITS);
        this.uninformed = new int[blocks];
        this.uninformedAfter = new int[blocks];
        this.arrivals = new long[blocks];
        this.responses = new long[blocks];
        this.digestPulls = new long[blocks];
        this.pulled = new long[workers.threads()][BLOCK >>> 6];
        this.uninformedScratch = new int[workers.threads()][BLOCK >>> 4];
        this.peers = new PeerSampler[workers.threads()];
        for (int i = 0; i < peers.length; i++) peers[i] = new PeerSampler(epidemic.nodes(), epidemic.fanout());
        this.request = RandomStream.threshold(epidemic.link().request());
        this.reply = RandomStream.threshold(epidemic.link().reply());
        this.lossy = !epidemic.link().equals(LinkReliability.PERFECT);
        this.known = new long[(epidemic.nodes() + 63) >>> 6];
        this.next = new long[known.length];
    }

    static boolean supports(Epidemic epidemic) {
        return epidemic.nodes() >= MIN_NODES && (long) epidemic.fanout() * epidemic.fanout() <= epidemic.nodes() >>> 14;
    }

    static RunResult run(Epidemic epidemic, long seed, int run, WorkerPool workers, Experiment.Progress progress) {
        return run(epidemic, seed, run, workers, 1.0 / 8, progress);
    }

    /**
     * Runs one epidemic. Below the informed fraction {@code sparseBelow}, successful pulls are sampled in bulk; 0
     * disables this.
     */
    static RunResult run(
            Epidemic epidemic,
            long seed,
            int run,
            WorkerPool workers,
            double sparseBelow,
            Experiment.Progress progress) {
        return new BlockRounds(epidemic, seed, run, workers, sparseBelow).run(progress);
    }

    private RunResult run(Experiment.Progress progress) {
        long live = epidemic.live();
        for (int b = 0; b < blocks; b++)
            uninformed[b] = (int) Math.max(0, Math.min(BLOCK, live - ((long) b << BLOCK_BITS)));
        int source = RandomStream.of(seed, run, 0, 0, TOTALS).nextInt(epidemic.live());
        known[source >>> 6] |= 1L << source;
        uninformed[source >>> BLOCK_BITS]--;
        long informed = 1;
        long payloads = 0;
        long checked = 0;
        long contacts = 0;
        long fanout = epidemic.fanout();
        double others = epidemic.nodes() - 1.0;
        InformedCounts tally = new InformedCounts(informed);
        while (informed < live) {
            int round = tally.rounds() + 1;
            RandomStream totals = RandomStream.of(seed, run, round, 0, TOTALS);
            long pending = live - informed;
            long calls = informed * fanout; // by informed nodes
            long landed = totals.binomial(calls, pending / others);
            long arrived = epidemic.exchange().pushes()
                    ? totals.binomial(landed, epidemic.link().push())
                    : 0;
            splitPushes(totals, arrived, pending);
            boolean sparse = informed * fanout < sparseBelow * others;
            double[] hits = sparse ? hitProbabilities(informed) : new double[0];
            workers.runAll(blocks, (worker, block) -> runBlock(worker, block, round, hits));
            contacts += epidemic.exchange().pulls() ? live * fanout : calls;
            if (epidemic.exchange().pushes()) {
                payloads += calls;
                checked += landed;
            }
            if (epidemic.exchange().pulls()) {
                long known = totals.binomial(calls - landed, (informed - 1) / (others - pending));
                payloads += totals.binomial(known, epidemic.link().request());
                for (int b = 0; b < blocks; b++) {
                    payloads += responses[b];
                    checked += digestPulls[b];
                }
            }
            long left = 0;
            for (int b = 0; b < blocks; b++) left += uninformed[b] = uninformedAfter[b];
            long[] swap = known;
            known = next;
            next = swap;
            informed = live - left;
            tally.add(informed);
            progress.update(run, round, informed);
        }
        return tally.toResult(tally.rounds(), payloads, checked, contacts, live);
    }

    /** Splits the pushes across the blocks: multinomial, weighted by the number of uninformed nodes. */
    private void splitPushes(RandomStream totals, long arrived, long pending) {
        for (int b = 0; b < blocks; b++) {
            long inBlock =
                    uninformed[b] == pending ? arrived : totals.binomial(arrived, (double) uninformed[b] / pending);
            arrivals[b] = inBlock;
            arrived -= inBlock;
            pending -= uninformed[b];
        }
    }

    /**
     * Returns the probabilities that exactly 0, 1, … fanout of a node's distinct peers are informed (hypergeometric).
     */
    private double[] hitProbabilities(long informed) {
        int fanout = epidemic.fanout();
        double others = epidemic.nodes() - 1.0;
        double[] probabilities = new double[fanout + 1];
        for (int k = 0; k <= fanout; k++) {
            double probability = 1;
            for (int i = 0; i < k; i++) probability *= (informed - i) / (others - i) * (fanout - i) / (i + 1.0);
            for (int i = 0; i < fanout - k; i++) probability *= (others - informed - i) / (others - k - i);
            probabilities[k] = Math.max(0, probability);
        }
        return probabilities;
    }

    private void runBlock(int worker, int block, int round, double[] hits) {
        int from = block << (BLOCK_BITS - 6);
        int to = Math.min(known.length, from + (BLOCK >>> 6));
        System.arraycopy(known, from, next, from, to - from);
        responses[block] = 0;
        digestPulls[block] = 0;
        uninformedAfter[block] = 0;
        if (uninformed[block] == 0) return;
        int size = Math.min(BLOCK, epidemic.live() - (block << BLOCK_BITS));
        RandomStream random = RandomStream.of(seed, run, round, block, WITHIN);
        if (arrivals[block] > 0) pushes(random, worker, block, from, to, size);
        if (epidemic.exchange().pulls()) {
            if (hits.length > 0) {
                responses[block] = pullsInBulk(random, hits, pulled[worker], block, from, size);
            } else if (epidemic.fanout() == 1 && !lossy && epidemic.live() == epidemic.nodes()) {
                responses[block] = pullsWithFanoutOne(random, block, from, to);
            } else {
                responses[block] = pulls(random, peers[worker], block, from, to);
            }
        }
        int informed = 0;
        for (int w = from; w < to; w++) informed += Long.bitCount(next[w]);
        uninformedAfter[block] = size - informed;
    }

    /** Returns the mask of the live nodes in a bitset word. */
    private long liveMask(int word) {
        long left = epidemic.live() - ((long) word << 6);
        return left >= 64 ? -1L : left <= 0 ? 0 : (1L << left) - 1;
    }

    private long pullsWithFanoutOne(RandomStream random, int block, int from, int to) {
        int nodes = epidemic.nodes();
        long[] known = this.known;
        long[] next = this.next;
        long answered = 0;
        long wanted = 0;
        for (int w = from; w < to; w++) {
            long arrived = 0;
            for (long pending = ~known[w] & liveMask(w); pending != 0; pending &= pending - 1) {
                int bit = Long.numberOfTrailingZeros(pending);
                int peer = random.peerOf((w << 6) + bit, nodes);
                arrived |= (known[peer >>> 6] >>> peer & 1)
                        << bit; // branch-free: a branch would be mispredicted half of the time
            }
            wanted += Long.bitCount(arrived & ~next[w]);
            next[w] |= arrived;
            answered += Long.bitCount(arrived);
        }
        this.digestPulls[block] = wanted;
        return answered;
    }

    private long pulls(RandomStream random, PeerSampler peers, int block, int from, int to) {
        long answered = 0;
        for (int w = from; w < to; w++) {
            for (long pending = ~known[w] & liveMask(w); pending != 0; pending &= pending - 1) {
                int bit = Long.numberOfTrailingZeros(pending);
                long arrived = 0;
                long answers = 0;
                for (int peer : peers.pick((w << 6) + bit, random)) {
                    long answer = known[peer >>> 6] >>> peer & 1;
                    if (lossy) answer &= random.bernoulli(request);
                    answered += answer;
                    answers |= answer;
                    arrived |= lossy ? answer & random.bernoulli(reply) : answer;
                }
                digestPulls[block] += answers & ~(next[w] >>> bit);
                next[w] |= arrived << bit;
            }
        }
        return answered;
    }

    /**
     * Samples successful pulls when they are rare: first how many callers succeed k times, then which callers, without
     * replacement.
     */
    private long pullsInBulk(RandomStream random, double[] hits, long[] pulled, int block, int from, int size) {
        Arrays.fill(pulled, 0);
        long answered = 0;
        double rest = 1 - hits[0];
        long callers = random.binomial(uninformed[block], rest);
        for (int k = 1; k < hits.length && callers > 0; k++) {
            long withKHits = k == hits.length - 1 ? callers : random.binomial(callers, Math.min(1, hits[k] / rest));
            callers -= withKHits;
            rest -= hits[k];
            for (long i = 0; i < withKHits; i++) {
                int node = pickCaller(random, pulled, from, size);
                long arrived = lossy ? 0 : 1;
                long answers = arrived;
                for (int call = 0; lossy && call < k; call++) {
                    long answer = random.bernoulli(request);
                    answered += answer;
                    answers |= answer;
                    arrived |= answer & random.bernoulli(reply);
                }
                if (!lossy) answered += k;
                digestPulls[block] += answers & ~(next[from + (node >>> 6)] >>> node);
                next[from + (node >>> 6)] |= arrived << node;
            }
        }
        return answered;
    }

    /** Picks an uninformed node that has not been picked in this round. */
    private int pickCaller(RandomStream random, long[] pulled, int from, int size) {
        while (true) {
            int node = random.nextInt(size);
            int w = node >>> 6;
            if (((known[from + w] | pulled[w]) >>> node & 1) != 0) continue;
            pulled[w] |= 1L << node;
            return node;
        }
    }

    private void pushes(RandomStream random, int worker, int block, int from, int to, int size) {
        long left = arrivals[block];
        if (uninformed[block] <= uninformedScratch[worker].length) {
            int[] list = uninformedScratch[worker];
            int count = 0;
            for (int w = from; w < to; w++) {
                for (long pending = ~known[w] & liveMask(w); pending != 0; pending &= pending - 1) {
                    list[count++] = (w - from << 6) + Long.numberOfTrailingZeros(pending);
                }
            }
            for (; left > 0; left--) {
                int node = list[random.nextInt(count)];
                next[from + (node >>> 6)] |= 1L << node;
            }
            return;
        }
        while (left > 0) { // rejection sampling: an informed node does not count
            int node = random.nextInt(size);
            long wasUninformed = ~(known[from + (node >>> 6)] >>> node) & 1;
            next[from + (node >>> 6)] |= wasUninformed << node;
            left -= wasUninformed;
        }
    }
}
