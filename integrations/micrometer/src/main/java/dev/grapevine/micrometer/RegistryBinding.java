package dev.grapevine.micrometer;

import dev.grapevine.Grapevine;
import dev.grapevine.Meters;
import dev.grapevine.Meters.Sample;
import dev.grapevine.Metric;
import dev.grapevine.Subscription;
import dev.grapevine.membership.MembershipEvent.Kind;
import dev.grapevine.runtime.ExtensionHost;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.TimeGauge;
import io.micrometer.core.instrument.Timer;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.ToDoubleFunction;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/** The meters of one node in one registry. */
final class RegistryBinding implements Meters.Listener {
    private static final Duration UPDATE_INTERVAL = Duration.ofSeconds(5);
    private static final Duration[] BUCKETS = LongStream.of(
                    250, 1_000, 2_500, 10_000, 25_000, 100_000, 250_000, 1_000_000, 2_500_000, 10_000_000)
            .mapToObj(micros -> Duration.of(micros, ChronoUnit.MICROS))
            .toArray(Duration[]::new);

    private final String node;
    private final MeterRegistry registry;
    private final PolledValues values;
    private final NameLimit recordedNames = new NameLimit();
    private final Map<Series, Meter> recorded =
            new ConcurrentHashMap<>(); // changed under this lock, which guards the rest
    private final Map<Series, Meter> polled = new HashMap<>();
    private final List<Subscription> subscriptions = new ArrayList<>();
    private boolean isClosed;

    private RegistryBinding(Grapevine node, MeterRegistry registry) {
        this.node = node.name();
        this.registry = registry;
        this.values = new PolledValues(node.meters(), registry.config().clock());
    }

    static RegistryBinding open(Grapevine node, MeterRegistry registry) {
        RegistryBinding binding = new RegistryBinding(node, registry);
        binding.keep(node.meters().onSample(binding));
        // Not on the application's executor: the meters matter most when that is stuck.
        ExtensionHost host = ExtensionHost.of(node);
        binding.keep(host.listenInternally(() -> node.onMember(change -> binding.countChanges(change.kind(), 1))));
        binding.keep(host.every(UPDATE_INTERVAL, binding::update));
        for (Kind kind : Kind.values()) binding.countChanges(kind, 0);
        binding.update();
        return binding;
    }

    private synchronized void keep(Subscription subscription) {
        if (isClosed) subscription.close();
        else subscriptions.add(subscription);
    }

    private void countChanges(Kind kind, int count) {
        onSample(new Sample(Metric.MEMBER_CHANGES, List.of(kind.name().toLowerCase(Locale.ROOT)), count));
    }

    @Override
    public void onSample(Sample sample) {
        Series series = recordedNames.seriesOf(sample);
        Meter meter = recorded.get(series);
        if (meter == null) meter = addRecorded(series);
        if (meter instanceof Timer timer) timer.record(Math.round(sample.value() * 1e9), TimeUnit.NANOSECONDS);
        else if (meter instanceof Counter counter) counter.increment(sample.value());
    }

    private synchronized @Nullable Meter addRecorded(Series series) {
        return isClosed ? null : recorded.computeIfAbsent(series, this::registerRecorded);
    }

    private Meter registerRecorded(Series series) {
        Metric metric = series.metric();
        if (metric.type() == Metric.Type.TIMER)
            return Timer.builder(metric.meterName())
                    .serviceLevelObjectives(BUCKETS)
                    .tags(tags(series))
                    .description(metric.description())
                    .register(registry);
        return Counter.builder(metric.meterName())
                .tags(tags(series))
                .description(metric.description())
                .register(registry);
    }

    /** Follows the rings, collections and services as they come and go. */
    private void update() {
        Set<Series> current = values.series(); // outside the lock, since it may wait for the event loop
        synchronized (this) {
            if (isClosed) return;
            polled.forEach((series, meter) -> {
                if (!current.contains(series)) registry.remove(meter);
            });
            polled.keySet().retainAll(current);
            for (Series series : current) polled.computeIfAbsent(series, this::registerPolled);
        }
    }

    // Micrometer refers to the values weakly. The node keeps them alive through this listener.
    private Meter registerPolled(Series series) {
        Metric metric = series.metric();
        ToDoubleFunction<PolledValues> value = all -> all.get(series);
        return switch (metric.type()) {
            case COUNTER ->
                FunctionCounter.builder(metric.meterName(), values, value)
                        .baseUnit(metric == Metric.SENT_BYTES ? "bytes" : null)
                        .tags(tags(series))
                        .description(metric.description())
                        .register(registry);
            case GAUGE, RATIO ->
                Gauge.builder(metric.meterName(), values, value)
                        .baseUnit(metric.type() == Metric.Type.RATIO ? "ratio" : null)
                        .tags(tags(series))
                        .description(metric.description())
                        .register(registry);
            case TIME_GAUGE, TIMER ->
                TimeGauge.builder(metric.meterName(), values, TimeUnit.SECONDS, value)
                        .tags(tags(series))
                        .description(metric.description())
                        .register(registry);
        };
    }

    private Tags tags(Series series) {
        Tags tags = Tags.of("node", node);
        for (int i = 0; i < series.tags().size(); i++)
            tags = tags.and(series.metric().tags().get(i), series.tags().get(i));
        return tags;
    }

    @Override
    public synchronized void onClosed() {
        isClosed = true;
        subscriptions.forEach(Subscription::close);
        subscriptions.clear();
        for (Map<Series, Meter> meters : List.of(polled, recorded)) {
            meters.values().forEach(registry::remove);
            meters.clear();
        }
    }
}
