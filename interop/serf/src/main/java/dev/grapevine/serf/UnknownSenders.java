package dev.grapevine.serf;

import dev.grapevine.core.Address;
import dev.grapevine.internal.Backoff;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Discovers unknown nodes from the source addresses of their packets. Either gossip about their join missed us, or we
 * were partitioned from a cluster that still knows us. memberlist only finds out through a random periodic push/pull.
 * Here a push/pull with the sender follows unless gossip introduces it first.
 *
 * <p>A UDP source address may be spoofed, or differ from the sender's listen address. So only one sender is contacted
 * at a time, at most one per probe interval, and each with exponential backoff.
 */
final class UnknownSenders {
    private static final int MAX_TRACKED = 256;
    private static final int MAX_BACKOFF_INTERVALS = 64;

    private record Retry(long intervals, long notBeforeNanos) {}

    private final SerfContext context;
    private final Map<Address, Retry> retries = new LinkedHashMap<>();
    private boolean waiting;
    private long notBeforeNanos = Long.MIN_VALUE;

    UnknownSenders(SerfContext context) {
        this.context = context;
    }

    /** Handles the source address of a valid packet. */
    void onPacket(Address from) {
        if (context.memberlist.isInactive()
                || context.nodes.containsAddress(from)
                || waiting
                || context.now() < notBeforeNanos) return;
        Retry previous = retries.get(from);
        if (previous != null && context.now() < previous.notBeforeNanos) return;
        waiting = true;
        // Wait two rounds: gossip about a join usually arrives just after the new member's own packets.
        long delay = 2 * context.settings.timings.gossipNanos();
        context.timers.set(new Timer.UnknownSender(from), context.now() + delay);
    }

    /** Starts a push/pull if the address is still unknown. */
    void onTimer(Address address) {
        waiting = false;
        if (context.memberlist.isInactive() || context.nodes.containsAddress(address)) return;
        notBeforeNanos = context.now() + context.settings.timings.probeNanos();
        Retry previous = retries.remove(address);
        backOff(address, previous == null ? 1 : Backoff.delay(previous.intervals, 1, MAX_BACKOFF_INTERVALS));
        context.streams.pushPull(address, false, error -> {
            // The node responded but advertises a different address: it is multi-homed or behind NAT.
            if (error == null && !context.nodes.containsAddress(address)) backOff(address, MAX_BACKOFF_INTERVALS);
        });
    }

    private void backOff(Address address, long intervals) {
        retries.remove(address);
        long delay = context.settings.timings.pushPullNanos() * intervals;
        retries.put(address, new Retry(intervals, context.now() + delay));
        if (retries.size() > MAX_TRACKED)
            retries.remove(retries.keySet().iterator().next());
    }
}
