package dev.grapevine.node;

import static dev.grapevine.node.metrics.LocalMeters.sample;

import dev.grapevine.Grapevine;
import dev.grapevine.Meters.Sample;
import dev.grapevine.Metric;
import dev.grapevine.NodeHealth;
import dev.grapevine.node.codec.DecodingFailures;
import dev.grapevine.node.health.HealthMonitor;
import dev.grapevine.node.listeners.ListenerRegistry;
import dev.grapevine.node.metrics.LocalMeters;
import dev.grapevine.node.tls.MemberTls;
import dev.grapevine.runtime.Driver;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The metrics of a node as a whole: its driver, its listeners and its health. */
record NodeMetrics(
        HealthMonitor monitor,
        Driver driver,
        ListenerRegistry listeners,
        @Nullable MemberTls tls,
        DecodingFailures failures)
        implements LocalMeters.Source {
    @Override
    public void addTo(List<Sample> samples) {
        Map<String, Long> counters = driver.metrics();
        listeners.addTo(counters);
        counters.forEach((name, count) -> samples.add(sample(Metric.valueOf(name.toUpperCase(Locale.ROOT)), count)));
        samples.add(sample(Metric.LISTENER_QUEUE_BYTES, listeners.queuedBytes()));
        samples.add(sample(Metric.DECODING_FAILURES, failures.count()));
        if (tls != null)
            samples.add(sample(
                    Metric.CERTIFICATE_REMAINING, (tls.identity().notAfterMillis() - driver.epochMillis()) / 1e3));
        NodeHealth health = monitor.health();
        samples.add(sample(Metric.STATE_STALENESS, health.staleness().toMillis() / 1e3));
        for (NodeHealth.Kind kind : NodeHealth.Kind.values()) {
            int count = health.reason(kind)
                    .map(reason -> Math.max(1, reason.members().size()))
                    .orElse(0);
            samples.add(sample(Metric.UNHEALTHY, count, LocalMeters.tag(kind.feature()), LocalMeters.tag(kind)));
        }
    }

    /** Returns the values for {@link Grapevine#metrics}: whole numbers, with the last tag in the name. */
    static Map<String, Long> flatten(LocalMeters meters) {
        Map<String, Long> values = new TreeMap<>();
        for (Sample sample : meters.read(metric -> !metric.hasNameTag() && metric != Metric.STATE_LAG)) {
            String name = sample.metric() == Metric.PACKETS_BAD ? "bad_packets" : LocalMeters.tag(sample.metric());
            if (!sample.tags().isEmpty()) name += "_" + sample.tags().getLast();
            if (sample.metric().type() == Metric.Type.TIME_GAUGE)
                values.put(name + "_millis", Math.round(sample.value() * 1e3));
            else values.put(name, Math.round(sample.value()));
        }
        return values;
    }
}
