package dev.grapevine;

import dev.grapevine.transport.engine.Admission;
import java.nio.file.Path;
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
    private final TlsProvider provider;
    private final Admission admission;
    private final @Nullable Path denyFile;

    private TlsOptions(TlsProvider provider, Admission admission, @Nullable Path denyFile) {
        this.provider = provider;
        this.admission = admission;
        this.denyFile = denyFile;
    }

    /** Uses the certificate and the trusted CAs of one context. */
    public static TlsOptions of(SSLContext context) {
        Objects.requireNonNull(context, "context must not be null");
        return of(() -> context);
    }

    /** Uses a certificate and trusted CAs that may change while the node runs. */
    public static TlsOptions of(TlsProvider provider) {
        return new TlsOptions(Objects.requireNonNull(provider, "provider must not be null"), Admission.ANY, null);
    }

    /** Returns a copy with more patterns on the allowlist. Unless that is empty, a peer must match one. */
    public TlsOptions allow(String... patterns) {
        List<String> all = Stream.concat(admission.allow().stream(), Admission.checked(List.of(patterns)).stream())
                .toList();
        return new TlsOptions(provider, new Admission(all, admission.deny(), admission.nameRule()), denyFile);
    }

    /** Returns a copy with more patterns on the denylist. A peer must match none. */
    public TlsOptions deny(String... patterns) {
        return new TlsOptions(provider, admission.denying(Admission.checked(List.of(patterns))), denyFile);
    }

    /**
     * Returns a copy whose denylist continues in a file, with one pattern per line and comments after {@code #}. The node
     * reads it once a second, and evicts the peers that match. It must exist when the node starts.
     */
    public TlsOptions denyFile(Path file) {
        return new TlsOptions(provider, admission, Objects.requireNonNull(file, "file must not be null"));
    }

    /**
     * Returns a copy that ties each member's name to its certificate.
     *
     * @param pattern must match with the name in place of <code>{name}</code>, such as <code>{name}.orders.svc</code>
     * @throws IllegalArgumentException if it has no <code>{name}</code>, or a {@code *} next to it
     */
    public TlsOptions memberName(String pattern) {
        Admission.checkedNameRule(pattern);
        return new TlsOptions(provider, new Admission(admission.allow(), admission.deny(), pattern), denyFile);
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
