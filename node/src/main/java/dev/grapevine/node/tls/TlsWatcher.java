package dev.grapevine.node.tls;

import static dev.grapevine.node.logging.OperatorLog.LOG;

import dev.grapevine.NodeHealth;
import dev.grapevine.NodeHealth.Kind;
import dev.grapevine.NodeHealth.Reason;
import dev.grapevine.TlsOptions;
import dev.grapevine.core.PeerIdentity;
import dev.grapevine.runtime.CertificateExpiry;
import dev.grapevine.runtime.Driver;
import dev.grapevine.runtime.SharedThreads;
import dev.grapevine.runtime.StreamTls;
import dev.grapevine.runtime.TlsCredentials;
import dev.grapevine.transport.engine.Admission;
import dev.grapevine.transport.engine.Refusal;
import dev.grapevine.transport.engine.TlsCommand;
import dev.grapevine.transport.engine.TlsPeer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/** Keeps a node's TLS context and denylist current, and reports what is wrong with them. Thread-safe. */
public final class TlsWatcher implements StreamTls, NodeHealth.Check {
    private static final Duration INTERVAL = Duration.ofSeconds(1);

    private static final Executor READERS =
            Executors.newCachedThreadPool(SharedThreads.of(Thread.ofPlatform().name("grapevine-tls-reload")));

    private record Provided(SSLContext context, Set<X509Certificate> authorities) {}

    private final String name;
    private final TlsOptions options;
    private final Admission configured;
    private final boolean dials;
    private final BoundedRead<List<String>> denyFile =
            new BoundedRead<>("its file system", READERS, this::readDenyFile);
    private final BoundedRead<Provided> provider;
    private Admission admission; // these three are used by one thread at a time
    private Set<X509Certificate> authorities;
    private List<String> lastRead;
    private volatile TlsCredentials credentials;
    private volatile PeerIdentity identity;
    private volatile List<Reason> reasons = List.of();

    /** @throws IllegalArgumentException if there is no certificate, or the denylist cannot be read */
    public TlsWatcher(String name, TlsOptions options, boolean dials) {
        this.name = name;
        this.options = options;
        configured = new Admission(
                options.allowlist(), options.denylist(), options.memberName().orElse(""));
        this.dials = dials;
        provider = new BoundedRead<>(
                "the TlsProvider",
                READERS,
                () -> new Provided(
                        options.provider().context(), options.provider().authorities()));
        lastRead = readDenyFile();
        admission = configured.denying(lastRead);
        credentials = TlsCredentials.check(options.provider().context());
        identity = credentials.identity();
        authorities = options.provider().authorities();
        report(List.of());
    }

    @Override
    public SSLEngine newEngine() {
        return credentials.newEngine();
    }

    @Override
    public boolean dials() {
        return dials;
    }

    @Override
    public boolean isTransparent() {
        return false;
    }

    @Override
    public String describe(String peer, SSLException failure) {
        return new TlsCredentials(
                        credentials.context(),
                        credentials.chain(),
                        isExpired() ? Refusal.EXPIRED.predicate() : credentials.fault())
                .describe(peer, failure);
    }

    private boolean isExpired() {
        return System.currentTimeMillis() > identity.notAfterMillis();
    }

    /** Returns the rules to start the machine with. */
    public Admission initialAdmission() {
        return admission;
    }

    public PeerIdentity identity() {
        return identity;
    }

    @Override
    public List<Reason> reasons() {
        return reasons;
    }

    /** Polls until the driver is closed. */
    public void watch(Driver driver) {
        Thread thread = Thread.ofPlatform().daemon().name(name + "-tls").start(() -> {
            while (true) {
                LockSupport.parkNanos(INTERVAL.toNanos());
                if (driver.closed().isDone()) return;
                if (!driver.isSuspended()) poll(command -> driver.submit(() -> command, outcome -> {}));
            }
        });
        driver.closed().thenRun(() -> LockSupport.unpark(thread));
    }

    private void poll(Consumer<TlsCommand> machine) {
        List<String> errors = new ArrayList<>();
        try {
            // A line counts for one more poll, since a file that is being rewritten may be empty for a moment.
            List<String> lines = denyFile.get();
            Admission read = configured.denying(
                    Stream.concat(lastRead.stream(), lines.stream()).distinct().toList());
            lastRead = lines;
            if (!read.equals(admission)) machine.accept(new TlsCommand.SetAdmission(read));
            admission = read;
        } catch (RuntimeException e) {
            errors.add("keeping the previous denylist: " + e.getMessage());
        }
        try {
            reloadContext(machine);
        } catch (RuntimeException e) {
            errors.add("keeping the previous certificate and CAs: " + e.getMessage());
        }
        report(errors);
    }

    private List<String> readDenyFile() {
        Path file = options.denyFile().orElse(null);
        if (file == null) return List.of();
        try {
            return Admission.checked(Files.readAllLines(file).stream()
                    .map(line -> line.replaceAll("\\uFEFF|#.*", "").strip())
                    .filter(line -> !line.isEmpty())
                    .toList());
        } catch (IOException e) {
            throw new IllegalArgumentException("the denylist " + file + " is missing, or not a readable text file", e);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(file + ": " + e.getMessage(), e);
        }
    }

    private void reloadContext(Consumer<TlsCommand> machine) {
        Provided provided = provider.get();
        SSLContext context = provided.context();
        boolean isSame = context.equals(credentials.context());
        // A context may renew its certificate by itself, and one that is not valid yet will be.
        if (isSame && faultOf(credentials) == null && expiryWarning().isEmpty()) return;
        TlsCredentials next = TlsCredentials.check(context);
        if (isSame && next.chain().equals(credentials.chain())) {
            credentials = next;
            return;
        }
        String fault = faultOf(next);
        if (fault != null && faultOf(credentials) == null)
            throw new IllegalArgumentException("with the new ones, this node " + fault);
        Set<X509Certificate> trusted = provided.authorities();
        credentials = next;
        identity = next.identity();
        machine.accept(new TlsCommand.Reauthenticate(authorities.isEmpty() || !trusted.containsAll(authorities)));
        authorities = trusted;
        LOG.info("{}: reloaded TLS; the certificate is valid until {}", name, notAfter());
    }

    /** Returns why a peer with the same settings would refuse this node; null if it would not. */
    private @Nullable String faultOf(TlsCredentials checked) {
        Refusal refusal = admission.check(new TlsPeer(name, checked.identity()), System.currentTimeMillis());
        return refusal == null ? checked.fault() : refusal.predicate();
    }

    private Optional<String> expiryWarning() {
        return CertificateExpiry.warning(credentials.chain(), Instant.now());
    }

    private Instant notAfter() {
        return Instant.ofEpochMilli(identity.notAfterMillis());
    }

    private void report(List<String> errors) {
        List<Reason> found = new ArrayList<>();
        String fault = faultOf(credentials);
        if (fault != null)
            found.add(new Reason(
                    Kind.CERTIFICATE_INVALID, List.of(), "this node " + identity.alternativeNames() + " " + fault));
        else
            expiryWarning()
                    .ifPresent(warning -> found.add(
                            new Reason(Kind.CERTIFICATE_EXPIRING, List.of(), "this node's certificate " + warning)));
        if (!errors.isEmpty()) found.add(new Reason(Kind.TLS_RELOAD_FAILED, List.of(), String.join("; ", errors)));
        for (Reason reason : found) if (!reasons.contains(reason)) LOG.warn("{}: {}", name, reason.message());
        reasons = List.copyOf(found);
    }
}
