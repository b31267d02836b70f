package dev.grapevine.cassandra.engine;

import dev.grapevine.cassandra.CassandraEvent;
import dev.grapevine.cassandra.Endpoint;
import dev.grapevine.cassandra.EndpointState;
import dev.grapevine.cassandra.Evidence;
import dev.grapevine.cassandra.Liveness;
import dev.grapevine.core.Address;
import org.jspecify.annotations.Nullable;

/** An entry of the {@link EndpointTable}. */
final class EndpointEntry {
    final Address address;
    final long sinceNanos;
    EndpointState state;
    PhiAccrual detector = new PhiAccrual();
    Liveness liveness = Liveness.UNKNOWN;
    CassandraEvent.Down.Cause downCause = CassandraEvent.Down.Cause.FAILED; // valid while it is down
    Evidence evidence;
    long lastHeartbeatNanos; // when the heartbeat last advanced
    boolean heartbeatAdvanced;
    // The first node seen not to list this endpoint, and since when; null if all nodes list it.
    @Nullable
    Address missingAt;

    long missingNanos;

    EndpointEntry(Address address, EndpointState state, Evidence evidence, long nowNanos) {
        this.address = address;
        this.state = state;
        this.evidence = evidence;
        this.sinceNanos = nowNanos;
        this.lastHeartbeatNanos = nowNanos;
    }

    /** Returns whether the node can be up: it has not left or shut down, and is not just a saved endpoint. */
    boolean mayBeUp() {
        return state.generation() != 0 && !state.isDead() && !state.isShutDown();
    }

    Endpoint endpoint(long nowNanos) {
        return new Endpoint(address, state, liveness, evidence, detector.phi(nowNanos));
    }
}
