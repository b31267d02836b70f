package dev.grapevine.agent.health;

import dev.grapevine.Service.Check;
import dev.grapevine.Service.Health;
import dev.grapevine.agent.health.Registration.CheckSpec;
import dev.grapevine.agent.http.HttpException;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * A health check of a local service. Its status changes once a result has repeated as often as the check's thresholds
 * require. Not thread-safe, except for {@link #run}.
 */
public final class HealthCheck {
    static final int MAX_OUTPUT_CHARS = 200; // characters; the output is replicated to all members
    private static final long OUTPUT_UPDATE_INTERVAL_NANOS =
            60_000_000_000L; // between updates that change only the output

    /** The outcome of one run. */
    record Result(Health health, String output) {}

    final String id;
    final CheckSpec spec;
    final AtomicBoolean running = new AtomicBoolean();
    private final String name;
    private Health health;
    private String output;
    private int successes;
    private int failures;
    private long lastUpdateNanos = System.nanoTime(); // of the last TTL update
    private long criticalSinceNanos = System.nanoTime();
    private long outputUpdatedNanos = System.nanoTime() - OUTPUT_UPDATE_INTERVAL_NANOS;

    /** Returns the checks of a service. Those without an id are numbered as Consul does. */
    static List<HealthCheck> of(Registration registration) {
        List<CheckSpec> specs = registration.allChecks();
        long numbered = specs.stream()
                .filter(checkSpec -> !CheckSpec.isSet(checkSpec.serviceId()))
                .count();
        List<HealthCheck> checks = new ArrayList<>();
        for (CheckSpec checkSpec : specs) {
            String id = checkSpec.explicitId();
            if (id == null)
                id = "service:" + registration.serviceId() + (numbered == 1 ? "" : ":" + (checks.size() + 1));
            String name = CheckSpec.isSet(checkSpec.name())
                    ? String.valueOf(checkSpec.name())
                    : "Service '" + registration.serviceName() + "' check";
            checks.add(new HealthCheck(id, name, checkSpec));
        }
        return checks;
    }

    private HealthCheck(String id, String name, CheckSpec spec) {
        this.id = id;
        this.name = name;
        this.spec = spec;
        this.health = parseHealth(spec.status(), Health.CRITICAL);
        this.output = spec.notes() == null ? "" : spec.notes();
    }

    public static Health parseHealth(@Nullable String text, Health defaultHealth) {
        if (text == null || text.isEmpty()) return defaultHealth;
        try {
            return Health.valueOf(text.toUpperCase(Locale.ROOT));
        } catch (IllegalArgumentException unknown) {
            throw new HttpException(400, "Status must be passing, warning or critical: '" + text + "'");
        }
    }

    /** Returns the current result, as it is replicated. */
    Check state() {
        return new Check(id, name, health, output.substring(0, Math.min(MAX_OUTPUT_CHARS, output.length())));
    }

    boolean isTtl() {
        return CheckSpec.isSet(spec.ttl());
    }

    /** Returns the interval between runs, or the TTL. */
    Duration interval() {
        return isTtl() ? spec.ttlDuration() : spec.intervalDuration();
    }

    /** Takes over the state of the same check from an earlier registration. */
    void resume(HealthCheck previous) {
        health = previous.health;
        output = previous.output;
        successes = previous.successes;
        failures = previous.failures;
        criticalSinceNanos = previous.criticalSinceNanos;
        outputUpdatedNanos = previous.outputUpdatedNanos;
    }

    /** Applies a TTL update from the service. */
    void report(Health reported, String note) {
        lastUpdateNanos = System.nanoTime();
        set(reported, note);
    }

    /** Applies the result of a run. */
    void record(Result result) {
        if (result.health() == Health.PASSING) {
            failures = 0;
            if (++successes >= atLeastOne(spec.successBeforePassing())) set(Health.PASSING, result.output());
            return;
        }
        successes = 0;
        failures++;
        int critical = atLeastOne(spec.failuresBeforeCritical());
        int warning = spec.failuresBeforeWarning() == null ? critical : atLeastOne(spec.failuresBeforeWarning());
        if (result.health() == Health.CRITICAL && failures >= critical) set(Health.CRITICAL, result.output());
        else if (failures >= warning) set(Health.WARNING, result.output());
    }

    private static int atLeastOne(@Nullable Integer number) {
        return number == null ? 1 : Math.max(1, number);
    }

    private void set(Health newHealth, String text) {
        long nowNanos = System.nanoTime();
        if (newHealth == Health.CRITICAL && health != Health.CRITICAL) criticalSinceNanos = nowNanos;
        // The output may differ on every run and each change is gossiped, so rate-limit those changes.
        if (health != newHealth
                || newHealth != Health.PASSING && nowNanos - outputUpdatedNanos >= OUTPUT_UPDATE_INTERVAL_NANOS) {
            output = text;
            outputUpdatedNanos = nowNanos;
        }
        health = newHealth;
    }

    /** Returns whether the check has been critical for longer than {@code DeregisterCriticalServiceAfter}. */
    boolean shouldDeregister() {
        Duration limit = spec.deregisterAfter();
        return limit.isPositive()
                && health == Health.CRITICAL
                && System.nanoTime() - criticalSinceNanos > limit.toNanos();
    }

    /** Turns critical if the TTL has expired. */
    void expire() {
        if (System.nanoTime() - lastUpdateNanos > interval().toNanos() && health != Health.CRITICAL)
            set(Health.CRITICAL, "TTL expired");
    }

    /** Runs the check and returns its result. May be called on any thread. */
    Result run() throws InterruptedException {
        try {
            Duration timeout = spec.timeoutDuration();
            if (CheckSpec.isSet(spec.http())) return new HttpCheck(spec).run();
            if (CheckSpec.isSet(spec.tcp())) return runTcp(String.valueOf(spec.tcp()), timeout);
            return runScript(spec.command(), timeout);
        } catch (IOException | IllegalArgumentException failure) {
            return new Result(Health.CRITICAL, describe(failure));
        }
    }

    /** Describes a failure. The JDK's own messages are often a single word or a chain of class names. */
    private String describe(Exception failure) {
        Throwable root = failure;
        while (root.getCause() != null) root = root.getCause();
        return switch (failure) {
            case SocketTimeoutException timeout ->
                "timed out after " + spec.timeoutDuration().toMillis() + " ms";
            case UnknownHostException unknown -> "unknown host " + unknown.getMessage();
            case ConnectException refused ->
                "cannot connect: " + Objects.requireNonNullElse(refused.getMessage(), "Connection refused");
            case NumberFormatException noPort -> "invalid port";
            case SSLException tls -> "TLS failed: " + root.getMessage();
            default -> "check failed: " + Objects.requireNonNullElse(failure.getMessage(), "unknown cause");
        };
    }

    private static Result runTcp(String address, Duration timeout) throws IOException {
        int colon = address.lastIndexOf(':');
        if (colon < 0) return new Result(Health.CRITICAL, address + " has no port");
        String host = address.substring(0, colon).replaceAll("^\\[|]$", "");
        try (Socket socket = new Socket()) {
            socket.connect(new InetSocketAddress(host, Integer.parseInt(address.substring(colon + 1))), (int)
                    timeout.toMillis());
            return new Result(Health.PASSING, "connected to " + address);
        }
    }

    private static Result runScript(List<String> command, Duration timeout) throws IOException, InterruptedException {
        Process process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectInput(ProcessBuilder.Redirect.from(new File("/dev/null")))
                .start();
        try {
            CompletableFuture<byte[]> output = new CompletableFuture<>();
            Thread.ofVirtual().start(() -> {
                try (InputStream in = process.getInputStream()) {
                    output.complete(in.readNBytes(4096));
                    in.transferTo(OutputStream.nullOutputStream());
                } catch (IOException closed) {
                    output.complete(new byte[0]);
                }
            });
            if (!process.waitFor(timeout.toMillis(), TimeUnit.MILLISECONDS)) {
                process.descendants().forEach(ProcessHandle::destroyForcibly);
                return new Result(Health.CRITICAL, "timed out after " + timeout.toMillis() + " ms");
            }
            // A background child process may keep the output open.
            byte[] head =
                    output.completeOnTimeout(new byte[0], 1, TimeUnit.SECONDS).join();
            String text = new String(head, StandardCharsets.UTF_8).strip();
            int code = process.exitValue();
            if (code == 0) return new Result(Health.PASSING, text);
            return new Result(code == 1 ? Health.WARNING : Health.CRITICAL, "exit " + code + ": " + text);
        } finally {
            process.destroyForcibly();
        }
    }
}
