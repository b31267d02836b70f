package dev.grapevine.node.metrics;

import static dev.grapevine.node.logging.OperatorLog.LOG;

import dev.grapevine.Meters;
import dev.grapevine.Metric;
import dev.grapevine.RejectedException;
import dev.grapevine.RpcException;
import dev.grapevine.Subscription;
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

/** Polls the features for their gauges, and passes their timings to the listeners. Thread-safe. */
public final class LocalMeters implements Meters {
    /** A feature with values to poll. It must be thread-safe, and must not wait for the event loop. */
    public interface Source {
        void addTo(List<Sample> samples);
    }

    public static final String OK = "ok";
    public static final String FAILED = "failed";
    public static final String TIMED_OUT = "timed_out";

    public static final long NOT_TIMED = Long.MIN_VALUE;

    private final Driver driver;
    private final List<Source> sources = new CopyOnWriteArrayList<>();
    private final MachineMetrics machine;
    private final List<Listener> listeners = new CopyOnWriteArrayList<>();
    private boolean watchesDriver; // guarded by this

    public LocalMeters(Driver driver, NodeMachine machine) {
        this.driver = driver;
        this.machine = new MachineMetrics(driver, machine);
    }

    @Override
    public List<Sample> read(Predicate<Metric> wanted) {
        if (wanted.test(Metric.STATE_LAG)) driver.post(new StateCommand.TrackConvergence());
        List<Sample> samples = machine.read();
        for (Source source : sources) source.addTo(samples);
        return samples.stream().filter(sample -> wanted.test(sample.metric())).toList();
    }

    @Override
    public synchronized Subscription onSample(Listener listener) {
        listeners.add(Objects.requireNonNull(listener, "listener must not be null"));
        if (driver.closed().isDone()) close();
        else if (!watchesDriver) driver.closed().thenRunAsync(this::close, driver.executor()); // it may stop by itself
        watchesDriver = true;
        return () -> listeners.remove(listener);
    }

    @Override
    public void record(Metric metric, double value, String... tags) {
        if (!isObserved()) return;
        Sample sample = sample(metric, value, tags);
        for (Listener listener : listeners) {
            try {
                listener.onSample(sample);
            } catch (RuntimeException e) {
                remove(listener, e);
            }
        }
    }

    @Override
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

    /** Returns a value for a {@link Source}. */
    public static Sample sample(Metric metric, double value, String... tags) {
        return new Sample(metric, List.of(tags), value);
    }

    public static Sample sample(Metric metric, long value, String... tags) {
        return sample(metric, (double) value, tags);
    }

    public void add(Source source) {
        sources.add(source);
    }

    /** Returns who had failed or left at the last {@link #read}, for a {@link Source}. */
    public Set<String> downMembers() {
        return machine.downMembers();
    }

    public boolean isObserved() {
        return !listeners.isEmpty();
    }

    /** Returns the argument for {@link #stop}. Without a listener, neither reads the clock. */
    public long start() {
        return isObserved() ? driver.machineNanos() : NOT_TIMED;
    }

    public void stop(Metric timer, long startNanos, String... tags) {
        if (startNanos != NOT_TIMED) record(timer, (driver.machineNanos() - startNanos) / 1e9, tags);
    }

    public static String outcome(@Nullable Throwable error) {
        return switch (error) {
            case null -> OK;
            case CompletionException wrapper when wrapper.getCause() != null -> outcome(wrapper.getCause());
            case RpcException failure -> tag(failure.reason());
            case RejectedException rejected -> tag(rejected.reason());
            case TimeoutException late -> TIMED_OUT;
            default -> FAILED;
        };
    }

    public static String tag(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT);
    }

    private void remove(Listener failed, RuntimeException e) {
        if (listeners.remove(failed)) logFailure(e);
    }

    public synchronized void close() {
        for (Listener listener : List.copyOf(listeners)) {
            try {
                if (listeners.remove(listener)) listener.onClosed();
            } catch (RuntimeException e) {
                logFailure(e);
            }
        }
    }

    private static void logFailure(RuntimeException e) {
        LOG.error("a metrics listener failed and was removed", e);
    }
}
