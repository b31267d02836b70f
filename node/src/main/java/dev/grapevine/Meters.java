package dev.grapevine;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Connects a node to a metrics library, as {@code grapevine-micrometer} does. The library polls gauges and totals with
 * {@link #read}, and gets single operations through a {@link Listener}. So the node keeps no histograms, and nothing per
 * name. Each {@link Metric} comes in only one of the two ways. Thread-safe.
 */
public interface Meters {
    /**
     * One value.
     *
     * @param tags one value for each of {@link Metric#tags}
     * @param value in the unit of the metric's {@link Metric.Type}
     */
    record Sample(Metric metric, List<String> tags, double value) {
        public Sample {
            tags = List.copyOf(tags);
            if (tags.size() != metric.tags().size())
                throw new IllegalArgumentException(metric + " needs the tags " + metric.tags() + ": " + tags);
        }
    }

    /** Is called on the threads that do the work, concurrently, and never on the event loop. It must not block. */
    interface Listener {
        /** Takes a duration for a timer, or an increment for a counter. If this throws, that is logged and no more samples follow. */
        void onSample(Sample sample);

        /** Is called once when the node has stopped, before {@link Grapevine#close} returns. */
        default void onClosed() {}
    }

    /**
     * Returns the present gauges and totals. It waits at most two seconds for the event loop; after that, what only the loop
     * knows is as it last answered, and {@link Metric#EVENT_LOOP_DELAY} says for how long it has been silent.
     *
     * @param wanted selects the metrics. With {@link Metric#STATE_LAG}, the node asks for acknowledgements for a minute
     */
    List<Sample> read(Predicate<Metric> wanted);

    /** Adds a listener. If the node has stopped already, it is told so at once. */
    Subscription onSample(Listener listener);

    /** Tells the listeners an increment or a duration in seconds. It is for features in other modules, such as caches. */
    void record(Metric metric, double value, String... tags);

    /** Starts an operation, and records its duration with these tags and its outcome as the last one. */
    <T> CompletableFuture<T> time(Metric timer, Supplier<CompletableFuture<T>> operation, String... tags);
}
