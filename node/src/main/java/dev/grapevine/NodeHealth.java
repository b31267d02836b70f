package dev.grapevine;

import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * How well a node works, and why not; see {@link Grapevine#health}. The failure of other members is not a reason, unless
 * none is left.
 *
 * @param reasons at most one of each kind, in the order of {@link Kind}; empty if the node is healthy
 * @param staleness the time since this node last knew that it had all the replicated state that a peer had. With the
 *     LAN profile that is about a second in an idle cluster and about two in a busy one. Zero if the node is the whole
 *     cluster, or has a partial view and so no state
 */
public record NodeHealth(List<Reason> reasons, Duration staleness) {
    /** The overall status, from best to worst. */
    public enum Status {
        /** Nothing is known to be wrong. */
        HEALTHY,
        /** The node runs, but its data may be old, or it works around a fault of the network. A restart will not help. */
        DEGRADED,
        /** The node rejects operations. */
        DOWN
    }

    /** What is wrong, most serious first. */
    public enum Kind {
        /** The node was closed. */
        CLOSED,
        /** Another node has this node's name, and keeps it out of the cluster. */
        NAME_CONFLICT,
        /** The node has seeds or a seed provider, and no seed has ever responded, or only other newcomers. */
        NOT_JOINED,
        /** The node was in a cluster, and no member responds any more, or it has quarantined itself after flapping. */
        ISOLATED,
        /** The replicated state does not fit this node's heap, so the node lacks part of it. */
        STATE_OVERFLOW,
        /** The {@link NodeHealth#staleness} exceeds five probe intervals and five seconds. */
        STATE_LAGGING,
        /** A ring that this node takes part in gives it no keys: it is starting, or has lost its quorum. */
        RING_UNAVAILABLE,
        /** Calls of the {@link Arbiter} fail, so an exclusive ring stops if a member goes missing. */
        ARBITER_FAILING,
        /** In the last ten minutes the node has dropped replicated state that was older than the history of its peers. */
        STATE_SET_ASIDE,
        /** A collection is at its {@linkplain ReplicatedState#setQuota quota}, and rejects writes that would make it larger. */
        COLLECTION_FULL,
        /** The node's own TLS settings refuse its certificate, for example because it has expired. */
        CERTIFICATE_INVALID,
        /** The node's certificate has less than a fifth of its lifetime left, and less than 30 days. */
        CERTIFICATE_EXPIRING,
        /** A changed certificate, key, CA or denylist cannot be used, so the node keeps the previous one. */
        TLS_RELOAD_FAILED,
        /** The advertised host or interface name has no address yet, so the node advertises a local one. */
        ADDRESS_UNRESOLVED,
        /** Some members are reached only through another member. */
        RELAYED,
        /** UDP does not work to some members. */
        UDP_BLOCKED,
        /** TCP does not work to some members. */
        TCP_BLOCKED,
        /** Large UDP packets to some members are dropped. */
        MTU_REDUCED
    }

    /**
     * One thing that is wrong.
     *
     * @param members the names of the peers whose paths have the fault, sorted; empty if it concerns this node as a whole
     * @param message one line for an operator, with the remedy
     */
    public record Reason(Kind kind, List<String> members, String message) {
        public Reason {
            members = List.copyOf(members);
        }
    }

    public NodeHealth {
        reasons = reasons.stream().sorted(Comparator.comparing(Reason::kind)).toList();
    }

    /** Returns {@code DOWN} if the node is closed or has a name conflict, and {@code DEGRADED} for any other reason. */
    public Status status() {
        if (reasons.isEmpty()) return Status.HEALTHY;
        return has(Kind.CLOSED) || has(Kind.NAME_CONFLICT) ? Status.DOWN : Status.DEGRADED;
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
