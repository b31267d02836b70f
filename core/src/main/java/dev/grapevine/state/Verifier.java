package dev.grapevine.state;

import dev.grapevine.core.Address;
import dev.grapevine.state.AuditMessage.Findings;
import dev.grapevine.state.AuditMessage.Hashed;
import dev.grapevine.state.AuditMessage.Mismatch;
import dev.grapevine.state.AuditMessage.Slice;
import dev.grapevine.state.AuditResult.Difference;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * This node's part in a {@linkplain Verifications verification}: it audits all slices against its successor in name order.
 * If any member has a value that another lacks, then so do two neighbours, and each member has the same load at any
 * size of the cluster.
 */
final class Verifier implements Auditor.Listener {
    private static final int SILENT_STEPS = 5; // after which the member that asked has given up

    private final class Run {
        final Address requester;
        final int id;
        final Map<StateKey, Difference> differences = new LinkedHashMap<>();
        AuditPass pass = new AuditPass(context, 0);
        List<Hashed> unanswered = List.of();
        long askedNanos;
        boolean isPaused; // until the next step, for the successor to catch up
        boolean isFinished;

        Run(Address requester, int id) {
            this.requester = requester;
            this.id = id;
        }
    }

    private final ReplicaContext context;
    private final Outbox outbox;
    private @Nullable Run run;
    private int sliceId;

    Verifier(ReplicaContext context, Outbox outbox) {
        this.context = context;
        this.outbox = outbox;
    }

    /** Starts a run, or reports on it. A request that finds another one running is repeated later. */
    void onVerify(Address from, int id) {
        if (run == null || run.isFinished && run.id != id) run = new Run(from, id);
        else if (run.id == id && !from.equals(context.node().self().address())) report(run);
        if (run.id == id) run.askedNanos = context.nowNanos;
    }

    /** Returns the state of the run with this id; null if there is none. */
    @Nullable
    Findings findings(int id) {
        return run == null || run.id != id ? null : findings(run);
    }

    private static Findings findings(Run run) {
        return new Findings(run.id, run.isFinished, List.copyOf(run.differences.values()));
    }

    private void report(Run current) {
        outbox.sendBulk(current.requester, new StateMessage.Audit(findings(current)), true);
    }

    void onMismatch(Mismatch mismatch) {
        if (run == null || mismatch.id() != sliceId) return;
        for (Hashed asked : run.unanswered.reversed())
            for (Hashed answered : mismatch.ranges()) {
                VersionRange range = asked.range();
                VersionRange part = answered.range();
                if (part.origin() != range.origin() || part.from() != range.from()) continue;
                run.pass.putBack(new VersionRange(range.origin(), part.to(), range.to()));
                run.isPaused |= part.to() == range.from();
            }
        run.unanswered = List.of();
    }

    @Override
    public void onDifference(Difference difference) {
        if (run != null && !run.isFinished && run.differences.size() < AuditMessage.MAX_DIFFERENCES)
            run.differences.putIfAbsent(difference.key(), difference);
    }

    /** Only a pass in which no key stayed undecided counts. */
    @Override
    public void onUndecided() {
        if (run != null) run.pass = new AuditPass(context, 0);
    }

    void onStep() {
        if (run == null) return;
        run.isPaused = false;
        if (context.nowNanos - run.askedNanos > SILENT_STEPS * Auditor.stepNanos(context)) run = null;
        else if (!run.unanswered.isEmpty()) send(run);
    }

    /** Sends the next slice if the last one was answered, and finishes once no suspect is left. */
    void advance(Auditor auditor) {
        if (run == null) return;
        context.schedule(ReplicaContext.Timer.AUDIT, context.nowNanos + Auditor.stepNanos(context));
        if (run.isFinished || run.isPaused || !run.unanswered.isEmpty() || !auditor.hasRoom()) return;
        // A node that has yet to reach the others has compared nothing, though it knows of nobody to compare with.
        if (context.isJoining && !context.isColdStart) return;
        run.unanswered = context.view.size() > 1 ? run.pass.next() : List.of();
        if (!run.unanswered.isEmpty()) {
            sliceId = sliceId % Integer.MAX_VALUE + 1;
            send(run);
        } else if (auditor.isIdle() && auditor.mayVote()) {
            run.isFinished = true;
            if (!run.requester.equals(context.node().self().address())) report(run);
        }
    }

    private void send(Run current) {
        if (context.view.size() == 1) return;
        Address successor = context.addressOf(context.view.selfIndex() + 1);
        outbox.sendBulk(successor, new StateMessage.Audit(new Slice(sliceId, current.unanswered)), false);
    }
}
