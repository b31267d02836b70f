package dev.grapevine.agent.health;

import dev.grapevine.Service.Health;
import java.io.IOException;
import java.net.ConnectException;
import java.net.PortUnreachableException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.net.ssl.SSLException;

/** Runs the checks that contact a server or start a program. */
final class Probes {
    /** Lets a probe that has run into its own timeout report that; for UDP it is a success. */
    private static final Duration GRACE = Duration.ofSeconds(1);

    /** The threads that have outlived their timeout. A check waits for its own, so that they do not pile up. */
    private static final Map<CheckSpec, Thread> OVERDUE = new ConcurrentHashMap<>();

    private Probes() {}

    /**
     * Runs a valid check once. Blocks for about its timeout at most, even if the probe hangs where no socket's timeout
     * applies: in reading the trust store, in a name lookup, or in a handshake that arrives byte by byte.
     */
    static CheckResult run(CheckSpec spec) throws InterruptedException {
        // A script has a process of its own, which must be dead when this returns.
        if (spec.types().getFirst() == CheckType.SCRIPT) return probe(spec);
        Duration limit = spec.timeoutDuration().plus(GRACE);
        Thread earlier = OVERDUE.get(spec);
        if (earlier != null && !earlier.join(limit)) return timedOut(spec);
        FutureTask<CheckResult> task = new FutureTask<>(() -> probe(spec));
        Thread thread = Thread.ofPlatform().daemon().name("check-probe").start(task);
        try {
            return task.get(TimeUnit.NANOSECONDS.convert(limit), TimeUnit.NANOSECONDS);
        } catch (TimeoutException e) {
            OVERDUE.values().removeIf(other -> !other.isAlive());
            OVERDUE.put(spec, thread);
            return timedOut(spec);
        } catch (ExecutionException e) {
            return new CheckResult(Health.CRITICAL, "check failed: " + e.getCause());
        } finally {
            task.cancel(true);
        }
    }

    private static CheckResult timedOut(CheckSpec spec) {
        return new CheckResult(Health.CRITICAL, describe(new SocketTimeoutException(), spec));
    }

    private static CheckResult probe(CheckSpec spec) throws InterruptedException {
        try {
            return switch (spec.types().getFirst()) {
                case HTTP -> new HttpCheck(spec).run();
                case TCP -> SocketChecks.tcp(spec);
                case UDP -> SocketChecks.udp(spec);
                case SCRIPT -> new ScriptCheck(spec).run();
                case GRPC -> GrpcCheck.run(spec);
                case H2PING -> Http2Connection.ping(spec);
                case TTL, ALIAS, MAINTENANCE -> throw new IllegalArgumentException("not a probe");
            };
        } catch (IOException | RuntimeException failure) {
            return new CheckResult(Health.CRITICAL, describe(failure, spec));
        }
    }

    /** Describes a failure. The JDK's own messages are often a single word or a chain of class names. */
    private static String describe(Exception failure, CheckSpec spec) {
        Throwable root = failure;
        while (root.getCause() != null) root = root.getCause();
        return switch (failure) {
            case SocketTimeoutException timeout ->
                "timed out after " + spec.timeoutDuration().toMillis() + " ms";
            case UnknownHostException unknown -> "unknown host " + unknown.getMessage();
            case ConnectException refused ->
                "cannot connect: " + Objects.requireNonNullElse(refused.getMessage(), "Connection refused");
            case PortUnreachableException closed -> "port unreachable";
            case NumberFormatException noPort -> "invalid port";
            case SSLException tls -> "TLS failed: " + root.getMessage();
            default -> "check failed: " + Objects.requireNonNullElse(failure.getMessage(), "unknown cause");
        };
    }
}
