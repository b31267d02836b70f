package dev.grapevine.micrometer;

import dev.grapevine.Grapevine;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.util.HashMap;
import java.util.Map;

/**
 * Publishes every {@link dev.grapevine.Metric} of a node to Micrometer.
 *
 * <pre>{@code
 * new GrapevineMetrics(node).bindTo(registry);
 * }</pre>
 *
 * <p>Every meter has a {@code node} tag. A meter takes at most 64 names of topics, methods and so on; further ones are
 * merged under {@code _other}. The meters are removed when the node or this binder is closed.
 */
public final class GrapevineMetrics implements MeterBinder, AutoCloseable {
    private final Grapevine node;
    private final Map<MeterRegistry, RegistryBinding> bindings = new HashMap<>(); // guarded by this

    public GrapevineMetrics(Grapevine node) {
        this.node = node;
    }

    @Override
    public synchronized void bindTo(MeterRegistry registry) {
        bindings.computeIfAbsent(registry, absent -> RegistryBinding.open(node, registry));
    }

    /** Removes the meters from all registries. The node keeps running. */
    @Override
    public synchronized void close() {
        bindings.values().forEach(RegistryBinding::onClosed);
        bindings.clear();
    }
}
