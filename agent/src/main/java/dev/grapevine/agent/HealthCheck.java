package dev.grapevine.agent;

import dev.grapevine.Service.Check;
import dev.grapevine.Service.Health;
import dev.grapevine.agent.Registration.CheckSpec;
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
 * A health check of a service on this host. A result counts once it has come as often as the check's thresholds say.
 * Only its caller's thread uses it.
 */
final class HealthCheck {
    static final int MOST_OUTPUT = 200; // characters that all members receive
    private static final long NEW_WORDS_NANOS = 60_000_000_000L; // between reports that differ in their words only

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
    private long heardNanos = System.nanoTime(); // for a time to live
    private long criticalSinceNanos = System.nanoTime();
    private long wordsNanos = System.nanoTime() - NEW_WORDS_NANOS;

    /** The checks of a service; those without an id are numbered as clients of Consul expect it. */
    static List<HealthCheck> of(Registration registration) {
        List<CheckSpec> specs = registration.allChecks();
        long numbered = specs.stream()
                .filter(each -> !CheckSpec.isSet(each.serviceId()))
                .count();
        List<HealthCheck> checks = new ArrayList<>();
        for (CheckSpec each : specs) {
            String id = each.ownId();
            if (id == null)
                id = "service:" + registration.serviceId() + (numbered == 1 ? "" : ":" + (checks.size() + 1));
            String name = CheckSpec.isSet(each.name())
                    ? String.valueOf(each.name())
                    : "Service '" + registration.serviceName() + "' check";
            checks.add(new HealthCheck(id, name, each));
        }
        return checks;
    }

    private HealthCheck(String id, String name, CheckSpec spec) {
        this.id = id;
        this.name = name;
        this.spec = spec;
        this.health = health(spec.status(), Health.CRITICAL);
        this.output = spec.notes() == null ? "" : spec.notes();
    }

    static Health health(@Nullable String text, Health otherwise) {
        if (text == null || text.isEmpty()) return otherwise;
        try {
            return Health.valueOf(text.toUpperCase(Locale.ROOT));
        } catch (IllegalArgumentException unknown) {
            throw new HttpException(400, "'" + text + "' is none of passing, warning and critical");
        }
    }

    /** The present result as all members see it. */
    Check state() {
        return new Check(id, name, health, output.substring(0, Math.min(MOST_OUTPUT, output.length())));
    }

    boolean isTimeToLive() {
        return CheckSpec.isSet(spec.ttl());
    }

    /** How long until the next run or, for a time to live, until it runs out. */
    Duration interval() {
        return isTimeToLive() ? Durations.parse(String.valueOf(spec.ttl())) : spec.period();
    }

    /** Goes on where the same check of an earlier registration was. */
    void resume(HealthCheck old) {
        health = old.health;
        output = old.output;
        successes = old.successes;
        failures = old.failures;
        criticalSinceNanos = old.criticalSinceNanos;
        wordsNanos = old.wordsNanos;
    }

    /** A service reports its own health. */
    void report(Health reported, String note) {
        heardNanos = System.nanoTime();
        set(reported, note);
    }

    /** Applies the result of a run. */
    void ran(Result result) {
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

    private void set(Health now, String text) {
        long time = System.nanoTime();
        if (now == Health.CRITICAL && health != Health.CRITICAL) criticalSinceNanos = time;
        // Words may change with every run, and each change goes to all members.
        if (health != now || now != Health.PASSING && time - wordsNanos >= NEW_WORDS_NANOS) {
            output = text;
            wordsNanos = time;
        }
        health = now;
    }

    /** Whether the service has been critical for so long that its owner wants it removed. */
    boolean isOver() {
        Duration most = Durations.parse(spec.deregisterCriticalServiceAfter(), Duration.ZERO);
        return most.isPositive()
                && health == Health.CRITICAL
                && System.nanoTime() - criticalSinceNanos > most.toNanos();
    }

    /** Turns critical if the service has not reported in time. */
    void expire() {
        if (System.nanoTime() - heardNanos > interval().toNanos() && health != Health.CRITICAL)
            set(Health.CRITICAL, "TTL expired");
    }

    /** Runs the check and returns its result; may be called on any thread. */
    Result run() throws InterruptedException {
        try {
            Duration timeout = spec.limit();
            if (CheckSpec.isSet(spec.http())) return new HttpCheck(spec).run();
            if (CheckSpec.isSet(spec.tcp())) return tcp(String.valueOf(spec.tcp()), timeout);
            return script(spec.command(), timeout);
        } catch (IOException | IllegalArgumentException failed) {
            return new Result(Health.CRITICAL, sentence(failed));
        }
    }

    /** The JDK's own messages are often a single word, or a chain of the names of its classes. */
    private String sentence(Exception failed) {
        Throwable root = failed;
        while (root.getCause() != null) root = root.getCause();
        return switch (failed) {
            case SocketTimeoutException late ->
                "no answer after " + spec.limit().toMillis() + " ms";
            case UnknownHostException unknown -> "unknown host " + unknown.getMessage();
            case ConnectException refused -> "nothing listens there (" + refused.getMessage() + ")";
            case NumberFormatException noPort -> "the port is no number";
            case SSLException tls -> "TLS failed: " + root.getMessage();
            default -> "the check failed: " + Objects.requireNonNullElse(failed.getMessage(), "no reason is known");
        };
    }

    private static Result tcp(String address, Duration timeout) throws IOException {
        int colon = address.lastIndexOf(':');
        if (colon < 0) return new Result(Health.CRITICAL, address + " has no port");
        String host = address.substring(0, colon).replaceAll("^\\[|]$", "");
        try (Socket socket = new Socket()) {
            socket.connect(new InetSocketAddress(host, Integer.parseInt(address.substring(colon + 1))), (int)
                    timeout.toMillis());
            return new Result(Health.PASSING, "connected to " + address);
        }
    }

    private static Result script(List<String> command, Duration timeout) throws IOException, InterruptedException {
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
                return new Result(Health.CRITICAL, "no end after " + timeout.toMillis() + " ms");
            }
            // A program that goes on in the background may keep the output open.
            byte[] start =
                    output.completeOnTimeout(new byte[0], 1, TimeUnit.SECONDS).join();
            String text = new String(start, StandardCharsets.UTF_8).strip();
            int code = process.exitValue();
            if (code == 0) return new Result(Health.PASSING, text);
            return new Result(code == 1 ? Health.WARNING : Health.CRITICAL, "exit " + code + ": " + text);
        } finally {
            process.destroyForcibly();
        }
    }
}
