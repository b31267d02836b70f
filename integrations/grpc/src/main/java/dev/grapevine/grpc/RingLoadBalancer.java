package dev.grapevine.grpc;

import static io.grpc.ConnectivityState.CONNECTING;
import static io.grpc.ConnectivityState.IDLE;
import static io.grpc.ConnectivityState.READY;
import static io.grpc.ConnectivityState.SHUTDOWN;
import static io.grpc.ConnectivityState.TRANSIENT_FAILURE;

import dev.grapevine.RingOwners;
import io.grpc.ConnectivityState;
import io.grpc.ConnectivityStateInfo;
import io.grpc.EquivalentAddressGroup;
import io.grpc.LoadBalancer;
import io.grpc.Status;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Keeps a connection to every instance, as {@code round_robin} does. Runs in the channel's synchronization context. */
final class RingLoadBalancer extends LoadBalancer {
    private static final List<ConnectivityState> BEST_FIRST = List.of(READY, CONNECTING, TRANSIENT_FAILURE);

    private final Helper helper;
    private Map<EquivalentAddressGroup, Connection> connections = new LinkedHashMap<>(); // in the resolver's order
    private @Nullable Routing routing;

    record Routing(Lookup lookup, String ring, RingOwners owners) {}

    private final class Connection {
        private final String member;
        private final Subchannel subchannel;
        private ConnectivityState state = CONNECTING;
        private PickResult pick = PickResult.withNoResult();

        Connection(EquivalentAddressGroup endpoint) {
            member = Objects.requireNonNull(endpoint.getAttributes().get(Lookup.MEMBER));
            subchannel = helper.createSubchannel(
                    CreateSubchannelArgs.newBuilder().setAddresses(endpoint).build());
            subchannel.start(this::onState);
            subchannel.requestConnection();
        }

        private void onState(ConnectivityStateInfo info) {
            ConnectivityState next = info.getState();
            if (state == SHUTDOWN || next == SHUTDOWN) return;
            if (next == IDLE || next == TRANSIENT_FAILURE) helper.refreshNameResolution();
            if (next == IDLE) subchannel.requestConnection();
            if (next == READY) set(READY, PickResult.withSubchannel(subchannel));
            else if (next == TRANSIENT_FAILURE)
                set(next, PickResult.withError(info.getStatus().augmentDescription("connecting to member " + member)));
            // A failure lasts until the connection is ready, so that calls do not wait for each new attempt (gRFC A62).
            else if (state != TRANSIENT_FAILURE) set(CONNECTING, PickResult.withNoResult());
        }

        private void set(ConnectivityState next, PickResult nextPick) {
            state = next;
            pick = nextPick;
            updatePicker();
        }

        void shutdown() {
            state = SHUTDOWN;
            subchannel.shutdown();
        }
    }

    RingLoadBalancer(Helper helper) {
        this.helper = helper;
    }

    @Override
    public Status acceptResolvedAddresses(ResolvedAddresses resolved) {
        Lookup lookup = resolved.getAttributes().get(Lookup.KEY);
        if (lookup == null)
            return reject(RingLoadBalancerProvider.POLICY + " needs a target of the form grapevine:///SERVICE");
        String ring = resolved.getLoadBalancingPolicyConfig() instanceof String name && !name.isEmpty()
                ? name
                : lookup.service();
        RingOwners owners;
        try {
            owners = RingOwners.of(ring, lookup.members());
        } catch (IllegalArgumentException e) {
            return reject(e.getMessage());
        }
        Map<EquivalentAddressGroup, Connection> before = connections;
        connections = new LinkedHashMap<>();
        for (EquivalentAddressGroup endpoint : lookup.endpoints())
            connections.computeIfAbsent(
                    endpoint, same -> before.containsKey(same) ? before.remove(same) : new Connection(same));
        routing = new Routing(lookup, ring, owners);
        updatePicker();
        before.values().forEach(Connection::shutdown); // only now does no new call pick them
        return Status.OK;
    }

    private Status reject(@Nullable String reason) {
        Status error = Status.UNAVAILABLE.withDescription(reason);
        handleNameResolutionError(error);
        return error;
    }

    private void updatePicker() {
        Routing now = routing;
        if (now == null) return;
        Map<String, PickResult> byMember = new HashMap<>();
        List<PickResult> best = List.of();
        ConnectivityState overall = TRANSIENT_FAILURE;
        for (ConnectivityState state : BEST_FIRST) {
            List<Connection> inState = connections.values().stream()
                    .filter(connection -> connection.state == state)
                    .toList();
            for (Connection connection : inState) byMember.putIfAbsent(connection.member, connection.pick);
            if (!best.isEmpty() || inState.isEmpty()) continue;
            best = inState.stream().map(connection -> connection.pick).toList();
            overall = state;
        }
        helper.updateBalancingState(overall, new RingPicker(now, byMember, best));
    }

    @Override
    public void handleNameResolutionError(Status error) {
        if (connections.isEmpty())
            helper.updateBalancingState(TRANSIENT_FAILURE, new FixedResultPicker(PickResult.withError(error)));
    }

    @Override
    public void shutdown() {
        connections.values().forEach(Connection::shutdown);
        connections.clear();
    }
}
