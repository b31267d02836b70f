package dev.grapevine.spring;

import dev.grapevine.Grapevine;
import dev.grapevine.runtime.Driver;
import dev.grapevine.runtime.ExtensionHost;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.BeanFactory;

/**
 * Reads the status of {@code /actuator/health/readiness}, with a timeout. Not that of all indicators: what every instance
 * depends on would take them all out at once. Uses reflection, since the types differ between Spring Boot 3.5 and 4.
 */
final class ActuatorHealth implements Supplier<String> {
    private static final Logger LOG = LoggerFactory.getLogger(ActuatorHealth.class);
    private static final String BEAN = "healthEndpoint";
    private static final String UNKNOWN = "UNKNOWN";

    private final Driver driver;
    private final BeanFactory beans;
    private final long timeoutNanos;
    private final List<Call> stuck = new ArrayList<>(); // those that have timed out
    private long timedOutNanos;

    ActuatorHealth(Grapevine node, BeanFactory beans, Duration timeout) {
        this.driver = ExtensionHost.of(node).driver();
        this.beans = beans;
        this.timeoutNanos = TimeUnit.NANOSECONDS.convert(timeout);
    }

    /** Returns a status code such as {@code UP}; {@code UNKNOWN} without Actuator or that group. Not thread-safe. */
    @Override
    public String get() {
        if (!beans.containsBean(BEAN)) return UNKNOWN;
        if (isBackingOff()) return StatusCheck.DOWN;
        Call call = new Call();
        driver.executor().execute(call);
        try {
            return call.status.get(timeoutNanos, TimeUnit.NANOSECONDS);
        } catch (TimeoutException e) {
            e.setStackTrace(call.interrupt()); // names the indicator
            LOG.warn("The readiness group did not answer within grapevine.registration.health-check-timeout", e);
            stuck.add(call);
            timedOutNanos = driver.nowNanos();
        } catch (ExecutionException e) {
            LOG.warn("The readiness group's check failed", e.getCause());
        } catch (InterruptedException e) {
            call.interrupt();
            Thread.currentThread().interrupt();
        }
        return StatusCheck.DOWN;
    }

    /** A call that never returns must not hide the recovery, but each doubles the pause, so that threads do not pile up. */
    private boolean isBackingOff() {
        stuck.removeIf(call -> call.status.isDone());
        return !stuck.isEmpty() && (driver.nowNanos() - timedOutNanos) >> (stuck.size() - 1) < timeoutNanos;
    }

    private final class Call implements Runnable {
        final CompletableFuture<String> status = driver.promise();
        private @Nullable Thread thread; // while it runs; guarded by this

        @Override
        public void run() {
            setThread(Thread.currentThread());
            try {
                status.complete(read());
            } catch (ReflectiveOperationException | RuntimeException e) {
                status.completeExceptionally(e);
            } finally {
                setThread(null);
                Thread.interrupted(); // it was meant for this call, not for the thread's next task
            }
        }

        private synchronized void setThread(@Nullable Thread running) {
            thread = running;
        }

        /** Returns where it was. */
        synchronized StackTraceElement[] interrupt() {
            if (thread == null) return new StackTraceElement[0];
            StackTraceElement[] stack = thread.getStackTrace();
            driver.interrupt(thread);
            return stack;
        }
    }

    private String read() throws ReflectiveOperationException {
        Object endpoint = beans.getBean(BEAN);
        Object path = new String[] {"readiness"};
        Object health =
                endpoint.getClass().getMethod("healthForPath", String[].class).invoke(endpoint, path);
        return health == null
                ? UNKNOWN
                : health.getClass().getMethod("getStatus").invoke(health).toString();
    }
}
