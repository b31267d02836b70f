package dev.grapevine.swim;

import dev.grapevine.internal.DeadlineHeap.Alarm;
import dev.grapevine.internal.Interner;
import dev.grapevine.membership.Evidence;
import dev.grapevine.membership.Member;
import org.jspecify.annotations.Nullable;

/**
 * Per-member state beyond the row in the {@link MemberTable}: probe results, a running suspicion and past evidence.
 * Allocated lazily, because each of N nodes has N rows and most members are rarely probed.
 */
final class MemberState {
    static final long NEVER = Long.MIN_VALUE / 2;

    /** As in the table; after removal, the last known state. */
    Member member;
    /** When and how this node learned the current state. */
    Provenance provenance;
    /** The row in the table, -1 after removal. */
    int row;
    /** Smoothed RTT in microseconds; 0 if not measured. */
    int rttMicros;
    /** When this node last began a probe of the member; far in the past if never. */
    long probedNanos = NEVER;
    /** When the member last acked a probe from this node; -1 for never. */
    long ackedNanos = -1;
    /** When the member last refuted a suspicion or returned, nanoseconds; far in the past if never. */
    long refutedNanos = NEVER;
    /** When a listing that should have all members first lacked it. */
    long unlistedNanos = Long.MAX_VALUE;

    /** Null unless phi accrual is enabled. */
    @Nullable
    PhiAccrual phiAccrual;
    /** The running suspicion of the member. */
    @Nullable
    Suspicion suspicion;
    /** Past evidence; null if the member only ever joined. */
    @Nullable
    EvidenceLog history;
    /** When its suspicion times out or, if it is not live, when it is reaped. */
    @Nullable
    Alarm<MemberState> timeout;
    /** When to probe it, if it has failed. */
    @Nullable
    Alarm<MemberState> reconnect;

    MemberState(Member member, Provenance provenance, int row) {
        this.member = member;
        this.provenance = provenance;
        this.row = row;
    }

    /** Returns when this node learned the current state. */
    long sinceNanos() {
        return provenance.atNanos();
    }

    void addEvidence(Evidence evidence, Interner interner) {
        history = new EvidenceLog(history, evidence, interner);
    }
}
