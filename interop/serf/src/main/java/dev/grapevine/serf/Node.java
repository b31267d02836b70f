package dev.grapevine.serf;

import dev.grapevine.membership.Observation;
import dev.grapevine.serf.memberlist.PushPull;
import dev.grapevine.serf.types.Bytes;
import dev.grapevine.serf.types.NodeAddress;
import dev.grapevine.serf.types.Versions;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** One entry of the node table. */
final class Node {
    final String name;
    NodeAddress address;

    @Nullable
    Bytes meta;

    Versions versions;
    long incarnation;
    PushPull.State state = PushPull.State.DEAD;
    long stateChangeNanos;
    long lastChallengeNanos = Long.MIN_VALUE / 2; // when we last told this dead node to refute

    @Nullable
    Suspicion suspicion;

    List<Observation> failedProbe = List.of(); // the attempts of our last failed probe

    Node(String name, NodeAddress address, @Nullable Bytes meta, Versions versions) {
        this.name = name;
        this.address = address;
        this.meta = meta;
        this.versions = versions;
    }

    boolean isGone() {
        return state == PushPull.State.DEAD || state == PushPull.State.LEFT;
    }

    PushPull.NodeState toWire() {
        return new PushPull.NodeState(
                name, address.ip(), address.port(), meta, incarnation, state.ordinal(), versions.bytes());
    }
}
