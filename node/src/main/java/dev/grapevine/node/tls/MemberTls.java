package dev.grapevine.node.tls;

import static dev.grapevine.node.logging.OperatorLog.LOG;

import dev.grapevine.NodeHealth;
import dev.grapevine.NodeHealth.Kind;
import dev.grapevine.NodeHealth.Reason;
import dev.grapevine.TlsOptions;
import dev.grapevine.core.PeerIdentity;
import dev.grapevine.node.tasks.PeriodicTask;
import dev.grapevine.runtime.BoundedRead;
import dev.grapevine.runtime.CertificateReloader;
import dev.grapevine.runtime.Driver;
import dev.grapevine.runtime.SharedThreads;
import dev.grapevine.runtime.SimulatedCertificates;
import dev.grapevine.runtime.StreamTls;
import dev.grapevine.runtime.TlsCredentials;
import dev.grapevine.transport.engine.Admission;
import dev.grapevine.transport.engine.Refusal;
import dev.grapevine.transport.engine.TlsCommand;
import dev.grapevine.transport.engine.TlsPeer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.Certificate;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Stream;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/** A member's side of mutual TLS: its certificate, and the rules that admit peers, with their denylist file. Thread-safe. */
public final class MemberTls implements StreamTls, NodeHealth.Check {
    private final String name;
    private final TlsOptions options;
    private final Admission configured;
    private final boolean dials;
    private final BoundedRead<List<String>> denyFile;
    private final @Nullable SimulatedCertificates simulated;
    private final CertificateReloader certificate;
    private Admission admission; // these two are used by one thread at a time
    private List<String> lastRead;
    private volatile PeerIdentity identity; // of the certificate, which is costly to parse
    private volatile List<Reason> denyFileFailure = List.of();

    /** @throws IllegalArgumentException if there is no certificate, or the denylist cannot be read */
    public MemberTls(String name, TlsOptions options, boolean dials, @Nullable SimulatedCertificates simulated) {
        this.simulated = simulated;
        denyFile = new BoundedRead<>("its file system", simulated != null, this::readDenyFile);
        this.name = name;
        this.options = options;
        configured = new Admission(
                options.allowlist(), options.denylist(), options.memberName().orElse(""));
        this.dials = dials;
        lastRead = readDenyFile();
        admission = configured.denying(lastRead);
        certificate = new CertificateReloader(
                name, "this node's certificate", options.provider(), this::faultOf, options.caOverlap(), simulated);
        identity = certificate.current().identity();
    }

    @Override
    public SSLEngine newEngine() {
        return certificate.current().newEngine();
    }

    @Override
    public PeerIdentity identify(Certificate[] accepted) {
        return certificate.current().identify(accepted);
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
        TlsCredentials credentials = certificate.current();
        return (isExpired() ? credentials.withFault(Refusal.EXPIRED.predicate()) : credentials).describe(peer, failure);
    }

    private long epochMillis() {
        return simulated == null ? System.currentTimeMillis() : simulated.epochMillis();
    }

    private boolean isExpired() {
        return epochMillis() > identity.notAfterMillis();
    }

    /** Returns the rules to start the machine with. */
    public Admission initialAdmission() {
        return admission;
    }

    @Override
    public PeerIdentity identity() {
        return identity;
    }

    @Override
    public List<Reason> reasons() {
        return Stream.concat(certificate.reasons().stream(), denyFileFailure.stream())
                .toList();
    }

    /** Polls until the driver is closed. */
    public void watch(Driver driver) {
        Consumer<TlsCommand> machine = command -> driver.submit(() -> command, outcome -> {});
        BooleanSupplier beforeReload = () -> {
            if (driver.isSuspended()) return false; // no file may be open
            reloadDenyFile(machine);
            return true;
        };
        Consumer<CertificateReloader.Renewal> onRenewal = renewal -> {
            identity = certificate.current().identity();
            machine.accept(new TlsCommand.Reauthenticate(renewal.mayTrustFewer()));
        };
        if (simulated == null) SharedThreads.awaited(certificate.watch(beforeReload, onRenewal));
        else
            PeriodicTask.start(driver, driver.executor(), CertificateReloader.INTERVAL, () -> {
                if (beforeReload.getAsBoolean()) certificate.reload(onRenewal);
            });
        driver.closed().thenRun(certificate::close);
    }

    private void reloadDenyFile(Consumer<TlsCommand> machine) {
        try {
            // A line counts for one more poll, since a file that is being rewritten may be empty for a moment.
            List<String> lines = denyFile.get();
            Admission read = configured.denying(
                    Stream.concat(lastRead.stream(), lines.stream()).distinct().toList());
            lastRead = lines;
            if (!read.equals(admission)) machine.accept(new TlsCommand.SetAdmission(read));
            admission = read;
            denyFileFailure = List.of();
        } catch (RuntimeException e) {
            Reason reason =
                    new Reason(Kind.TLS_RELOAD_FAILED, List.of(), "keeping the previous denylist: " + e.getMessage());
            if (!denyFileFailure.contains(reason)) LOG.warn("{}: {}", name, reason.message());
            denyFileFailure = List.of(reason);
        }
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

    /** Returns why a peer with the same settings would refuse this node; null if it would not. */
    private @Nullable String faultOf(TlsCredentials checked) {
        Refusal refusal = admission.check(new TlsPeer(name, checked.identity()), epochMillis());
        return refusal == null ? checked.fault() : refusal.predicate();
    }
}
