package dev.grapevine.micrometer;

import dev.grapevine.Grapevine;
import dev.grapevine.membership.MembershipEvent.Kind;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.TimeGauge;
import io.micrometer.core.instrument.binder.MeterBinder;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.ToDoubleFunction;
import org.jspecify.annotations.Nullable;

/**
 * Publishes a node's metrics to Micrometer.
 * <pre>{@code
 * new GrapevineMetrics(node).bindTo(registry);
 * }</pre>
 *
 * <p>Every meter has a {@code node} tag. {@code grapevine.members} counts members by status, {@code
 * grapevine.member.changes} membership changes by kind, {@code grapevine.packets.bad} rejected packets by reason, and
 * {@code grapevine.sent.bytes} outgoing traffic by protocol. {@code grapevine.state.lag} is the replication lag: the
 * age of this node's oldest write that some member may lack. {@code grapevine.unhealthy} and {@code
 * grapevine.state.staleness} show the reasons and the staleness of {@link Grapevine#health}. All other values of {@link Grapevine#metrics} are
 * published under their own names.
 */
public final class GrapevineMetrics implements MeterBinder {
    private static final Set<String> GAUGES =
            Set.of("local_health", "state_keys", "state_used_bytes", "state_limit_bytes");
    private static final long CACHE_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private final Grapevine node;
    private volatile @Nullable Snapshot last;

    private record Snapshot(long atNanos, Map<String, Long> counters) {}

    public GrapevineMetrics(Grapevine node) {
        this.node = node;
    }

    @Override
    public void bindTo(MeterRegistry registry) {
        for (String metric : values().keySet()) bind(registry, metric);
        for (Kind kind : Kind.values()) changes(registry, kind);
        node.onMember(change -> changes(registry, change.kind()).increment());
        TimeGauge.builder("grapevine.state.lag", node, TimeUnit.NANOSECONDS, GrapevineMetrics::lagNanos)
                .tag("node", node.name())
                .description("Age of the oldest write of this node that some member may lack")
                .register(registry);
    }

    private void bind(MeterRegistry registry, String metric) {
        ToDoubleFunction<GrapevineMetrics> value = metrics -> metrics.values().getOrDefault(metric, 0L);
        if (metric.startsWith("members_"))
            Gauge.builder("grapevine.members", this, value)
                    .tags("node", node.name(), "status", metric.substring("members_".length()))
                    .description("Members that this node knows, itself included")
                    .register(registry);
        else if (metric.startsWith("unhealthy_"))
            Gauge.builder("grapevine.unhealthy", this, value)
                    .tags("node", node.name(), "reason", metric.substring("unhealthy_".length()))
                    .description(
                            "0 if the reason does not apply; else 1, or the number of peers whose paths have the fault")
                    .register(registry);
        else if (metric.equals("state_staleness_millis"))
            TimeGauge.builder("grapevine.state.staleness", this, TimeUnit.MILLISECONDS, value)
                    .tag("node", node.name())
                    .description("Time since this node last knew that it had all the state that a peer had")
                    .register(registry);
        else if (metric.equals("certificate_remaining_millis"))
            TimeGauge.builder("grapevine.certificate.remaining", this, TimeUnit.MILLISECONDS, value)
                    .tag("node", node.name())
                    .description("Time until this node's certificate expires; only with TLS")
                    .register(registry);
        else if (metric.startsWith("bad_packets_"))
            FunctionCounter.builder("grapevine.packets.bad", this, value)
                    .tags("node", node.name(), "reason", metric.substring("bad_packets_".length()))
                    .description("Packets rejected")
                    .register(registry);
        else if (metric.startsWith("sent_bytes_"))
            FunctionCounter.builder("grapevine.sent.bytes", this, value)
                    .tags("node", node.name(), "protocol", metric.substring("sent_bytes_".length()))
                    .description("Bytes of the messages that this node has sent")
                    .baseUnit("bytes")
                    .register(registry);
        else if (GAUGES.contains(metric))
            Gauge.builder(dotted(metric), this, value)
                    .tag("node", node.name())
                    .description(Descriptions.of(metric))
                    .register(registry);
        else
            FunctionCounter.builder(dotted(metric), this, value)
                    .tag("node", node.name())
                    .description(Descriptions.of(metric))
                    .register(registry);
    }

    private Counter changes(MeterRegistry registry, Kind kind) {
        return Counter.builder("grapevine.member.changes")
                .tags("node", node.name(), "kind", kind.name().toLowerCase(Locale.ROOT))
                .description("Membership changes by kind: joined, suspected, refuted, failed and so on")
                .register(registry);
    }

    private static String dotted(String metric) {
        return "grapevine." + metric.replace('_', '.');
    }

    private static double lagNanos(Grapevine node) {
        return node.isClosed()
                ? Double.NaN
                : node.state().status().convergence().lagNanos();
    }

    /** Caches the snapshot briefly, so that one scrape reads the node once. */
    private Map<String, Long> values() {
        Snapshot snapshot = last;
        long now = System.nanoTime();
        if (snapshot == null || now - snapshot.atNanos() > CACHE_NANOS && !node.isClosed())
            last = snapshot = new Snapshot(now, node.metrics());
        return snapshot.counters();
    }
}
