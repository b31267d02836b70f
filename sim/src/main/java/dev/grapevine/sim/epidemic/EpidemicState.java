package dev.grapevine.sim.epidemic;

import org.jspecify.annotations.Nullable;

/** The state of one run: which nodes are informed, and the contacts that inform the others. */
final class EpidemicState {
    final RandomStream random;
    final boolean pushes;
    final boolean pulls;
    final int live;
    /** The state that a contact reads. The same array as {@link #next} unless rounds are synchronous. */
    final long[] known;

    final long[] next;
    long informed;
    double payloads; // includes the expected value for skipped contacts
    double contacts;
    long checkedPayloads;
    /** Rounds or periods since the start. */
    double now;

    private double sumOfDeliveryTimes;
    private final int fanout;
    private final PeerSampler peers;
    private final boolean lossy;
    private final long push;
    private final long request;
    private final long reply;
    private final @Nullable PropagationTree tree;

    /** @param tree receives the path of each delivery; null to skip tracing */
    EpidemicState(Epidemic epidemic, RandomStream random, @Nullable PropagationTree tree) {
        this.random = random;
        this.tree = tree;
        live = epidemic.live();
        fanout = epidemic.fanout();
        pushes = epidemic.exchange().pushes();
        pulls = epidemic.exchange().pulls();
        peers = new PeerSampler(epidemic.nodes(), fanout);
        lossy = !epidemic.link().equals(LinkReliability.PERFECT);
        push = RandomStream.threshold(epidemic.link().push());
        request = RandomStream.threshold(epidemic.link().request());
        reply = RandomStream.threshold(epidemic.link().reply());
        next = new long[(epidemic.nodes() + 63) >>> 6];
        known = epidemic.clock() == Clock.SYNCHRONOUS ? new long[next.length] : next;
        inform(random.nextInt(live), -1, 1);
    }

    boolean isTraced() {
        return tree != null;
    }

    /** Returns whether contacts see the node as informed. */
    boolean isInformed(int node) {
        return (known[node >>> 6] >>> node & 1) != 0;
    }

    /** Informs a node if {@code arrived} is 1. */
    void inform(int node, int sender, long arrived) {
        long newlyInformed = arrived & ~(next[node >>> 6] >>> node);
        next[node >>> 6] |= newlyInformed << node;
        informed += newlyInformed;
        sumOfDeliveryTimes += newlyInformed * now;
        if (tree != null && newlyInformed != 0) tree.add(node, sender, now);
    }

    /**
     * Lets a node contact its peers.
     *
     * @param concurrent whether all contacts use the caller's current state, even if the first one informs it
     */
    void call(int node, boolean concurrent) {
        contacts += fanout;
        long knewBefore = known[node >>> 6] >>> node & 1;
        long wasInformed = next[node >>> 6] >>> node & 1;
        long answers = 0;
        for (int peer : peers.pick(node, random)) {
            long callerKnew = concurrent ? knewBefore : known[node >>> 6] >>> node & 1;
            if (peer >= live) {
                payloads += pushes ? callerKnew : 0;
                continue;
            }
            long peerKnew = known[peer >>> 6] >>> peer & 1;
            if (pushes) {
                payloads += callerKnew;
                checkedPayloads += callerKnew & ~peerKnew;
                inform(peer, node, callerKnew & (lossy ? random.bernoulli(push) : 1));
            }
            if (pulls) {
                long answered = peerKnew & (lossy ? random.bernoulli(request) : 1);
                payloads += answered;
                answers |= answered;
                inform(node, peer, answered & (lossy ? random.bernoulli(reply) : 1));
            }
        }
        checkedPayloads +=
                answers & ~wasInformed; // with digests, a node requests the payload from one peer that has it
    }

    RunResult outcome(InformedCounts tally, double rounds) {
        return tally.toResult(
                rounds, sumOfDeliveryTimes / informed, (long) payloads, checkedPayloads, (long) contacts, live);
    }
}
