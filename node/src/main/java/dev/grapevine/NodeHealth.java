package dev.grapevine;

import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;

/**
 * How well a node works, and why not; see {@link Grapevine#health}. The failure of other members is not a reason, unless half of them are down.
 *
 * @param reasons at most one of each kind, in the order of {@link Kind}; empty if the node is healthy
 * @param staleness the time since this node last knew that it had all the replicated state that a peer had. With the
 *     LAN profile that is about a second in an idle cluster and about two in a busy one. Zero if the node is the whole
 *     cluster, or has a partial view and so no state
 * @param isReady whether the process should get requests: it has finished its initial sync, and can do its work. A node
 *     that cannot stays ready unless it has evidence that enough other replicas are, so that a common fault does not
 *     take all of them out
 */
public record NodeHealth(List<Reason> reasons, Duration staleness, boolean isReady) {
    /** The overall status, from best to worst. */
    public enum Status {
        /** Nothing is known to be wrong. */
        HEALTHY,
        /** The node runs, but a feature does not work, or works around a fault. */
        DEGRADED,
        /** The node rejects operations. */
        DOWN
    }

    /** What a reason is about. {@code NODE} stands for the process itself, and for all that has no constant of its own. */
    public enum Feature {
        NODE,
        MEMBERSHIP,
        NETWORK,
        SEEDS,
        STATE,
        RINGS,
        ARBITER,
        TOPICS,
        RPC,
        SERVICES,
        CACHES,
        COORDINATION,
        CERTIFICATES,
        DISK
    }

    /** What is wrong, most serious first. The runbook has an entry for each. */
    public enum Kind {
        /** The node was closed, has left the cluster, or has stopped because an invariant was violated. */
        CLOSED(Feature.NODE, "grapevine members --addr PEER"),
        /** The event loop has done nothing for 20 s, while the rest of the process ran. */
        EVENT_LOOP_STALLED(Feature.NODE, "jcmd PID Thread.print"),
        /** Another node has this node's name, and keeps it out of the cluster. */
        NAME_CONFLICT(Feature.MEMBERSHIP, "grapevine members --addr ADDRESS"),
        /** The node has seeds or a seed provider, and no seed has ever responded, or only other newcomers. */
        NOT_JOINED(Feature.MEMBERSHIP, "grapevine doctor SEED"),
        /** The node was in a cluster, and no member responds any more, or it has quarantined itself after flapping. */
        ISOLATED(Feature.MEMBERSHIP, "grapevine members --addr ADDRESS"),
        /** The replicated state does not fit this node's heap, so the node lacks part of it. */
        STATE_OVERFLOW(Feature.STATE, "grapevine state --addr ADDRESS"),
        /** The {@link NodeHealth#staleness} exceeds five probe intervals and five seconds. */
        STATE_LAGGING(Feature.STATE, "grapevine doctor ADDRESS"),
        /** Half of the members or more have failed, so no write reaches a quorum. An isolated node does not add this. */
        QUORUM_LOST(Feature.STATE, "grapevine members --addr ADDRESS"),
        /** For 20 s there have been members that do not respond, and yet are listed as live and may own keys. An isolated node does not add this. */
        MEMBERS_UNRESPONSIVE(Feature.MEMBERSHIP, "grapevine members --addr ADDRESS"),
        /** Writes, or waits for replication or for the initial sync, have mostly failed for 20 s. */
        REPLICATION_FAILING(Feature.STATE, "grapevine health --all --addr ADDRESS"),
        /** Writes to the data directory fail, or one has taken 20 s. */
        DISK_FAILING(Feature.DISK, "df -h DIRECTORY"),
        /** The last call of the {@link BackingStore} has failed, writes have waited 20 s for it, or it is out of date. */
        BACKING_STORE_FAILING(Feature.STATE, "grapevine health --all --addr ADDRESS"),
        /** A ring gives this node no keys, because it is starting or has lost its quorum; or requests find no owner. */
        RING_UNAVAILABLE(Feature.RINGS, "grapevine rings --addr ADDRESS"),
        /** For 20 s a listener of a ring has not returned, or a request handler has held on to a revoked key. */
        HANDOFF_STALLED(Feature.RINGS, "jcmd PID Thread.print"),
        /** A ring has a {@linkplain Ring#configWarning warning}: its members have different options, or keys stay without an owner. */
        RING_DEGRADED(Feature.RINGS, "grapevine rings --addr ADDRESS"),
        /** Calls of the {@link Arbiter} fail or are slow, so an exclusive ring stops after its grace period, or if a member goes missing. */
        ARBITER_FAILING(Feature.ARBITER, "grapevine rings --addr ADDRESS"),
        /** The last poll of a {@link SeedProvider}, at most 40 s ago, has failed or found nobody. */
        SEEDS_FAILING(Feature.SEEDS, "grapevine health --all --addr ADDRESS"),
        /** The node holds state that it has {@linkplain StateBackup#setAside set aside}, or has discarded some in the last 40 s. */
        STATE_SET_ASIDE(Feature.STATE, "grapevine state set-aside --addr ADDRESS"),
        /** In the last 40 s an audit has found that this node's values differ from those of other replicas. */
        STATE_DIVERGED(Feature.STATE, "grapevine state verify --addr ADDRESS"),
        /** In the last 40 s this node has dropped concurrent values of a multi-value map, since one key had more than 8 MiB. */
        SIBLINGS_DROPPED(Feature.STATE, "grapevine state get COLLECTION --addr ADDRESS"),
        /** For lack of memory, deletes are forgotten before {@link Grapevine.Builder#maxSeparation} has passed. */
        SEPARATION_SHORTENED(Feature.STATE, "grapevine state --addr ADDRESS"),
        /** A collection is at its {@linkplain ReplicatedState#setQuota quota}, and rejects writes that would make it larger. */
        COLLECTION_FULL(Feature.STATE, "grapevine state --addr ADDRESS"),
        /** For 20 s a subscriber has kept messages waiting without progress, or waits for delivery have mostly failed. */
        TOPIC_STALLED(Feature.TOPICS, "grapevine topics --addr ADDRESS"),
        /** In the last 40 s this node has lost messages, or has stopped waiting for a slow member. */
        MESSAGES_LOST(Feature.TOPICS, "grapevine topics --addr ADDRESS"),
        /** For 20 s most of this node's requests to some handler were shed, timed out, or found no handler. */
        RPC_FAILING(Feature.RPC, "jcmd PID Thread.print"),
        /** The last registration of a service was rejected or lost, so clients see an earlier one or none. */
        SERVICE_NOT_REGISTERED(Feature.SERVICES, "grapevine services --addr ADDRESS"),
        /** A cluster cache cannot exchange its evictions, so it may serve stale values. */
        CACHE_UNRELIABLE(Feature.CACHES, "grapevine members --addr ADDRESS"),
        /** For 20 s a member of a coordination group has not responded, so locks, jobs and rate limits wait for it. */
        COORDINATION_STALLED(Feature.COORDINATION, "grapevine rings --addr ADDRESS"),
        /** A scheduled job has been due for longer than its misfire threshold and 20 s, has been retried for an hour, or waits for clocks that were set back. */
        JOB_OVERDUE(Feature.COORDINATION, "grapevine jobs --addr ADDRESS"),
        /** A run of a scheduled job on this node takes far longer than usual, or has ignored its cancellation and still runs. */
        JOB_STUCK(Feature.COORDINATION, "jcmd PID Thread.print"),
        /** An occurrence of a scheduled job has failed for good, or was lost, timed out, cancelled or skipped, and no run has succeeded since. */
        JOB_FAILING(Feature.COORDINATION, "grapevine jobs --addr ADDRESS"),
        /** This node has held a lock for longer than expected, a minute by default, and others have asked for it. */
        LOCK_STUCK(Feature.COORDINATION, "grapevine locks --addr ADDRESS"),
        /** For 20 s a rate limiter has kept deciding without the owners of its keys, or has lacked memory. */
        RATE_LIMIT_FAILING(Feature.COORDINATION, "grapevine limits --addr ADDRESS"),
        /** Another member has a job with another schedule or other options, or a rate limiter with another limit. */
        DEFINITIONS_DIFFER(Feature.COORDINATION, "grapevine health --all --addr ADDRESS"),
        /** Another listener than a subscriber has kept events waiting for 20 s, or has lost some in the last 40 s. */
        LISTENER_STALLED(Feature.NODE, "jcmd PID Thread.print"),
        /** In the last 40 s a {@link Codec} has rejected a value or a message. */
        DECODING_FAILED(Feature.NODE, "grapevine members --addr ADDRESS"),
        /** An operation that no other kind covers has mostly failed for 20 s, or there was an internal error in the last 40 s. */
        OPERATION_FAILING(Feature.NODE, "grapevine doctor ADDRESS"),
        /** This node and some members have no encryption key in common, so they reach each other only through one that has both, or not at all. */
        KEY_MISMATCH(Feature.MEMBERSHIP, "grapevine keyring list --addr ADDRESS"),
        /** This node's certificate is refused, for example because it has expired, or it refuses that of a live member. */
        CERTIFICATE_INVALID(Feature.CERTIFICATES, "openssl x509 -noout -text -in CERTIFICATE"),
        /** The node's certificate has less than a fifth of its lifetime left, and less than 30 days. */
        CERTIFICATE_EXPIRING(Feature.CERTIFICATES, "openssl x509 -noout -dates -in CERTIFICATE"),
        /** A changed certificate, key, CA or denylist cannot be used, so the node keeps the previous one. */
        TLS_RELOAD_FAILED(Feature.CERTIFICATES, "openssl verify -CAfile CA CERTIFICATE"),
        /** The advertised host or interface name has no address yet, so the node advertises a local one. */
        ADDRESS_UNRESOLVED(Feature.NETWORK, "getent hosts NAME"),
        /** Some members are reached only through another member. */
        RELAYED(Feature.NETWORK, "grapevine doctor ADDRESS"),
        /** UDP does not work to some members. */
        UDP_BLOCKED(Feature.NETWORK, "grapevine doctor ADDRESS"),
        /** TCP does not work to some members. */
        TCP_BLOCKED(Feature.NETWORK, "grapevine doctor ADDRESS"),
        /** Large UDP packets to some members are dropped. */
        MTU_REDUCED(Feature.NETWORK, "grapevine doctor ADDRESS");

        private final Feature feature;
        private final String command;

        Kind(Feature feature, String command) {
            this.feature = feature;
            this.command = command;
        }

        /** Returns what it is about. */
        public Feature feature() {
            return feature;
        }
    }

    /**
     * One thing that is wrong.
     *
     * @param affected the names of rings, collections, topics, handlers, services, caches or peers, sorted; empty if it
     *     concerns this node as a whole
     * @param since when this node noticed this fault, on its own clock; the earliest such time of those affected
     * @param message the cause and the remedy, in one line
     * @param command what an operator should run next. Words in capitals are placeholders
     */
    public record Reason(Kind kind, List<String> affected, Instant since, String message, String command) {
        public Reason {
            affected = affected.isEmpty() ? List.of() : List.copyOf(new TreeSet<>(affected));
        }

        /** Creates a reason for a {@link Check}, with the usual command of its kind. The node sets the time. */
        public Reason(Kind kind, List<String> affected, String message) {
            this(kind, affected, Instant.EPOCH, message, kind.command);
        }

        /** Returns the feature of its kind. */
        public Feature feature() {
            return kind.feature;
        }

        /** Returns the peers whose paths have the fault; empty unless the feature is {@code NETWORK}. */
        public List<String> members() {
            return feature() == Feature.NETWORK ? affected : List.of();
        }
    }

    /** How a feature reports its health; see {@link Grapevine#onHealthCheck}. It must be thread-safe and must not block. */
    @FunctionalInterface
    public interface Check {
        /** Returns what is wrong now. The node merges reasons of the same kind. */
        List<Reason> reasons();

        /** Called once a second while the process runs, so that a check can measure time without counting pauses. */
        default void onSecond() {}
    }

    public NodeHealth {
        reasons = reasons.stream().sorted(Comparator.comparing(Reason::kind)).toList();
    }

    /** Returns {@code DOWN} if the node is not live or has a name conflict, and {@code DEGRADED} for any other reason. */
    public Status status() {
        if (reasons.isEmpty()) return Status.HEALTHY;
        return !isLive() || has(Kind.NAME_CONFLICT) ? Status.DOWN : Status.DEGRADED;
    }

    /** Returns false if the node has stopped, so that only a restart helps. It never depends on other members. */
    public boolean isLive() {
        return !has(Kind.CLOSED) && !has(Kind.EVENT_LOOP_STALLED);
    }

    /** Returns whether there is a reason of this kind. */
    public boolean has(Kind kind) {
        return reason(kind).isPresent();
    }

    /** Returns the reason of this kind, if there is one. */
    public Optional<Reason> reason(Kind kind) {
        return reasons.stream().filter(reason -> reason.kind() == kind).findFirst();
    }

    /** Returns whether reads can be trusted to be recent: the node is in its cluster, and its state does not lag. */
    public boolean isCurrent() {
        return reasons.isEmpty() || reasons.getFirst().kind().compareTo(Kind.STATE_LAGGING) > 0;
    }
}
