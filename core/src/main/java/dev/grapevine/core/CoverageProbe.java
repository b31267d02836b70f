package dev.grapevine.core;

import java.util.concurrent.atomic.LongAdder;

/**
 * A rare branch of a protocol, with a count of how often this JVM has taken it. A search reports the probes that it
 * never reached, since it has shown nothing about their code. The machines only write the counts, so that no decision
 * depends on them. The constants follow the implementation, and may change in any release.
 *
 * @see Limit#crossings
 */
@SuppressWarnings("ImmutableEnumChecker") // the count is the purpose
public enum CoverageProbe {
    // ---- membership ----

    /** A member learns that it is suspected, and refutes it. */
    SUSPICION_REFUTED,
    /** A member that still runs learns that it was declared failed, as after a partition. */
    FAILURE_REFUTED,
    /** A member that still runs learns that it was forced to leave, unlisted or reaped. */
    REMOVAL_REFUTED,
    /** A member hears of a later generation of its name, as after a restart with a clock that was set back. */
    GENERATION_OVERTAKEN,
    /** A member resumes after a pause of several probe intervals. */
    LONG_PAUSE_NOTICED,
    /** Two running processes have the same name, and the younger one gives it up. */
    NAME_YIELDED,
    /** A member whose own probes fail too has been suspected or declared failed several times, and stays out. */
    QUARANTINE_BEGUN,
    /** The fault of a quarantined member has been over for the hold-down time. */
    QUARANTINE_ENDED,
    /** A third of the members become suspect at once, and at least {@link Limit#SELF_PRESERVATION_SUSPECTS}. */
    SELF_PRESERVATION_BEGUN,
    /** A member has been failed for the time after which it is reaped. */
    FAILED_MEMBER_REAPED,
    /** The seed provider no longer lists a failed member. */
    FAILED_MEMBER_UNLISTED,
    /** A member with another name runs at the address of a failed one. */
    FAILED_MEMBER_REPLACED,
    /** A member that was away for over ten minutes still lists one that left and was reaped meanwhile. */
    REAPED_MEMBER_REFUSED,

    // ---- transport ----

    /** Two members cannot reach each other, and use a third one that reaches both. */
    PATH_RELAYED,
    /** UDP between two members is blocked, and they use TCP. */
    PATH_OVER_TCP,
    /** The member through which a broadcast enters another zone of several members does not ack it. */
    GATEWAY_REPLACED,

    // ---- leaving ----

    /** A member leaves soon after it took unreplicated data from another that left. */
    ADOPTED_DATA_DRAINED,
    /** A member with unreplicated writes leaves while it reaches no member that stays. */
    DRAIN_UNCONFIRMED,

    // ---- replicated state ----

    /** A member that was away brings a new write of a key together with an old value whose tombstone was collected. */
    DELETE_REPEATED,
    /**
     * A member that was removed returns with a write to a last-writer-wins map that is older than a collected delete.
     */
    WRITE_LOST_TO_COLLECTED_DELETE,
    /** A member returns with a value that the others have deleted, and whose tombstone they have collected. */
    MISSED_DELETE_RECONCILED,
    /** A process that has written takes a new generation, as after a restart with a clock that was set back. */
    WRITES_RENUMBERED,
    /** A member restarts with node state in its data directory. */
    NODE_STATE_RESTORED,
    /** A member reads a part of another's many writes, some of which later ones have overwritten. */
    LOG_HAS_GAP,
    /** A write arrives before an earlier one of the same member. */
    UPDATES_OUT_OF_ORDER,
    /** A checkpoint lists a process that has ended, and whose values are all overwritten. */
    ORIGIN_ARCHIVED,
    /** A checkpoint is older than {@code maxSeparation}, or the history takes too much memory. */
    CHECKPOINT_FORGOTTEN,
    /** A member that is catching up asks the others to forget nothing that it still needs. */
    LAG_ANNOUNCED,
    /** Members have made checkpoints while they were apart, and meet again in time. */
    HISTORIES_MERGED,
    /** Updates of a writer that has ended have been missing for {@code maxSeparation}, and are given up. */
    GAP_CLOSED,
    /** All live members have seen a delete. */
    TOMBSTONE_COLLECTED,
    /** One key has been written by three processes that have ended, faster than its history is collected. */
    LONG_VECTOR_PRUNED,
    /** Tombstones stay for so long that another member than the first tries to collect them. */
    COLLECTION_TAKEN_OVER,
    /** A checkpoint takes over a delete in a last-writer-wins map. */
    LWW_DELETE_PACKED,
    /** A member lacks updates whose tombstones a peer has collected, and compares all entries with it. */
    RECONCILIATION_FINISHED,
    /** A key arrives from a third member during a full reconciliation. */
    RECONCILIATION_EXTENDED,
    /** The peer of a full reconciliation falls silent after the comparison. */
    RECONCILIATION_TIMED_OUT,
    /** A member returns with state after more than {@code maxSeparation}, or with that of another installation. */
    STATE_SET_ASIDE,
    /** Such a member has kept running, and has written itself. */
    OWN_WRITES_SET_ASIDE,
    /** A counter's runs were folded more than {@code maxSeparation} ago, and become one sum. */
    COUNTER_WATERMARK_RAISED,
    /** A counter is deleted by a member that lacks the run into which others are folded meanwhile. */
    FOLDED_RUN_DELETED,
    /** Four processes that changed a counter have ended, and all members agree to fold their runs. */
    COUNTER_FOLDED,
    /** A member that has written finds itself in a minority, or resumes after ten seconds. */
    COUNTER_RUNS_ENDED,
    /** The writer of a value with a time to live is gone when that ends. */
    EXPIRED_VALUE_PURGED_FOR_WRITER,
    /** A member that had node state has left, or has restarted without it. */
    NODE_STATE_EXPIRED,
    /** A peer falls silent while a member pulls a stream or a backlog from it. */
    PULL_TIMED_OUT,
    /** The live members change while a write waits for their acks. */
    WATCH_ACROSS_VIEWS,

    // ---- topics ----

    /** More is published within the retention time than the buffer for topics holds. */
    BATCH_EVICTED_EARLY,
    /** A member is away for longer than the retention of reliable messages that it has missed. */
    BATCHES_LOST,
    /** A batch of a FIFO topic arrives before an earlier one. */
    BATCH_HELD_BACK,
    /** A member gets a batch that it missed by asking for it. */
    BATCH_REPAIRED,
    /** A member's parent in a publisher's tree fails or leaves, and another neighbor has announced batches. */
    PARENT_REPLACED,
    /** A member stops waiting for a silent neighbor, after another member has fetched batches from it. */
    FETCHER_LINKED,
    /** A neighbor is two hops closer to a publisher than a member's parent. */
    TREE_SHORTENED,
    /** A comparison shows a member reliable batches of which no neighbor has told it, as after a partition. */
    TOPIC_CAUGHT_UP,
    /** A member subscribes to a topic while batches without it are on their way. */
    BATCH_BACKFILLED,

    // ---- RPC ----

    /** A request or a response, or its ack, is lost over UDP. */
    RPC_RETRANSMITTED,
    /** A request or a response overtakes an earlier one. */
    RPC_REORDERED,
    /** A member restarts after another has exchanged requests with it. */
    RPC_PEER_RESTARTED,

    // ---- rings ----

    /** A voter is asked to evict a member whose lease it has renewed later than the other voters. */
    EVICTION_AWAITS_LEASE,
    /** Two voters propose a configuration at the same time. */
    PROPOSER_YIELDED,
    /** A proposer fails or is overtaken after a voter has accepted its configuration. */
    ACCEPTED_PROPOSAL_ADOPTED,
    /** A member of an exclusive ring stops renewing its lease while a majority of the voters runs. */
    MEMBER_EVICTED,
    /** A member of an exclusive ring gets no grants for longer than its lease, and gives up its entry. */
    LEASE_RESIGNED,
    /** A member of an exclusive ring is cut off or paused for longer than its lease. */
    LEASE_EXPIRED,
    /** A voter of an exclusive ring is replaced, or one is added. */
    VOTERS_CHANGED,
    /** A voter reads from the arbiter that the ring has gone on without it. */
    VOTER_DEPOSED,
    /** A ring has more than {@link Limit#FLAT_TREE_MEMBERS} members that do not vote. */
    RENEWAL_BATCHED,
    /** A member of an exclusive ring of at least four has missed the last change, and fetches only that. */
    CONFIGURATION_CAUGHT_UP,
    /** A majority of the voters of a ring without an arbiter has restarted, while another member kept running. */
    RING_RECOVERED,
    /** All members of a ring with an arbiter have stopped, and others take it over. */
    RING_TAKEN_OVER,
    /** A member without a quorum polls one that has a quorum, a later epoch or another recovery. */
    RECOVERY_REFUSED,
    /** A member opens an exclusive ring while its first members wait out the old leases. */
    RECOVERY_JOINED_LATE,
    /** The writer of a configuration falls silent, and another voter reads from the arbiter that it was chosen. */
    CONFIGURATION_LEARNED_FROM_STORE,
    /** All voters of a ring with an arbiter fall silent, and a member without a vote replaces them. */
    VOTERS_REPLACED,
    /** A member is slow to release its keys, and a newcomer takes those of the others meanwhile. */
    HANDOFF_IN_PART,
    /** A member of a ring without a quorum is paused for over one and a half seconds. */
    CLAIM_LAPSED,
    /** A member enters a ring without a quorum that has more than {@link Limit#DIRECT_CLAIM_MEMBERS} members. */
    CLAIM_AGREED_ALONG_TREE,
    /** A member loses its keys three times within five minutes. */
    RING_MEMBER_DAMPED,

    // ---- locks, jobs and rate limits ----

    /** A lock is requested while its owner, which has not changed, waits for a member to enter the new epoch. */
    LOCK_GRANTED_BEFORE_BARRIER,
    /** A member waits for a lock that its last holder has reserved. */
    LOCK_RESERVED,
    /** The members of a group change while a lock is held. */
    HOLD_REPORTED,
    /** A member's lease ends while it waits for a lock. */
    LOCK_WAIT_RENEWED,
    /** A member's lease ends while it holds a lock. */
    LOCK_LOST,
    /** An RPC within a group fails, or reaches a member that is in another epoch. */
    GROUP_FRAME_REPEATED,
    /** A group has more than {@link Limit#FLAT_TREE_MEMBERS} members. */
    BARRIER_ALONG_TREE,
    /** A member of such a group is silent while a job or a reservation asks all members. */
    READ_BYPASSED_TREE,
    /** The members of a group change while a job or a reservation asks them all. */
    ROUND_RESTARTED,
    /** The owner of a rate limit changes while its permits are in use. */
    BUCKETS_HANDED_OVER,
    /** The owner of a rate limit is silent, or the group has no quorum. */
    BUCKET_ASKED_DIRECTLY,
    /** A job throws on one member, or that member is not ready. */
    JOB_LEFT_TO_FITTER,
    /** A run hangs, and ignores its cancellation. */
    JOB_RUN_ABANDONED,
    /** A member crashes or loses its lease while it runs a job. */
    JOB_RUN_LOST,
    /** No member can run a job for longer than its occurrences may be late. */
    JOB_MISFIRED,
    /** A job's task ends after its member has lost the lease. */
    JOB_RECORDED_AFTER_LOSS;

    private final LongAdder hits = new LongAdder();

    /** Counts that the branch was taken. */
    public void hit() {
        hits.increment();
    }

    /** Returns how often all nodes of this JVM together have taken the branch. */
    public long hits() {
        return hits.sum();
    }
}
