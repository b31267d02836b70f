package dev.grapevine;

import dev.grapevine.transport.engine.Admission;
import java.nio.file.Path;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * Mutual TLS 1.3 (RFC 8446) between members; see {@link Grapevine.Builder#tls}. Immutable.
 *
 * <p>By default, every holder of a certificate from a trusted CA is admitted. The patterns that narrow this are compared
 * with the certificate's subject alternative names, such as {@code *.orders.svc} or {@code spiffe://example.org/orders/*}.
 * A {@code *} stands for any characters but {@code /}, {@code :} and {@code @}. Case matters only in a URI.
 */
public final class TlsOptions {
    // Several times what a kubelet needs to deliver a changed Secret, which is a minute or two.
    private static final Duration DEFAULT_CA_OVERLAP = Duration.ofMinutes(10);

    private final TlsProvider provider;
    private final Admission admission;
    private final @Nullable Path denyFile;
    private final Duration caOverlap;

    private TlsOptions(TlsProvider provider, Admission admission, @Nullable Path denyFile, Duration caOverlap) {
        this.provider = provider;
        this.admission = admission;
        this.denyFile = denyFile;
        this.caOverlap = caOverlap;
    }

    /** Uses the certificate and the trusted CAs of one context. */
    public static TlsOptions of(SSLContext context) {
        Objects.requireNonNull(context, "context must not be null");
        return of(() -> context);
    }

    /** Uses a certificate and trusted CAs that may change while the node runs. */
    public static TlsOptions of(TlsProvider provider) {
        return new TlsOptions(
                Objects.requireNonNull(provider, "provider must not be null"), Admission.ANY, null, DEFAULT_CA_OVERLAP);
    }

    /** Returns a copy with more patterns on the allowlist. Unless that is empty, a peer must match one. */
    public TlsOptions allow(String... patterns) {
        List<String> all = Stream.concat(admission.allow().stream(), Admission.checked(List.of(patterns)).stream())
                .toList();
        return new TlsOptions(
                provider, new Admission(all, admission.deny(), admission.nameRule()), denyFile, caOverlap);
    }

    /** Returns a copy with more patterns on the denylist. A peer must match none. */
    public TlsOptions deny(String... patterns) {
        return new TlsOptions(provider, admission.denying(Admission.checked(List.of(patterns))), denyFile, caOverlap);
    }

    /**
     * Returns a copy whose denylist continues in a file, with one pattern per line and comments after {@code #}. The node
     * reads it once a second, and evicts the peers that match. It must exist when the node starts.
     */
    public TlsOptions denyFile(Path file) {
        return new TlsOptions(provider, admission, Objects.requireNonNull(file, "file must not be null"), caOverlap);
    }

    /**
     * Returns a copy that ties each member's name to its certificate.
     *
     * @param pattern must match with the name in place of <code>{name}</code>, such as <code>{name}.orders.svc</code>
     * @throws IllegalArgumentException if it has no <code>{name}</code>, or a {@code *} next to it
     */
    public TlsOptions memberName(String pattern) {
        Admission.checkedNameRule(pattern);
        return new TlsOptions(
                provider, new Admission(admission.allow(), admission.deny(), pattern), denyFile, caOverlap);
    }

    /**
     * Returns a copy with another overlap after the renewal of a CA; the default is ten minutes. If the node's certificate
     * changes together with its CAs, and each CA that is gone has a new one with the same subject in its place, then the node
     * goes on trusting the previous CAs for this long, and presents its previous certificate to the peers that still have
     * those. A restart or a further change of the CAs ends the overlap. It applies to PEM files and to Spring's SSL bundles,
     * and not to an {@link SSLContext} of your own.
     *
     * @param duration longer than it takes the new files to reach all members; zero for no overlap
     * @throws IllegalArgumentException if it is negative or more than ten years
     */
    public TlsOptions caOverlap(Duration duration) {
        Objects.requireNonNull(duration, "caOverlap must not be null");
        if (duration.isNegative() || duration.compareTo(ChronoUnit.DECADES.getDuration()) > 0)
            throw new IllegalArgumentException("caOverlap must be from zero to ten years: " + duration);
        return new TlsOptions(provider, admission, denyFile, duration);
    }

    /** Returns for how long a CA stays trusted after its renewal. */
    public Duration caOverlap() {
        return caOverlap;
    }

    /** Returns the source of the certificate and the trusted CAs. */
    public TlsProvider provider() {
        return provider;
    }

    /** Returns the patterns of the allowlist. */
    public List<String> allowlist() {
        return admission.allow();
    }

    /** Returns the patterns of the denylist, without those in its file. */
    public List<String> denylist() {
        return admission.deny();
    }

    /** Returns the file in which the denylist continues, if there is one. */
    public Optional<Path> denyFile() {
        return Optional.ofNullable(denyFile);
    }

    /** Returns the pattern that ties a member's name to its certificate, if there is one. */
    public Optional<String> memberName() {
        return Optional.of(admission.nameRule()).filter(rule -> !rule.isEmpty());
    }
}
