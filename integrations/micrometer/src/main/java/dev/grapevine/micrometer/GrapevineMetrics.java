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
 * Publishes the metrics of a node to Micrometer.
 *
 * <pre>{@code
 * new GrapevineMetrics(node).bindTo(registry);
 * }</pre>
 *
 * <p>Every meter has the tag {@code node}. {@code grapevine.members} counts the members by status, {@code
 * grapevine.member.changes} what happened to them by kind, {@code grapevine.packets.bad} refused packets by reason, and
 * {@code grapevine.sent.bytes} what this node sends by protocol. {@code grapevine.state.lag} is the age of the oldest
 * write of this node that some member may lack. All other counters of {@link Grapevine#metrics} follow under their own
 * names.
 */
public final class GrapevineMetrics implements MeterBinder {
    private static final Set<String> PRESENT = Set.of("local_health", "state_keys");
    private static final long FRESH_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private final Grapevine node;
    private volatile @Nullable Reading last;

    private record Reading(long atNanos, Map<String, Long> counters) {}

    public GrapevineMetrics(Grapevine node) {
        this.node = node;
    }

    @Override
    public void bindTo(MeterRegistry registry) {
        for (String counter : counters().keySet()) bind(registry, counter);
        for (Kind kind : Kind.values()) changes(registry, kind);
        node.onMember(change -> changes(registry, change.kind()).increment());
        TimeGauge.builder("grapevine.state.lag", node, TimeUnit.NANOSECONDS, GrapevineMetrics::lagNanos)
                .tag("node", node.name())
                .description("Age of the oldest write of this node that some member may lack")
                .register(registry);
    }

    private void bind(MeterRegistry registry, String counter) {
        ToDoubleFunction<GrapevineMetrics> value = metrics -> metrics.counters().getOrDefault(counter, 0L);
        if (counter.startsWith("members_"))
            Gauge.builder("grapevine.members", this, value)
                    .tags("node", node.name(), "status", counter.substring("members_".length()))
                    .description("Members that this node knows, itself included")
                    .register(registry);
        else if (counter.startsWith("bad_packets_"))
            FunctionCounter.builder("grapevine.packets.bad", this, value)
                    .tags("node", node.name(), "reason", counter.substring("bad_packets_".length()))
                    .description("Packets that this node refused")
                    .register(registry);
        else if (counter.startsWith("sent_bytes_"))
            FunctionCounter.builder("grapevine.sent.bytes", this, value)
                    .tags("node", node.name(), "protocol", counter.substring("sent_bytes_".length()))
                    .description("Bytes of the messages that this node has sent")
                    .baseUnit("bytes")
                    .register(registry);
        else if (PRESENT.contains(counter))
            Gauge.builder(dotted(counter), this, value)
                    .tag("node", node.name())
                    .description(Descriptions.of(counter))
                    .register(registry);
        else
            FunctionCounter.builder(dotted(counter), this, value)
                    .tag("node", node.name())
                    .description(Descriptions.of(counter))
                    .register(registry);
    }

    private Counter changes(MeterRegistry registry, Kind kind) {
        return Counter.builder("grapevine.member.changes")
                .tags("node", node.name(), "kind", kind.name().toLowerCase(Locale.ROOT))
                .description("What this node learned about members: joined, suspected, refuted, failed and so on")
                .register(registry);
    }

    private static String dotted(String counter) {
        return "grapevine." + counter.replace('_', '.');
    }

    private static double lagNanos(Grapevine node) {
        return node.isClosed()
                ? Double.NaN
                : node.state().status().convergence().lagNanos();
    }

    /** One reading of the node serves all meters of a scrape. */
    private Map<String, Long> counters() {
        Reading reading = last;
        long now = System.nanoTime();
        if (reading == null || now - reading.atNanos() > FRESH_NANOS && !node.isClosed())
            last = reading = new Reading(now, node.metrics());
        return reading.counters();
    }
}
