package dev.grapevine.sim.epidemic;

import org.jspecify.annotations.Nullable;

/**
 * Synchronous rounds, simulated contact by contact: each caller picks distinct peers and reads their bits. Exact for
 * all settings; single-threaded.
 */
final class DirectRounds {
    private DirectRounds() {}

    static RunResult run(Epidemic epidemic, long seed, long run, @Nullable PropagationTree tree) {
        EpidemicState state = new EpidemicState(epidemic, RandomStream.of(seed, run, 0, 0, 0), tree);
        InformedCounts tally = new InformedCounts(1);
        while (state.informed < state.live) {
            System.arraycopy(state.next, 0, state.known, 0, state.known.length);
            state.now++;
            // Informed nodes call first. With digests, a node that they informed needs no answer to its own call.
            for (int w = 0; w < state.known.length; w++)
                for (long word = state.known[w]; word != 0; word &= word - 1)
                    state.call((w << 6) + Long.numberOfTrailingZeros(word), true);
            // Uninformed nodes have nothing to push.
            for (int node = 0; state.pulls && node < state.live; node++)
                if (!state.isInformed(node)) state.call(node, true);
            tally.add(state.informed);
        }
        return state.outcome(tally, tally.rounds());
    }
}
