package dev.grapevine.runtime;

import dev.grapevine.NodeHealth;
import dev.grapevine.NodeHealth.Kind;
import dev.grapevine.NodeHealth.Reason;
import dev.grapevine.TlsProvider;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.helpers.NOPLogger;

/**
 * Keeps a certificate current, that of a member or of an HTTPS server, so that a renewal needs no restart. It asks the
 * provider once a second, keeps what it has if the answer is unusable, and reports to health. Only its own threads call
 * the provider, so a lost mount blocks neither handshakes nor health. Thread-safe.
 */
public final class CertificateReloader implements NodeHealth.Check, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger("dev.grapevine.Grapevine");

    /** The time between two reloads. */
    public static final Duration INTERVAL = Duration.ofSeconds(1);

    /** @param mayTrustFewer whether a CA that was trusted may no longer be */
    public record Renewal(SSLContext context, boolean mayTrustFewer) {}

    private record Provided(SSLContext context, Set<X509Certificate> authorities) {}

    private final @Nullable SimulatedCertificates simulated;
    private final Logger log;
    private final String name;
    private final String subject;
    private final BoundedRead<Provided> provider;
    private final Function<TlsCredentials, @Nullable String> refusal;
    private final Duration caOverlap;
    private TlsCredentials loaded; // these two are used by one thread at a time
    private @Nullable CaOverlap overlap;
    private volatile TlsCredentials inUse;
    private volatile List<Reason> reasons = List.of();
    private volatile @Nullable Thread watcher;

    /**
     * @param name of the node or server, for the log and the thread
     * @param subject how health calls the certificate
     * @param refusal why peers would refuse a certificate, as the rest of a sentence about this node; null if they would not
     * @throws IllegalArgumentException if the provider has no certificate
     */
    public CertificateReloader(
            String name, String subject, TlsProvider source, Function<TlsCredentials, @Nullable String> refusal) {
        this(name, subject, source, refusal, Duration.ZERO, null);
    }

    /**
     * @param caOverlap how long a {@code CaOverlap} lasts
     * @param simulated null outside a simulation; in one, call {@link #reload} instead of {@link #watch}
     */
    public CertificateReloader(
            String name,
            String subject,
            TlsProvider source,
            Function<TlsCredentials, @Nullable String> refusal,
            Duration caOverlap,
            @Nullable SimulatedCertificates simulated) {
        this.simulated = simulated;
        this.log = simulated == null ? LOG : NOPLogger.NOP_LOGGER;
        this.name = name;
        this.subject = subject;
        this.refusal = refusal;
        this.caOverlap = caOverlap;
        provider = new BoundedRead<>(
                "the TlsProvider", simulated != null, () -> new Provided(source.context(), source.authorities()));
        loaded = check(new Provided(source.context(), source.authorities()));
        inUse = loaded;
        report(null);
    }

    public TlsCredentials current() {
        return inUse;
    }

    @Override
    public List<Reason> reasons() {
        return reasons;
    }

    /**
     * Starts a thread that reloads every second until {@link #close}, and calls both arguments. Returns that thread.
     *
     * @param beforeReload returns false to leave out this one
     */
    public Thread watch(BooleanSupplier beforeReload, Consumer<Renewal> listener) {
        Thread thread = Thread.ofPlatform().daemon().name(name + "-tls").unstarted(() -> {
            while (true) {
                LockSupport.parkNanos(INTERVAL.toNanos());
                if (watcher == null) return;
                if (beforeReload.getAsBoolean()) reload(listener);
            }
        });
        watcher = thread;
        thread.start();
        return thread;
    }

    /** Asks the provider once. Only for one thread at a time. */
    public void reload(Consumer<Renewal> listener) {
        try {
            if (overlap != null && overlap.isOver()) use(loaded, null, listener); // also if the provider fails
            renew(provider.get(), listener);
            report(null);
        } catch (RuntimeException e) {
            report(subject + " cannot be reloaded, so the previous one stays in use: " + e.getMessage());
        }
    }

    private void renew(Provided provided, Consumer<Renewal> listener) {
        boolean isSame = provided.context().equals(loaded.context());
        boolean wasAccepted = refusal.apply(loaded) == null;
        // A context may renew its certificate by itself, and one that is not valid yet will be.
        if (isSame && wasAccepted && expiryWarning().isEmpty()) return;
        TlsCredentials next = check(provided);
        if (isSame && next.chain().equals(loaded.chain())) {
            loaded = next;
            inUse = inUse.withFault(next.fault());
            return;
        }
        String fault = refusal.apply(next);
        if (fault != null && wasAccepted) throw new IllegalArgumentException("with the new one, this node " + fault);
        if (overlap != null && overlap.outlasts(loaded, next)) use(next, overlap, listener);
        else use(next, wasAccepted ? CaOverlap.between(loaded, next, caOverlap) : null, listener);
        log.info(
                "{}: reloaded TLS; the certificate is valid until {}",
                name,
                Instant.ofEpochMilli(next.identity().notAfterMillis()));
    }

    private void use(TlsCredentials next, @Nullable CaOverlap nextOverlap, Consumer<Renewal> listener) {
        Set<X509Certificate> trusted = inUse.authorities();
        inUse = nextOverlap == null ? next : nextOverlap.addTo(next);
        loaded = next;
        if (overlap != null && !overlap.equals(nextOverlap))
            log.info("{}: the overlap with the previous CA has ended", name);
        if (nextOverlap != null && !nextOverlap.equals(overlap))
            log.info(
                    "{}: the CA was renewed; the previous one stays trusted until about {} (tls.ca-overlap)",
                    name,
                    Instant.now().plus(caOverlap).truncatedTo(ChronoUnit.SECONDS));
        overlap = nextOverlap;
        listener.accept(new Renewal(
                inUse.context(), trusted.isEmpty() || !inUse.authorities().containsAll(trusted)));
    }

    private TlsCredentials check(Provided provided) {
        return simulated == null
                ? TlsCredentials.check(provided.context(), provided.authorities())
                : simulated.check(provided.context(), provided.authorities());
    }

    private Optional<String> expiryWarning() {
        Instant now = simulated == null ? Instant.now() : Instant.ofEpochMilli(simulated.epochMillis());
        return CertificateExpiry.warning(loaded.chain(), now);
    }

    private void report(@Nullable String failure) {
        List<Reason> found = new ArrayList<>();
        String fault = refusal.apply(loaded);
        if (fault != null)
            found.add(new Reason(
                    Kind.CERTIFICATE_INVALID,
                    List.of(),
                    "this node " + loaded.identity().alternativeNames() + " " + fault));
        else
            expiryWarning()
                    .ifPresent(warning ->
                            found.add(new Reason(Kind.CERTIFICATE_EXPIRING, List.of(), subject + " " + warning)));
        if (failure != null) found.add(new Reason(Kind.TLS_RELOAD_FAILED, List.of(), failure));
        for (Reason reason : found) if (!reasons.contains(reason)) log.warn("{}: {}", name, reason.message());
        reasons = List.copyOf(found);
    }

    @Override
    public void close() {
        Thread thread = watcher;
        watcher = null;
        if (thread != null) LockSupport.unpark(thread);
    }
}
