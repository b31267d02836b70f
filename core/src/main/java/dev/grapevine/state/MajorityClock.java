package dev.grapevine.state;

import dev.grapevine.core.Address;
import java.util.ArrayList;
import java.util.List;

/** Finds a time that the wall clocks of most of a few members have passed, so that one wrong clock decides nothing. */
final class MajorityClock {
    private static final int PEERS = 4;
    // Twice the longest sleep of Expiry, which therefore reads each round's result.
    private static final long ROUND_NANOS = 2_000_000_000L;

    private final ReplicaContext context;
    private final Outbox outbox;
    private final List<Address> awaited = new ArrayList<>();
    private final List<Long> readings = new ArrayList<>(); // of this round, ascending
    private int majority;
    private long askedNanos = Long.MIN_VALUE / 2;

    MajorityClock(ReplicaContext context, Outbox outbox) {
        this.context = context;
        this.outbox = outbox;
    }

    /** Returns the time in epoch milliseconds, up to two seconds old; 0 until enough members have replied. */
    long read() {
        if (context.nowNanos - askedNanos >= ROUND_NANOS) ask();
        return readings.size() < majority ? 0 : readings.get(readings.size() - majority);
    }

    private void ask() {
        askedNanos = context.nowNanos;
        readings.clear();
        readings.add(context.clock.wallMillis());
        awaited.clear();
        List<Address> peers = new ArrayList<>(context.members.livePeers());
        while (awaited.size() < PEERS && !peers.isEmpty())
            awaited.add(peers.remove(context.random.nextInt(peers.size())));
        majority = (awaited.size() + 1) / 2 + 1;
        for (Address peer : awaited) outbox.send(peer, new StateMessage.TimeRequest());
    }

    void onRequest(Address from) {
        outbox.send(from, new StateMessage.TimeReply(context.clock.wallMillis()));
    }

    void onReply(Address from, long epochMillis) {
        if (!awaited.remove(from)) return;
        readings.add(epochMillis);
        readings.sort(null);
    }
}
