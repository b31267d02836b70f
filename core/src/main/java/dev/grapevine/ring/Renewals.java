package dev.grapevine.ring;

import dev.grapevine.core.Address;
import dev.grapevine.core.CoverageProbe;
import dev.grapevine.protocol.MemberTree;
import dev.grapevine.ring.RingMembers.Live;
import dev.grapevine.ring.RingMessage.BatchRenew;
import dev.grapevine.ring.RingMessage.BatchRenewal;
import dev.grapevine.ring.RingMessage.Renew;
import dev.grapevine.ring.RingMessage.Report;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Sends this node's renewals: to the voters, or in a large ring through its {@link RenewalBatcher}. */
final class Renewals {
    private final MemberLease lease;
    private final LeaseHolder holder;
    private final LeaseTime time;
    private Configuration configuration = Configuration.NONE;
    private long process;
    private @Nullable RenewalBatcher batcher; // null at a voter, and in a small ring
    private @Nullable Report sentReport; // in the present epoch
    private long renewedNanos; // when the present renewal started
    private long renewNanos; // when the next one starts
    private long retryNanos = Long.MAX_VALUE;

    Renewals(MemberLease lease, LeaseHolder holder) {
        this.lease = lease;
        this.holder = holder;
        time = lease.time();
    }

    /** @param node this one in the tree; null if it has no batches */
    void onConfiguration(Configuration next, long self, MemberTree.@Nullable Node node, RingContext context) {
        batcher = node == null
                ? null
                : new RenewalBatcher(next, node, lease, context.random().nextInt());
        if (next.votersEpoch() != configuration.votersEpoch() && batcher == null || !holder.isLeased()) renewNow();
        configuration = next;
        process = self;
        sentReport = null;
    }

    void renewNow() {
        renewNanos = 0;
    }

    List<String> children() {
        return batcher == null ? List.of() : batcher.children();
    }

    void onBatchRenew(Address from, BatchRenew batch, RingContext context) {
        if (batcher != null) batcher.onRequest(from, batch, context);
    }

    void onBatchRenewal(BatchRenewal renewal, RingContext context) {
        RenewalBatcher.Batch batch =
                batcher == null || renewal.epoch() != configuration.epoch() ? null : batcher.onResponse(renewal);
        if (batch == null) return;
        long now = context.nowNanos();
        Address self = context.node().self().address();
        // Each member renews in step with its parent, so that a whole subtree needs one batch. Only the response to its
        // own renewal sets the next, or those to a faster child would put it off again and again.
        if (batch.requests.stream().anyMatch(request -> request.from().equals(self))
                && renewal.nextMillis() > 0
                && renewal.nextMillis() * 1_000_000L <= time.renewNanos()
                && holder.isLeased()) renewNanos = now + renewal.nextMillis() * 1_000_000L;
        int nextMillis = Math.clamp((renewNanos - now) / 1_000_000, 0, time.millis());
        for (RenewalBatcher.Request request : batch.requests) {
            BatchRenewal response = new BatchRenewal(
                    renewal.epoch(), request.body().round(), batch.grantedBy, batch.maxMillis, nextMillis);
            if (request.from().equals(self)) {
                CoverageProbe.RENEWAL_BATCHED.hit();
                lease.onRenewal(response, now);
                holder.onGrant();
                if (response.round() == lease.lastRound()) retryNanos = Long.MAX_VALUE;
            } else context.send(request.from(), response);
        }
    }

    /** @param report null if the voters have nothing to do with this node */
    void advance(@Nullable Report report, RingMembers members, RingContext context) {
        if (report != null) renew(report, members, context);
        else if (context.nowNanos() >= Math.min(renewNanos, retryNanos)) {
            renewNanos = context.nowNanos() + time.renewNanos();
            retryNanos = Long.MAX_VALUE;
        }
        if (batcher != null) batcher.advance(context);
    }

    private void renew(Report report, RingMembers members, RingContext context) {
        long now = context.nowNanos();
        // A new epoch has a new tree, so what was on its way through the old one is lost.
        boolean isNew = now >= renewNanos
                || !report.equals(sentReport) && holder.asksForChange(report)
                || sentReport == null && (batcher != null || holder.isAwaitedVoter());
        if (!isNew && now < retryNanos) return;
        boolean reachesQuorum = lease.reachesQuorum(now);
        boolean isBatched = isNew && reachesQuorum && mayBatch(report, now);
        if (now >= renewNanos) holder.sendReleasing(context);
        if (isNew) {
            sentReport = report;
            renewedNanos = now;
            if (now >= renewNanos || !isBatched) renewNanos = now + time.renewNanos();
        } else if (isRenewed()) {
            retryNanos = Long.MAX_VALUE;
            return;
        }
        retryNanos = lease.retryNanos(now);
        int round = lease.startRound(context);
        if (batcher != null && isBatched) {
            batcher.renew(round, report.isReleased(), context);
            retryNanos = directNanos();
            return;
        }
        Renew renew = new Renew(configuration.epoch(), process, round, report);
        for (int index = 0; index < configuration.voters().size(); index++)
            if (isNew || !hasAnswered(index))
                context.send(configuration.voters().get(index).name(), renew);
        if (!reachesQuorum || isNew && configuration.voterIndex(process) >= 0) contactNonVoter(renew, members, context);
    }

    private boolean mayBatch(Report report, long nowNanos) {
        return batcher != null
                && holder.isLeased()
                && holder.keepsEntry(report)
                && nowNanos + time.renewNanos() / 2 < directNanos();
    }

    /** Returns when half of the lease is left. From then on this node no longer relies on its parent. */
    private long directNanos() {
        return lease.until().nanos() - time.silenceNanos();
    }

    private boolean hasAnswered(int index) {
        return holder.hasEntry() ? lease.hasGranted(index, renewedNanos) : lease.hasResponded(index, renewedNanos);
    }

    private boolean isRenewed() {
        int answers = 0;
        for (int index = 0; index < configuration.voters().size(); index++) if (hasAnswered(index)) answers++;
        return answers
                >= Math.max(
                        1,
                        Math.min(
                                configuration.leaseQuorum(),
                                configuration.voters().size()));
    }

    /**
     * Compares epochs with a random member, which may know a newer configuration that has none of these voters. That holds for one
     * with an entry too, which no longer calls them once they are replaced.
     */
    private void contactNonVoter(Renew renew, RingMembers members, RingContext context) {
        Live member = members.randomPeer(context);
        if (member != null
                && configuration.voters().stream()
                        .noneMatch(voter -> voter.name().equals(member.name())))
            context.send(member.member().address(), renew);
    }

    long nextDeadlineNanos() {
        return Math.min(
                Math.min(renewNanos, retryNanos), batcher == null ? Long.MAX_VALUE : batcher.nextDeadlineNanos());
    }
}
