package dev.grapevine;

import dev.grapevine.runtime.Driver;
import dev.grapevine.stack.NodeMachine;
import dev.grapevine.state.StateCommand;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeoutException;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Connects a node to a metrics library, as {@code grapevine-micrometer} does. The library polls gauges and totals with
 * {@link #read}, and gets single operations through a {@link Listener}. So the node keeps no histograms, and nothing per
 * name. Each {@link Metric} comes in only one of the two ways. Thread-safe.
 */
public final class Meters {
    /**
     * One value.
     *
     * @param tags one value for each of {@link Metric#tags}
     * @param value in the unit of the metric's {@link Metric.Type}
     */
    public record Sample(Metric metric, List<String> tags, double value) {
        public Sample {
            tags = List.copyOf(tags);
            if (tags.size() != metric.tags().size())
                throw new IllegalArgumentException(metric + " needs the tags " + metric.tags() + ": " + tags);
        }
    }

    /** Is called on the threads that do the work, concurrently, and never on the event loop. It must not block. */
    public interface Listener {
        /** Takes a duration for a timer, or an increment for a counter. If this throws, that is logged and no more samples follow. */
        void onSample(Sample sample);

        /** Is called once when the node has stopped, before {@link Grapevine#close} returns. */
        default void onClosed() {}
    }

    /** A feature with values to poll. It must be thread-safe, and must not wait for the event loop. */
    interface Source {
        void addTo(List<Sample> samples);
    }

    static final String OK = "ok";
    static final String FAILED = "failed";
    static final String TIMED_OUT = "timed_out";

    static final long NOT_TIMED = Long.MIN_VALUE;

    private final Driver driver;
    private final List<Source> sources = new CopyOnWriteArrayList<>();
    private final MachineMetrics machine;
    private final List<Listener> listeners = new CopyOnWriteArrayList<>();
    private boolean watchesDriver; // guarded by this

    Meters(Driver driver, NodeMachine machine) {
        this.driver = driver;
        this.machine = new MachineMetrics(driver, machine);
    }

    /**
     * Returns the present gauges and totals. It waits at most two seconds for the event loop; after that, what only the loop
     * knows is as it last answered, and {@link Metric#EVENT_LOOP_DELAY} says for how long it has been silent.
     *
     * @param wanted selects the metrics. With {@link Metric#STATE_LAG}, the node asks for acknowledgements for a minute
     */
    public List<Sample> read(Predicate<Metric> wanted) {
        if (wanted.test(Metric.STATE_LAG)) driver.post(new StateCommand.TrackConvergence());
        List<Sample> samples = machine.read();
        for (Source source : sources) source.addTo(samples);
        return samples.stream().filter(sample -> wanted.test(sample.metric())).toList();
    }

    /** Adds a listener. If the node has stopped already, it is told so at once. */
    public synchronized Subscription onSample(Listener listener) {
        listeners.add(Objects.requireNonNull(listener, "listener must not be null"));
        if (driver.closed().isDone()) close();
        else if (!watchesDriver) driver.closed().thenRunAsync(this::close, driver.executor()); // it may stop by itself
        watchesDriver = true;
        return () -> listeners.remove(listener);
    }

    /** Tells the listeners an increment or a duration in seconds. It is for features in other modules, such as caches. */
    public void record(Metric metric, double value, String... tags) {
        if (!isObserved()) return;
        Sample sample = metric.of(value, tags);
        for (Listener listener : listeners) {
            try {
                listener.onSample(sample);
            } catch (RuntimeException e) {
                remove(listener, e);
            }
        }
    }

    /** Starts an operation, and records its duration with these tags and its outcome as the last one. */
    public <T> CompletableFuture<T> time(Metric timer, Supplier<CompletableFuture<T>> operation, String... tags) {
        long startNanos = start();
        CompletableFuture<T> result = operation.get();
        if (startNanos != NOT_TIMED)
            result.whenComplete((value, error) -> {
                String[] all = Arrays.copyOf(tags, tags.length + 1);
                all[tags.length] = outcome(error);
                stop(timer, startNanos, all);
            });
        return result;
    }

    void add(Source source) {
        sources.add(source);
    }

    /** Returns who had failed or left at the last {@link #read}, for a {@link Source}. */
    Set<String> downMembers() {
        return machine.downMembers();
    }

    boolean isObserved() {
        return !listeners.isEmpty();
    }

    /** Returns the argument for {@link #stop}. Without a listener, neither reads the clock. */
    long start() {
        return isObserved() ? driver.machineNanos() : NOT_TIMED;
    }

    void stop(Metric timer, long startNanos, String... tags) {
        if (startNanos != NOT_TIMED) record(timer, (driver.machineNanos() - startNanos) / 1e9, tags);
    }

    static String outcome(@Nullable Throwable error) {
        return switch (error) {
            case null -> OK;
            case CompletionException wrapper when wrapper.getCause() != null -> outcome(wrapper.getCause());
            case RpcException failure -> tag(failure.reason());
            case RejectedException rejected -> tag(rejected.reason());
            case TimeoutException late -> TIMED_OUT;
            default -> FAILED;
        };
    }

    static String tag(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT);
    }

    private void remove(Listener failed, RuntimeException e) {
        if (listeners.remove(failed)) logFailure(e);
    }

    synchronized void close() {
        for (Listener listener : List.copyOf(listeners)) {
            try {
                if (listeners.remove(listener)) listener.onClosed();
            } catch (RuntimeException e) {
                logFailure(e);
            }
        }
    }

    private static void logFailure(RuntimeException e) {
        LoggerFactory.getLogger(Grapevine.class).error("a metrics listener failed and was removed", e);
    }
}
