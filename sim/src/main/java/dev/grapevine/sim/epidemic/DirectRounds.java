package dev.grapevine.sim.epidemic;

import org.jspecify.annotations.Nullable;

/**
 * Synchronous rounds, contact by contact: every caller draws its own distinct peers and looks at their bits. Exact for
 * any settings. Each run uses one thread.
 */
final class DirectRounds {
    private DirectRounds() {}

    static RunResult run(Epidemic epidemic, long seed, long run) {
        return run(epidemic, seed, run, null);
    }

    static RunResult run(Epidemic epidemic, long seed, long run, @Nullable PropagationTree tree) {
        Calls calls = new Calls(epidemic, RandomStream.of(seed, run, 0, 0, 0), tree);
        Tally tally = new Tally(1);
        while (calls.informed < calls.live) {
            System.arraycopy(calls.next, 0, calls.known, 0, calls.known.length);
            calls.now++;
            // Informed nodes call first. With digests, a node that they informed needs no answer to its own call.
            for (int w = 0; w < calls.known.length; w++)
                for (long word = calls.known[w]; word != 0; word &= word - 1)
                    calls.call((w << 6) + Long.numberOfTrailingZeros(word), true);
            // Uninformed nodes have nothing to push.
            for (int node = 0; calls.pulls && node < calls.live; node++) if (!calls.knew(node)) calls.call(node, true);
            tally.add(calls.informed);
        }
        return calls.outcome(tally, tally.rounds());
    }
}
