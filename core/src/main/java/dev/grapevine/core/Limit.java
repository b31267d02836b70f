package dev.grapevine.core;

import java.util.concurrent.atomic.LongAdder;

/**
 * An internal limit, beyond which a protocol takes another branch. A simulation shrinks it, so that a short history
 * crosses it; a real node always has the default. All members of a cluster must have the same values. The constants
 * follow the implementation, and may change in any release.
 *
 * @see Limits
 */
@SuppressWarnings("ImmutableEnumChecker") // the count of crossings
public enum Limit {
    // ---- trees ----

    /**
     * The members of an exclusive ring or a group that need no tree. Beyond it, renewals, barriers and reads take one.
     */
    FLAT_TREE_MEMBERS(16, 2, Effect.DELAYS),
    /** The children of a member in the trees for small messages. */
    TREE_FANOUT(8, 2, Effect.DELAYS),

    // ---- membership ----

    /**
     * The members that a newcomer learns of over UDP: by default six packets, with short names and no tags. Beyond it,
     * joins are batched and the table takes TCP.
     */
    UDP_TABLE_MEMBERS(144, 2, Effect.DELAYS),
    /** The newcomers of one batch from which on the seed sends the table over TCP only once. */
    LARGE_JOIN_BATCH(32, 2, Effect.DELAYS),
    /** The members that return at once from which on they are announced down a tree instead of by gossip. */
    RETURN_GROUP(8, 2, Effect.DELAYS),
    /** The members in one message that compares member lists. */
    MEMBERS_PER_SUMMARY(120, 2, Effect.DELAYS),
    /** The comparisons of member lists that a member answers in one probe interval. */
    COMPARISONS_PER_INTERVAL(64, 2, Effect.DELAYS),
    /** The indirect probes that a member relays at once. */
    RELAYED_PROBES(256, 2, Effect.DELAYS),
    /** The recent suspects from which on suspicions are no longer gossiped one by one. */
    MASS_FAILURE_SUSPECTS(32, 2, Effect.DELAYS),
    /** The recent suspects from which on a member may defer declaring failures. */
    SELF_PRESERVATION_SUSPECTS(8, 2, Effect.DELAYS),
    /** The failed members that a member lists. Beyond it, it forgets the one that failed first. */
    FAILED_MEMBERS(10_000, 2, Effect.FORGETS),
    /** The members that have left and were reaped, and that a member remembers so that they do not come back. */
    REAPED_MEMBERS(1_000, 2, Effect.FORGETS),

    // ---- starting and leaving ----

    /** The members up to which each asks all others at a cold start. Beyond it, only the first by name does. */
    ALL_TO_ALL_SYNC_MEMBERS(16, 2, Effect.DELAYS),
    /** The unanswered requests of a member that asks all others at a cold start. */
    OUTSTANDING_SYNC_REQUESTS(64, 2, Effect.DELAYS),
    /** The members that a leaving one hands its writes to, if they respond. */
    DRAIN_HOLDERS(8, 2, Effect.DELAYS),

    // ---- replicated state ----

    /**
     * The memory for remembered deletes, retired origins and the ended runs of counters, unless the heap allows less.
     * Beyond it, they are forgotten before {@code maxSeparation}.
     */
    HISTORY_KIBIBYTES(65_536, 8, Effect.FORGETS),
    /** The ended runs of a counter that are folded at once. */
    COUNTER_RUNS(4, 2, Effect.DELAYS),
    /** The deletes in last-writer-wins maps that one checkpoint takes over. */
    DELETES_PER_CHECKPOINT(4_096, 2, Effect.DELAYS),
    /** The keys that the collection of tombstones visits in one input. */
    KEYS_PER_SWEEP(2_048, 2, Effect.DELAYS),
    /** The origins whose tombstones one round of collection covers. */
    ORIGINS_PER_COLLECTION(64, 2, Effect.DELAYS),
    /** The counters that a compaction visits in one input. */
    COUNTERS_PER_COMPACTION(2_048, 2, Effect.DELAYS),
    /** The steps of compaction that the members agree on at once. */
    STEPS_PER_COMPACTION(256, 2, Effect.DELAYS),
    /** The counters of which a writer remembers its open run. */
    CACHED_COUNTERS(1_024, 2, Effect.DELAYS),
    /** The additions of one element of a set by ended processes from which on they are removed. */
    ENDED_SET_SIBLINGS(4, 2, Effect.DELAYS),
    /** The keys whose time to live ends in one input. */
    EXPIRIES_PER_INPUT(1_000, 2, Effect.DELAYS),
    /** The queued writes that are applied in one input. */
    WRITES_PER_INPUT(2_048, 2, Effect.DELAYS),
    /** The rate up to which writes are broadcast, each batch counting 1 KiB. Beyond it, members pull them as a stream. */
    BROADCAST_BYTES_PER_SECOND(131_072, 2, Effect.DELAYS),
    /** The ranges of one origin's updates that wait for an earlier one. */
    BUFFERED_RANGES(1_024, 2, Effect.DELAYS),
    /** The entries up to which a store builds the index for reconciliation only when it needs it. */
    UNINDEXED_ENTRIES(16_384, 2, Effect.DELAYS),
    /** The origins that have changed lately and that gossip names first. */
    RECENT_ORIGINS(128, 2, Effect.DELAYS),
    /** The differing buckets of origins that one digest lists. */
    LISTED_BUCKETS(16, 2, Effect.DELAYS),
    /** The peers that a member pulls updates from at once. */
    PULL_SOURCES(32, 2, Effect.DELAYS),
    /** The origins that a member pulls from one peer at once. */
    ORIGINS_PER_PULL(4_096, 2, Effect.DELAYS),
    /** The pulls that a member has yet to answer. */
    WAITING_PULLS(256, 2, Effect.DELAYS),
    /** The peers that pull a member's own writes and whose progress it tracks. */
    FOLLOWERS(64, 2, Effect.DELAYS),
    /** The full reconciliations that a member serves at once. Beyond it, it drops the oldest. */
    RECONCILIATION_SESSIONS(64, 2, Effect.DELAYS),
    /** The ids that a member lists to ask for all other entries: 12 MB. It is sent the entries beyond them, too. */
    LISTED_IDS(2_000_000, 2, Effect.DELAYS),
    /** The bytes after which a message of a full reconciliation takes no further entry. */
    RECONCILIATION_BATCH_BYTES(32_768, 2, Effect.DELAYS),
    /** The requests for acks of other members' writes that a member has yet to answer. */
    FORWARDED_WATCHES(1_024, 2, Effect.DELAYS),
    /** The requests for acks that a writer has under way for one kind of wait. */
    WATCHES_PER_WAIT(8, 2, Effect.DELAYS),
    /** The waits for replication that a member has under way. */
    REPLICATION_WAITS(10_000, 2, Effect.REJECTS),

    // ---- topics ----

    /** The members up to which a publisher's tree is computed. Beyond it, grafts build the tree. */
    PRECOMPUTED_TREE_MEMBERS(1_000, 2, Effect.DELAYS),
    /** The unacked batches on one link. From an eighth of it on, and at least one, batches go reliably. */
    BATCHES_IN_FLIGHT(512, 2, Effect.DELAYS),
    /**
     * How far beyond a gap a member accepts batches. Best-effort batches may be reordered by an eighth of it. A window or
     * a request takes at most a sixteenth, since what lies beyond is dropped and must be fetched again; hence the smallest value.
     */
    BATCHES_AHEAD(8_192, 32, Effect.DELAYS),
    /** The missing batches that a member repairs one by one. It leaves the rest to anti-entropy. */
    MISSING_BATCHES(20_000, 2, Effect.DELAYS),
    /** The peers that a member remembers as having a missing batch. */
    ANNOUNCERS(8, 2, Effect.DELAYS),
    /** The batches before a pushed one that a member requests at once. */
    GAP_BATCHES(512, 2, Effect.DELAYS),
    /** The batches that a member asks for in one step of catching up. */
    BATCHES_PER_REQUEST(64, 2, Effect.DELAYS),
    /** The batches that a member sends for one request. Four times as many may wait for the window of one link. */
    BATCHES_SERVED(256, 2, Effect.DELAYS),
    /** The publishers that one message acks. */
    ACKS_PER_MESSAGE(32, 2, Effect.DELAYS),
    /** The publishers that share a hash when two members compare their batches. */
    PUBLISHERS_PER_HASH(16, 2, Effect.DELAYS),
    /**
     * The members that have lately fetched batches from a member, and that it takes as neighbors if one of its own is silent.
     * A publisher may overrun the others.
     */
    FETCHERS(32, 2, Effect.REJECTS),

    // ---- RPC and queries ----

    /** The requests and responses to one member that are sent and not acked. */
    UNACKED_RPC_FRAMES(16_384, 2, Effect.DELAYS),
    /**
     * The processes whose channels were closed, and whose last request a member remembers. Fewer must be closed while a copy
     * of a request is under way; hence the smallest value.
     */
    CLOSED_RPC_CHANNELS(10_000, 8, Effect.FORGETS),
    /** The members that a query is sent to in one input. */
    QUERY_BATCH(64, 2, Effect.DELAYS),
    /** The queries that a member has under way. */
    RUNNING_QUERIES(64, 2, Effect.REJECTS),

    // ---- rings ----

    /**
     * The members of a ring without a quorum up to which a newcomer asks each for its keys. Beyond it, they agree along
     * a tree.
     */
    DIRECT_CLAIM_MEMBERS(64, 2, Effect.DELAYS),
    /** The voters of an exclusive ring or a group. Further members own keys, and replace voters that leave or fail. */
    VOTERS(25, 3, Effect.DELAYS),
    /** The renewals that a member merges for its subtree. Further ones go straight to the voters. */
    RENEWALS_PER_BATCH(64, 2, Effect.DELAYS),
    /** The merged renewals that a member has under way. */
    RENEWAL_BATCHES(64, 2, Effect.DELAYS),

    // ---- locks, jobs and rate limits ----

    /** The messages of a group in one RPC. */
    MESSAGES_PER_FRAME(512, 2, Effect.DELAYS),
    /** The changes of owners across which an owner decides about its old keys without a barrier. */
    RETAINED_OWNER_TABLES(8, 2, Effect.DELAYS),
    /** The locks that one owner grants in an epoch. At three quarters of it, the owner asks for the next epoch. */
    LOCK_TOKENS_PER_EPOCH(1_048_576, 3, Effect.DELAYS),
    /** The application's locks that a member may hold or wait for. */
    LOCKS_PER_MEMBER(32_768, 2, Effect.REJECTS),
    /** The reservations of locks and the records of jobs that a member may know when it reserves a lock. */
    RESERVATIONS(16_384, 2, Effect.REJECTS),
    /** The requests for permits that a member has under way. It decides further ones by its share, or fails closed. */
    PENDING_CHARGES(65_536, 2, Effect.REJECTS),
    /** The requests for permits that wait at their owner for a barrier. Further ones are undecided. */
    DEFERRED_CHARGES(65_536, 2, Effect.REJECTS),

    // ---- listeners ----

    /** The changes that wait for a listener. Beyond it, those of one key are merged, so that it sees only the latest. */
    QUEUED_CHANGES(1_024, 2, Effect.FORGETS);

    /** What crossing a limit does, by design. */
    public enum Effect {
        /** Something takes longer or costs more traffic. Every guarantee holds. */
        DELAYS,
        /** A call is refused, or a loss is reported. */
        REJECTS,
        /** Something is dropped silently, so that a guarantee has an exception. */
        FORGETS
    }

    private final int defaultValue;
    private final int smallest;
    private final Effect effect;
    private final LongAdder crossings = new LongAdder();

    Limit(int defaultValue, int smallest, Effect effect) {
        this.defaultValue = defaultValue;
        this.smallest = smallest;
        this.effect = effect;
    }

    /** Returns the value on a real node, which is also the largest. */
    public int defaultValue() {
        return defaultValue;
    }

    /** Returns the smallest value with which the protocols work. */
    public int smallest() {
        return smallest;
    }

    /** Returns what crossing this limit does. */
    public Effect effect() {
        return effect;
    }

    /** Counts a crossing if {@code isCrossed}, and returns that argument, so that the call can wrap a condition. */
    public boolean crossedIf(boolean isCrossed) {
        if (isCrossed) crossings.increment();
        return isCrossed;
    }

    /** Returns how often all nodes of this JVM together have crossed this limit, like {@link CoverageProbe#hits}. */
    public long crossings() {
        return crossings.sum();
    }
}
