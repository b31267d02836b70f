package dev.grapevine.ring;

import dev.grapevine.protocol.MemberTree;
import dev.grapevine.ring.RingMessage.BatchRenew;
import dev.grapevine.ring.RingMessage.Renew;
import dev.grapevine.ring.RingMessage.Report;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** What a voter does in one epoch: it grants leases, collects the members' reports, and proposes the next configuration. */
final class VotingRole {
    private static final long MS = 1_000_000;
    // A choice: reports that one event causes on a LAN share an epoch.
    private static final long BATCH_NANOS = 10 * MS;
    // Every change costs each member O(N) time. A choice: two changes a second at a thousand members.
    private static final long BATCH_NANOS_PER_ENTRY = MS / 2;

    final Proposer proposer;
    private final Configuration configuration;
    private final int index;
    private final Voter voter;
    private final Planner planner;
    private final MemberTree nonVoters;
    private final Map<Long, Integer> lastRounds = new HashMap<>(); // of entries and voters; never iterated

    VotingRole(
            Configuration configuration,
            int index,
            Voter voter,
            MemberLease lease,
            @Nullable StoreRegister store,
            RingContext context) {
        this.configuration = configuration;
        this.index = index;
        this.voter = voter;
        voter.onConfiguration(configuration, context.epochStep(), context.nowNanos());
        nonVoters = configuration.nonVoters(context.limits());
        planner = new Planner(configuration, context.epochStep(), context.limits());
        proposer = configuration.hasArbiter() && store != null
                ? new StoreProposer(configuration, index, voter, lease, planner, store)
                : new PaxosProposer(configuration, index, voter, lease, planner, () -> store != null && store.works());
    }

    /** Returns whether it grants the lease. */
    boolean onRenew(Renew renew, RingContext context) {
        Report report = renew.report();
        boolean hasEntry = voter.hasEntry(renew.process());
        boolean isNew = (hasEntry || configuration.voterIndex(renew.process()) >= 0)
                && isLatest(renew)
                && planner.onReport(renew.process(), report);
        // Only known members can join, which also bounds the memory.
        if (!hasEntry
                && report.weight() != OwnershipStrategy.ABSENT
                && context.node().member(report.joinAs()) != null) isNew |= planner.onJoin(renew.process(), report);
        if (isNew) onNews(context);
        return grant(renew.process(), context);
    }

    /** A renewal that was overtaken would take back a request, which its member repeats only with the next renewal. */
    private boolean isLatest(Renew renew) {
        // The numbers start at random, and so may wrap around.
        return lastRounds.merge(renew.process(), renew.round(), (last, next) -> next - last > 0 ? next : last)
                == renew.round();
    }

    /** Returns the {@link RingMessage.BatchRenewal#grantedBy} of the response. */
    int onBatchRenew(BatchRenew batch, RingContext context) {
        if (batch.members().length() > nonVoters.size()) return 0;
        boolean granted = true;
        boolean isNew = false;
        for (int i = batch.members().nextSetBit(0); i >= 0; i = batch.members().nextSetBit(i + 1)) {
            long member = nonVoters.peer(i).id();
            isNew |= planner.onBatched(member, batch.released().get(i));
            granted &= grant(member, context);
        }
        if (isNew) onNews(context);
        return granted ? 1 << index : 0;
    }

    private void onNews(RingContext context) {
        proposer.checkBy(
                context.nowNanos() + BATCH_NANOS + configuration.entries().size() * BATCH_NANOS_PER_ENTRY);
    }

    /** With an arbiter, the record keeps the tokens growing, and one failing disk must not stop all leases. */
    private boolean grant(long member, RingContext context) {
        return (configuration.hasArbiter() || context.ensurePersisted(configuration.epoch()))
                && voter.grant(member, context.nowNanos());
    }
}
