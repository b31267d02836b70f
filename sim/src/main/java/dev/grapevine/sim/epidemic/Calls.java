package dev.grapevine.sim.epidemic;

import org.jspecify.annotations.Nullable;

/** The nodes of one run that know the update, and the calls by which others learn it. */
final class Calls {
    final RandomStream draws;
    final boolean pushes;
    final boolean pulls;
    final int live;
    /** What a call goes by; the same array as {@link #next}, unless all nodes call at once. */
    final long[] known;

    final long[] next;
    long informed;
    double payloads; // the mean for calls that were not drawn one by one
    double contacts;
    long checked;
    /** Rounds or periods since the start. */
    double now;

    private final int fanout;
    private final Peers peers;
    private final boolean lossy;
    private final long push;
    private final long request;
    private final long reply;
    private final @Nullable PropagationTree tree;

    /** @param tree receives the path of each delivery; null if nobody wants it */
    Calls(Epidemic epidemic, RandomStream draws, @Nullable PropagationTree tree) {
        this.draws = draws;
        this.tree = tree;
        live = epidemic.live();
        fanout = epidemic.fanout();
        pushes = epidemic.exchange().pushes();
        pulls = epidemic.exchange().pulls();
        peers = new Peers(epidemic.nodes(), fanout);
        lossy = !epidemic.link().equals(LinkReliability.PERFECT);
        push = RandomStream.threshold(epidemic.link().push());
        request = RandomStream.threshold(epidemic.link().request());
        reply = RandomStream.threshold(epidemic.link().reply());
        next = new long[(epidemic.nodes() + 63) >>> 6];
        known = epidemic.clock() == Clock.SYNCHRONOUS ? new long[next.length] : next;
        inform(draws.below(live), -1, 1);
    }

    boolean isDrawn() {
        return tree != null;
    }

    /** Whether a node knew when it was last asked. */
    boolean knew(int node) {
        return (known[node >>> 6] >>> node & 1) != 0;
    }

    /** Informs a node if {@code arrived} is 1. */
    void inform(int node, int by, long arrived) {
        long news = arrived & ~(next[node >>> 6] >>> node);
        next[node >>> 6] |= news << node;
        informed += news;
        if (tree != null && news != 0) tree.add(node, by, now);
    }

    /** @param atOnce whether all contacts start with what the caller knows now, although the first may inform it */
    void call(int node, boolean atOnce) {
        contacts += fanout;
        long knewBefore = known[node >>> 6] >>> node & 1;
        long had = next[node >>> 6] >>> node & 1;
        long answers = 0;
        for (int peer : peers.pick(node, draws)) {
            long callerKnew = atOnce ? knewBefore : known[node >>> 6] >>> node & 1;
            if (peer >= live) {
                payloads += pushes ? callerKnew : 0;
                continue;
            }
            long peerKnew = known[peer >>> 6] >>> peer & 1;
            if (pushes) {
                payloads += callerKnew;
                checked += callerKnew & ~peerKnew;
                inform(peer, node, callerKnew & (lossy ? draws.coin(push) : 1));
            }
            if (pulls) {
                long answered = peerKnew & (lossy ? draws.coin(request) : 1);
                payloads += answered;
                answers |= answered;
                inform(node, peer, answered & (lossy ? draws.coin(reply) : 1));
            }
        }
        checked += answers & ~had; // with digests, a node requests the payload from one peer that has it
    }

    RunResult outcome(Tally tally, double rounds) {
        return tally.outcome(rounds, (long) payloads, checked, (long) contacts, live);
    }
}
