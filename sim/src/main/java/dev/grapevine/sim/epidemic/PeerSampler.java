package dev.grapevine.sim.epidemic;

/** Samples {@code fanout} distinct peers, excluding the caller. Not thread-safe. */
final class PeerSampler {
    private final int nodes;
    private final int[] picked;
    private final long[] taken; // one bit per node; used only if scanning the earlier picks would be slower

    PeerSampler(int nodes, int fanout) {
        this.nodes = nodes;
        this.picked = new int[Math.min(fanout, nodes - 1)];
        this.taken = fanout > 16 && nodes <= 1 << 24 ? new long[(nodes + 63) >>> 6] : new long[0];
    }

    /** Returns the sampled peers. The array is reused by the next call. */
    int[] pick(int self, RandomStream random) {
        if (picked.length == 1) {
            picked[0] = random.peerOf(self, nodes);
        } else if (taken.length == 0) {
            pickFew(self, random);
        } else {
            pickMany(self, random);
        }
        return picked;
    }

    private void pickFew(int self, RandomStream random) {
        for (int i = 0; i < picked.length; ) {
            int peer = random.peerOf(self, nodes);
            boolean fresh = true;
            for (int j = 0; j < i; j++) fresh &= picked[j] != peer;
            if (fresh) picked[i++] = peer;
        }
    }

    /** Uses Floyd's algorithm: one random number per pick, even if the fanout is close to the number of nodes. */
    private void pickMany(int self, RandomStream random) {
        int others = nodes - 1;
        for (int i = 0, last = others - picked.length; last < others; i++, last++) {
            int peer = random.nextInt(last + 1);
            if ((taken[peer >>> 6] >>> peer & 1) != 0) peer = last;
            taken[peer >>> 6] |= 1L << peer;
            picked[i] = peer;
        }
        for (int i = 0; i < picked.length; i++) {
            int peer = picked[i];
            taken[peer >>> 6] &= ~(1L << peer);
            if (peer >= self) picked[i] = peer + 1;
        }
    }
}
