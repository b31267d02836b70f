package dev.grapevine.grpc;

import dev.grapevine.Grapevine;
import io.grpc.NameResolver;
import io.grpc.NameResolverProvider;
import java.net.URI;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Resolves {@code grapevine:///SERVICE} to the {@linkplain dev.grapevine.ServiceRegistry#healthy healthy instances} of a
 * service, and updates the channel whenever they change.
 * <pre>{@code
 * NameResolverRegistry.getDefaultRegistry().register(new GrapevineNameResolverProvider(node));
 * ManagedChannel channel = Grpc.newChannelBuilder("grapevine:///orders", InsecureChannelCredentials.create())
 *         .defaultLoadBalancingPolicy("round_robin")
 *         .build();
 * }</pre>
 */
public final class GrapevineNameResolverProvider extends NameResolverProvider {
    private static final String SCHEME = "grapevine";

    private final Grapevine node;

    /** Creates a provider that looks services up on this node. */
    public GrapevineNameResolverProvider(Grapevine node) {
        this.node = Objects.requireNonNull(node, "node must not be null");
    }

    /** @throws IllegalArgumentException if the target has this scheme, and anything but a service's name after it */
    @Override
    public @Nullable NameResolver newNameResolver(URI target, NameResolver.Args args) {
        if (!SCHEME.equalsIgnoreCase(target.getScheme())) return null;
        String path = Objects.requireNonNullElse(target.getPath(), "");
        boolean hasOnlyPath =
                target.getAuthority() == null && target.getQuery() == null && target.getFragment() == null;
        if (!hasOnlyPath || !path.matches("/[^/]+"))
            throw new IllegalArgumentException("target must be grapevine:///SERVICE, with three slashes: " + target);
        return new ServiceResolver(node, path.substring(1), args);
    }

    @Override
    public String getDefaultScheme() {
        return SCHEME;
    }

    @Override
    protected boolean isAvailable() {
        return true;
    }

    /** Below that of DNS, which stays the resolver of targets without a scheme. */
    @Override
    protected int priority() {
        return 4;
    }
}
