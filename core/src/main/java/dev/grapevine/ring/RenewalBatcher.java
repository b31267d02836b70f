package dev.grapevine.ring;

import dev.grapevine.core.Address;
import dev.grapevine.core.Limit;
import dev.grapevine.internal.Invariant;
import dev.grapevine.protocol.Convergecast;
import dev.grapevine.protocol.MemberTree;
import dev.grapevine.ring.RingMessage.BatchRenew;
import dev.grapevine.ring.RingMessage.BatchRenewal;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Merges the renewals of this node and its subtree into one request, so that a voter's load does not grow with the ring.
 * One instance serves one epoch.
 *
 * <p>A parent grants nothing and promises nothing. It is a slow link: each lease still runs from when its holder asked, and
 * each voter still counts from its own grant. A request that the parent does not answer in time goes straight to the voters.
 */
final class RenewalBatcher {
    /** How long a request waits for the others. A subtree renews in step, so this only has to cover the timers' jitter. */
    private static final long LINGER_NANOS = 30_000_000;

    /** A request from a child, or from this node. */
    record Request(Address from, BatchRenew body) {}

    /** Requests that were passed on together. */
    static final class Batch {
        final List<Request> requests;
        int grantedBy;
        int maxMillis = LeaseTime.MAX_MILLIS;
        private final BatchRenew merged;
        private final long expiryNanos;
        private long retryNanos;

        private Batch(List<Request> requests, BatchRenew merged, long expiryNanos) {
            this.requests = requests;
            this.merged = merged;
            this.expiryNanos = expiryNanos;
        }
    }

    private final Configuration configuration;
    private final long fingerprint;
    private final MemberLease lease;
    private final MemberTree.Node self;
    private final List<Request> waiting = new ArrayList<>();
    private final Map<Integer, Batch> batches = new LinkedHashMap<>(); // by round
    private Convergecast next; // of the waiting requests
    private int nextRound;

    /** @param firstRound random, so that a response to an earlier process at this address matches no round */
    RenewalBatcher(Configuration configuration, MemberTree.Node self, MemberLease lease, int firstRound) {
        this.configuration = configuration;
        fingerprint = configuration.fingerprint();
        this.self = self;
        next = new Convergecast(self.subtree(), LINGER_NANOS);
        this.lease = lease;
        nextRound = firstRound;
    }

    List<String> children() {
        return self.children();
    }

    /** Adds this node's own renewal. */
    void renew(int round, boolean isReleased, RingContext context) {
        BitSet own = new BitSet();
        own.set(self.position());
        onRequest(
                context.node().self().address(),
                new BatchRenew(configuration.epoch(), fingerprint, round, own, isReleased ? own : new BitSet()),
                context);
    }

    void onRequest(Address from, BatchRenew request, RingContext context) {
        // A request for others was meant for an earlier member at this address. Its sender turns to the voters.
        if (!request.members().intersects(self.subtree())) return;
        if (context.limits().isReached(Limit.RENEWALS_PER_BATCH, waiting.size())
                || context.limits().isReached(Limit.RENEWAL_BATCHES, batches.size())) return; // so does this one's
        waiting.add(new Request(from, request));
        next.add(request.members(), context.nowNanos());
    }

    /** Returns the batch that this response completes; null if there is none. */
    @Nullable
    Batch onResponse(BatchRenewal response) {
        Batch batch = batches.get(response.round());
        if (batch == null || response.grantedBy() == 0) return null;
        batch.grantedBy |= response.grantedBy();
        batch.maxMillis = Math.min(batch.maxMillis, response.maxMillis());
        return Integer.bitCount(batch.grantedBy) < configuration.leaseQuorum()
                ? null
                : batches.remove(response.round());
    }

    void advance(RingContext context) {
        long now = context.nowNanos();
        if (now >= next.nextDeadlineNanos()) flush(context);
        batches.values().removeIf(batch -> now >= batch.expiryNanos);
        for (Batch batch : batches.values()) {
            if (now < batch.retryNanos) continue;
            batch.retryNanos = now + lease.roundTripNanos() + MemberLease.RETRY_NANOS;
            for (int index = 0; index < configuration.voters().size(); index++)
                if ((batch.grantedBy & 1 << index) == 0)
                    context.send(configuration.voters().get(index).name(), batch.merged);
        }
    }

    private void flush(RingContext context) {
        Invariant.check(!waiting.isEmpty(), "a batch of renewals has a request");
        BitSet released = new BitSet();
        for (Request request : waiting) released.or(request.body.released());
        // After a pause the requests may be those of members that have crashed since, and would delay their failover.
        long expiryNanos = next.nextDeadlineNanos() + lease.time().renewNanos();
        Batch batch = new Batch(
                List.copyOf(waiting),
                new BatchRenew(configuration.epoch(), fingerprint, nextRound++, next.reported(), released),
                expiryNanos);
        batches.put(batch.merged.round(), batch);
        waiting.clear();
        next = new Convergecast(self.subtree(), LINGER_NANOS);
        if (self.depth() == 0 || context.nowNanos() >= expiryNanos) return;
        context.send(self.parent(), batch.merged);
        // Each level leaves the one above time to ask the voters, so that only the children of a dead member do.
        // Six levels hold the largest ring.
        long levelNanos = Math.max(lease.time().renewNanos() / 6, lease.roundTripNanos() + LINGER_NANOS);
        batch.retryNanos = context.nowNanos() + lease.roundTripNanos() + self.depth() * levelNanos;
    }

    long nextDeadlineNanos() {
        long nanos = next.nextDeadlineNanos();
        for (Batch batch : batches.values()) nanos = Math.min(nanos, batch.retryNanos);
        return nanos;
    }
}
