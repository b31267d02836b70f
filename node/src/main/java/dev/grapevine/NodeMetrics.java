package dev.grapevine;

import dev.grapevine.Meters.Sample;
import dev.grapevine.core.PeerIdentity;
import dev.grapevine.runtime.Driver;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/** The metrics of a node as a whole: its driver, its listeners and its health. */
record NodeMetrics(
        Grapevine node, Driver driver, ListenerRegistry listeners, MachineHealth monitor, DecodingFailures failures)
        implements Meters.Source {
    @Override
    public void addTo(List<Sample> samples) {
        Map<String, Long> counters = driver.metrics();
        listeners.addTo(counters);
        counters.forEach((name, count) ->
                samples.add(Metric.valueOf(name.toUpperCase(Locale.ROOT)).of(count)));
        samples.add(Metric.LISTENER_QUEUE_BYTES.of(listeners.queuedBytes()));
        samples.add(Metric.DECODING_FAILURES.of(failures.count()));
        PeerIdentity identity = monitor.identity();
        if (identity != null)
            samples.add(Metric.CERTIFICATE_REMAINING.of((identity.notAfterMillis() - driver.epochMillis()) / 1e3));
        NodeHealth health = node.health();
        samples.add(Metric.STATE_STALENESS.of(health.staleness().toMillis() / 1e3));
        for (NodeHealth.Kind kind : NodeHealth.Kind.values()) {
            int count = health.reason(kind)
                    .map(reason -> Math.max(1, reason.members().size()))
                    .orElse(0);
            samples.add(Metric.UNHEALTHY.of(count, Meters.tag(kind.feature()), Meters.tag(kind)));
        }
    }

    /** Returns the values for {@link Grapevine#metrics}: whole numbers, with the last tag in the name. */
    static Map<String, Long> flatten(Meters meters) {
        Map<String, Long> values = new TreeMap<>();
        for (Sample sample : meters.read(metric -> !metric.hasNameTag() && metric != Metric.STATE_LAG)) {
            String name = sample.metric() == Metric.PACKETS_BAD ? "bad_packets" : Meters.tag(sample.metric());
            if (!sample.tags().isEmpty()) name += "_" + sample.tags().getLast();
            if (sample.metric().type() == Metric.Type.TIME_GAUGE)
                values.put(name + "_millis", Math.round(sample.value() * 1e3));
            else values.put(name, Math.round(sample.value()));
        }
        return values;
    }
}
