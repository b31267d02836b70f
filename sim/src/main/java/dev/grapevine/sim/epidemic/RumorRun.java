package dev.grapevine.sim.epidemic;

/**
 * Rumor mongering in synchronous cycles (Demers et al. 1987, §1.4). The paper leaves rules open; these reproduce its
 * tables and an independent Monte Carlo:
 * <ul>
 *   <li>Push with a counter: a push is useful if its target was susceptible when the cycle began, even if another push
 * of the cycle came first, and a useful push resets the counter. With a coin: only the first push to arrive is useful.
 *   <li>Pull: every node calls. With a counter, a source that was asked counts once per cycle: it resets its counter if
 * any caller lacked the rumor when the cycle began, else it adds one. With a coin, it throws one for every useless
 * request.
 *   <li>Push-pull, "minimization": where two interested nodes meet, only the smaller counter grows, or both if equal.
 * Meeting a node that knows but has lost interest counts too. Nothing resets a counter, and a node that loses interest
 * goes on meeting others until the cycle ends.
 * </ul>
 * A lost call, or one to a crashed node, counts for neither party, except where counting is blind.
 */
final class RumorRun {
    private static final byte HOT = 1;
    private static final byte NEW = 2; // received in this cycle, hot from the next
    private static final byte PULLED = 4;
    private static final byte NEEDED = 8;

    private final Epidemic epidemic;
    private final StopRule stopRule;
    private final RandomStream random;
    private final PeerSampler peers;
    private final int live;
    private final long push;
    private final long request;
    private final long reply;
    private final long[] known; // when the cycle began
    private final byte[] state;
    private final short[] redundantContacts;
    private long informed = 1;
    private long sent;
    private long useful;
    private long contacts;

    RumorRun(Epidemic epidemic, StopRule stopRule, long seed, long run) {
        this.epidemic = epidemic;
        this.stopRule = stopRule;
        this.live = epidemic.live();
        this.random = RandomStream.of(seed, run, 0, 0, 0);
        this.peers = new PeerSampler(epidemic.nodes(), epidemic.fanout());
        this.push = RandomStream.threshold(epidemic.link().push());
        this.request = RandomStream.threshold(epidemic.link().request());
        this.reply = RandomStream.threshold(epidemic.link().reply());
        this.known = new long[(epidemic.nodes() + 63) >>> 6];
        this.state = new byte[live];
        this.redundantContacts = new short[live];
    }

    RunResult run() {
        int source = random.nextInt(live);
        known[source >>> 6] |= 1L << source;
        state[source] = HOT;
        InformedCounts tally = new InformedCounts(1);
        int lastRound = 0;
        for (long hot = 1; hot > 0 && epidemic.nodes() > 1; ) {
            long before = informed;
            switch (epidemic.exchange()) {
                case PUSH -> pushes();
                case PULL -> pulls();
                case PUSH_PULL -> pushPulls();
            }
            hot = endCycle();
            tally.add(informed);
            if (informed > before) lastRound = tally.rounds();
        }
        return tally.toResult(lastRound, sent, useful, contacts, live);
    }

    private long endCycle() {
        long hot = 0;
        for (int node = 0; node < live; node++) {
            if ((state[node] & NEW) != 0) {
                known[node >>> 6] |= 1L << node;
                state[node] = HOT;
            }
            hot += state[node] & HOT;
        }
        return hot;
    }

    private boolean isInformed(int node) {
        return (known[node >>> 6] >>> node & 1) != 0;
    }

    private boolean isHot(int node) {
        return isInformed(node) && (state[node] & HOT) != 0;
    }

    private void inform(int node) {
        if (isInformed(node) || (state[node] & NEW) != 0) return;
        state[node] |= NEW;
        informed++;
    }

    private void countRedundant(int node) {
        boolean stops = stopRule.counter()
                ? ++redundantContacts[node] >= stopRule.limit()
                : random.nextInt(stopRule.limit()) == 0;
        if (stops) state[node] &= ~HOT;
    }

    private void pushes() {
        for (int node = 0; node < live; node++) {
            if (!isHot(node)) continue;
            for (int peer : peers.pick(node, random)) {
                contacts++;
                sent++;
                boolean arrived = peer < live && random.bernoulli(push) != 0;
                boolean susceptible = arrived && !isInformed(peer) && (stopRule.counter() || (state[peer] & NEW) == 0);
                useful += arrived && !isInformed(peer) ? 1 : 0;
                if (arrived) inform(peer);
                if (!stopRule.feedback() || (arrived && !susceptible)) countRedundant(node);
                else if (susceptible) redundantContacts[node] = 0;
            }
        }
    }

    private void pulls() {
        long[] hot = new long[known.length];
        for (int node = 0; node < live; node++) if (isHot(node)) hot[node >>> 6] |= 1L << node;
        for (int node = 0; node < live; node++) {
            for (int peer : peers.pick(node, random)) {
                contacts++;
                if ((hot[peer >>> 6] >>> peer & 1) == 0 || random.bernoulli(request) == 0) continue;
                sent++;
                boolean susceptible = !isInformed(node);
                useful += susceptible ? 1 : 0;
                state[peer] |= susceptible ? PULLED | NEEDED : PULLED;
                if (random.bernoulli(reply) != 0) inform(node);
                if (!stopRule.feedback() || (!stopRule.counter() && !susceptible)) countRedundant(peer);
            }
        }
        for (int node = 0; node < live; node++) {
            if (stopRule.feedback() && stopRule.counter() && (state[node] & PULLED) != 0) {
                if ((state[node] & NEEDED) != 0) redundantContacts[node] = 0;
                else countRedundant(node);
            }
            state[node] &= HOT | NEW;
        }
    }

    private void pushPulls() {
        long[] hot = new long[known.length];
        for (int node = 0; node < live; node++) if (isHot(node)) hot[node >>> 6] |= 1L << node;
        for (int node = 0; node < live; node++) {
            for (int peer : peers.pick(node, random)) {
                contacts++;
                boolean callerHot = (hot[node >>> 6] >>> node & 1) != 0;
                boolean peerHot = (hot[peer >>> 6] >>> peer & 1) != 0;
                if (!callerHot && !peerHot) continue;
                if (peer >= live || random.bernoulli(push) == 0) {
                    if (callerHot) sent++;
                    if (callerHot && !stopRule.feedback()) countRedundant(node);
                    continue;
                }
                sent++;
                if (callerHot && peerHot) meet(node, peer);
                else if (callerHot) offer(node, peer, true);
                else offer(peer, node, random.bernoulli(reply) != 0);
            }
        }
    }

    private void meet(int node, int peer) {
        boolean both =
                !stopRule.counter() || !stopRule.feedback() || redundantContacts[node] == redundantContacts[peer];
        int smaller = redundantContacts[node] - redundantContacts[peer];
        if (both || smaller < 0) countRedundant(node);
        if (both || smaller > 0) countRedundant(peer);
    }

    private void offer(int from, int to, boolean arrives) {
        boolean susceptible = !isInformed(to);
        useful += susceptible ? 1 : 0;
        if (susceptible && arrives) inform(to);
        if (!susceptible || !stopRule.feedback()) countRedundant(from);
    }
}
