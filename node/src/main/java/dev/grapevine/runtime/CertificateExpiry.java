package dev.grapevine.runtime;

import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/** Decides when a certificate chain is overdue for renewal. */
final class CertificateExpiry {
    private static final Duration MAX_NOTICE = Duration.ofDays(30);
    private static final int LEAF_FRACTION =
            5; // of the lifetime; cert-manager renews with a third left, SPIRE with half
    private static final int CA_FRACTION = 10; // SPIRE signs with a CA until a sixth is left

    private CertificateExpiry() {}

    /**
     * Returns a warning that completes "the certificate ...", or nothing if there is time left.
     *
     * @param chain the leaf, and then the intermediate CAs on its path
     */
    static Optional<String> warning(List<X509Certificate> chain, Instant now) {
        for (X509Certificate ca : chain.subList(1, chain.size()))
            if (isDue(ca, CA_FRACTION, now))
                return Optional.of("depends on the intermediate CA " + ca.getSubjectX500Principal() + ", which "
                        + expiry(ca, now) + ": renew both");
        X509Certificate leaf = chain.getFirst();
        return isDue(leaf, LEAF_FRACTION, now) ? Optional.of(expiry(leaf, now) + ": renew it") : Optional.empty();
    }

    private static boolean isDue(X509Certificate certificate, int fraction, Instant now) {
        Instant notAfter = certificate.getNotAfter().toInstant();
        Duration notice = Duration.between(certificate.getNotBefore().toInstant(), notAfter)
                .dividedBy(fraction);
        return now.plus(notice).isAfter(notAfter) && now.plus(MAX_NOTICE).isAfter(notAfter);
    }

    private static String expiry(X509Certificate certificate, Instant now) {
        Instant notAfter = certificate.getNotAfter().toInstant();
        return (now.isAfter(notAfter) ? "expired at " : "expires at ") + notAfter;
    }
}
