package dev.grapevine.grpc;

import io.grpc.LoadBalancer.PickResult;
import io.grpc.LoadBalancer.PickSubchannelArgs;
import io.grpc.LoadBalancer.SubchannelPicker;
import io.grpc.Status;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;

/** Picks the connection for each call, from the members and connections at one moment. Thread-safe. */
final class RingPicker extends SubchannelPicker {
    private final RingLoadBalancer.Routing routing;
    private final Map<String, PickResult> byMember;
    private final List<PickResult> withoutKey;
    private final AtomicInteger turn =
            new AtomicInteger(ThreadLocalRandom.current().nextInt());

    RingPicker(RingLoadBalancer.Routing routing, Map<String, PickResult> byMember, List<PickResult> withoutKey) {
        this.routing = routing;
        this.byMember = byMember;
        this.withoutKey = withoutKey;
    }

    @Override
    public PickResult pickSubchannel(PickSubchannelArgs call) {
        Lookup lookup = routing.lookup();
        String ring = routing.ring();
        if (withoutKey.isEmpty()) return PickResult.withError(lookup.unavailable("is known"));
        String key = call.getCallOptions().getOption(RingLoadBalancerProvider.KEY);
        if (key == null) return withoutKey.get(Math.floorMod(turn.getAndIncrement(), withoutKey.size()));
        String owner;
        try {
            owner = routing.owners().owner(key).orElse(null);
        } catch (IllegalArgumentException e) { // a picker that throws can break the whole channel
            return PickResult.withDrop(Status.INTERNAL.withDescription("invalid ring key: " + e.getMessage()));
        }
        if (owner == null)
            return PickResult.withError(Status.UNAVAILABLE.withDescription("no live member takes part in ring " + ring
                    + ": the servers must call node.ring(\"" + ring + "\")"));
        PickResult result = byMember.get(owner);
        return result != null
                ? result
                : PickResult.withError(lookup.unavailable("is on " + owner + ", the key's owner in ring " + ring));
    }
}
