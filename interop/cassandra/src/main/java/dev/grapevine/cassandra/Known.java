package dev.grapevine.cassandra;

import dev.grapevine.cassandra.wire.EndpointState;
import dev.grapevine.core.Address;
import org.jspecify.annotations.Nullable;

/** A node in the {@link EndpointTable}. */
final class Known {
    final Address address;
    final long sinceNanos;
    EndpointState state;
    PhiAccrual arrivals = new PhiAccrual();
    Liveness liveness = Liveness.UNKNOWN;
    Evidence evidence;
    long movedNanos; // when a newer heartbeat arrived last
    boolean hasMoved;
    // The node that did not know this one any more, and when that was; null if all do.
    @Nullable
    Address missingAt;

    long missingNanos;

    Known(Address address, EndpointState state, Evidence evidence, long nowNanos) {
        this.address = address;
        this.state = state;
        this.evidence = evidence;
        this.sinceNanos = nowNanos;
        this.movedNanos = nowNanos;
    }

    /** Whether the node may be up: it has not left, was not stopped, and somebody has heard of it. */
    boolean mayBeUp() {
        return state.generation() != 0 && !Endpoint.isDead(state) && !Endpoint.isStopped(state);
    }

    Endpoint endpoint(long nowNanos) {
        return new Endpoint(address, state, liveness, evidence, arrivals.phi(nowNanos));
    }
}
