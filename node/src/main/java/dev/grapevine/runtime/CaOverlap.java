package dev.grapevine.runtime;

import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.security.auth.x500.X500Principal;
import org.jspecify.annotations.Nullable;

/**
 * The time after a CA was renewed, in which some peers still have the files that this node had before. The node then also
 * trusts its previous CAs, and presents its previous certificate to those peers. It recognizes them by their
 * {@linkplain TlsCredentials#caIds CA ids}, which only choose between its own two certificates and make it trust nothing.
 */
final class CaOverlap {
    private final TlsCredentials previous;
    private final Duration duration;
    private final long startNanos = System.nanoTime(); // setting the clock back must not prolong the trust

    private CaOverlap(TlsCredentials previous, Duration duration) {
        this.previous = previous;
        this.duration = duration;
    }

    /**
     * Begins an overlap if the certificate has changed together with the CAs, and each CA that is gone has a new one of its
     * name in its place. Whoever removes a CA in any other way means to distrust it.
     */
    static @Nullable CaOverlap between(TlsCredentials previous, TlsCredentials next, Duration duration) {
        Set<X500Principal> added = namesOfDifference(next.authorities(), previous.authorities());
        boolean isRenewal = !next.chain().getFirst().equals(previous.chain().getFirst())
                && !added.isEmpty()
                && added.containsAll(namesOfDifference(previous.authorities(), next.authorities()));
        return isRenewal && duration.isPositive() && canTakePart(previous) && canTakePart(next)
                ? new CaOverlap(previous, duration)
                : null;
    }

    private static Set<X500Principal> namesOfDifference(Set<X509Certificate> all, Set<X509Certificate> without) {
        return all.stream()
                .filter(ca -> !without.contains(ca))
                .map(X509Certificate::getSubjectX500Principal)
                .collect(Collectors.toSet());
    }

    private static boolean canTakePart(TlsCredentials credentials) {
        return credentials.context() instanceof PathContext
                && !credentials.caIds().isEmpty();
    }

    boolean isOver() {
        return Duration.ofNanos(System.nanoTime() - startNanos).compareTo(duration) >= 0;
    }

    /** Returns whether the overlap goes on after a further change, which it does not if that is one of the CAs. */
    boolean outlasts(TlsCredentials current, TlsCredentials next) {
        return canTakePart(next) && next.authorities().equals(current.authorities());
    }

    /** Returns credentials that serve both the peers with these and those with the previous ones. */
    TlsCredentials addTo(TlsCredentials current) {
        List<PathContext> both = List.of((PathContext) current.context(), (PathContext) previous.context());
        List<String> caIds =
                List.of(current.caIds().getFirst(), previous.caIds().getFirst());
        SSLContext context = PathContext.plain(
                new ChosenKeyManager(
                        both.stream()
                                .map(each -> Objects.requireNonNull(each.key))
                                .toList(),
                        engine -> Math.max(0, caIds.indexOf(String.valueOf(engine.getHandshakeApplicationProtocol())))),
                new PathTrustManager(both.stream().map(each -> each.trust).toList()));
        Set<X509Certificate> authorities = Stream.concat(
                        current.authorities().stream(), previous.authorities().stream())
                .collect(Collectors.toUnmodifiableSet());
        return new TlsCredentials(context, current.chain(), authorities, caIds, current.fault());
    }
}
