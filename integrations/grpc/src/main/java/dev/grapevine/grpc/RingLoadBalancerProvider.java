package dev.grapevine.grpc;

import io.grpc.CallOptions;
import io.grpc.LoadBalancer;
import io.grpc.LoadBalancerProvider;
import io.grpc.NameResolver.ConfigOrError;
import io.grpc.Status;
import java.util.Map;

/**
 * The load-balancing policy {@value #POLICY}, which sends a call to the instance on the member that owns its {@link #KEY}
 * in a {@linkplain dev.grapevine.Ring ring}. gRPC finds it on the class path. It needs a {@code grapevine:///} target.
 * <pre>{@code
 * ManagedChannel channel = Grpc.newChannelBuilder("grapevine:///orders", InsecureChannelCredentials.create())
 *         .defaultLoadBalancingPolicy(RingLoadBalancerProvider.POLICY)
 *         .build();
 * OrdersGrpc.newBlockingStub(channel).withOption(RingLoadBalancerProvider.KEY, "order-7").get(request);
 * }</pre>
 *
 * <p>The ring has the service's name, unless the policy's configuration names another: <code>{"ring": "jobs"}</code>. A
 * call never goes to another member than the owner; it fails with {@code UNAVAILABLE} instead, or waits if it is
 * wait-for-ready. Ownership may be moving meanwhile, so a server that needs it checks {@link dev.grapevine.Ring#owns}.
 */
public final class RingLoadBalancerProvider extends LoadBalancerProvider {
    /** The policy's name. */
    public static final String POLICY = "grapevine_ring";

    /** The key of a call. Calls without one go to all instances in turn. */
    public static final CallOptions.Key<String> KEY = CallOptions.Key.create("dev.grapevine.key");

    private static final String RING = "ring";

    @Override
    public String getPolicyName() {
        return POLICY;
    }

    @Override
    public boolean isAvailable() {
        return true;
    }

    @Override
    public int getPriority() {
        return 5; // gRPC's default
    }

    @Override
    public LoadBalancer newLoadBalancer(LoadBalancer.Helper helper) {
        return new RingLoadBalancer(helper);
    }

    /** The parsed configuration is the ring's name, which is empty for that of the service. */
    @Override
    public ConfigOrError parseLoadBalancingPolicyConfig(Map<String, ?> config) {
        if (config.isEmpty()) return ConfigOrError.fromConfig("");
        if (config.size() == 1 && config.get(RING) instanceof String ring && !ring.isEmpty())
            return ConfigOrError.fromConfig(ring);
        return ConfigOrError.fromError(
                Status.UNAVAILABLE.withDescription(POLICY + " takes only \"ring\", the name of a ring: " + config));
    }
}
