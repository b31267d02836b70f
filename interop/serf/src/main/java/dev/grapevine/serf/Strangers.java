package dev.grapevine.serf;

import dev.grapevine.core.Address;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Finds nodes that we do not know, by the source addresses of their packets. Either gossip missed us when they joined,
 * or we are cut off from a cluster that still knows us. The reference notices only by chance, in one of its rare full
 * exchanges. Here we start a full exchange with the stranger, unless gossip names it first.
 *
 * <p>The source of a datagram may be forged, or not be the address where its sender listens. So we ask one stranger at
 * a time, at most one in a probe interval, and each less and less often.
 */
final class Strangers {
    private static final int MAX_KEPT = 256;
    private static final int MAX_DOUBLINGS = 6;

    private record Asked(int times, long notBeforeNanos) {}

    private final SerfContext context;
    private final Map<Address, Asked> asked = new LinkedHashMap<>();
    private boolean waiting;
    private long notBeforeNanos = Long.MIN_VALUE;

    Strangers(SerfContext context) {
        this.context = context;
    }

    /** Handles the source of a datagram that we could read. */
    void onPacket(Address from) {
        if (context.memberlist.isAside() || context.nodes.knows(from) || waiting || context.now() < notBeforeNanos)
            return;
        Asked before = asked.get(from);
        if (before != null && context.now() < before.notBeforeNanos) return;
        waiting = true;
        // Two rounds: gossip about an arrival mostly comes a moment after the newcomer's own packets.
        long delay = 2 * context.settings.timings.gossipNanos();
        context.timers.set(new Timer.Stranger(from), context.now() + delay);
    }

    /** Gossip had its time to name the address. */
    void due(Address address) {
        waiting = false;
        if (context.memberlist.isAside() || context.nodes.knows(address)) return;
        notBeforeNanos = context.now() + context.settings.timings.probeNanos();
        Asked before = asked.remove(address);
        int times = before == null ? 0 : Math.min(before.times + 1, MAX_DOUBLINGS);
        keep(address, times);
        context.exchanger.exchange(address, false, error -> {
            // The node answers, but does not list this address as its own: it has several interfaces, or its address is
            // translated.
            if (error == null && !context.nodes.knows(address)) keep(address, MAX_DOUBLINGS);
        });
    }

    private void keep(Address address, int times) {
        asked.remove(address);
        long pause = context.settings.timings.pushPullNanos() << times;
        asked.put(address, new Asked(times, context.now() + pause));
        if (asked.size() > MAX_KEPT) asked.remove(asked.keySet().iterator().next());
    }
}
