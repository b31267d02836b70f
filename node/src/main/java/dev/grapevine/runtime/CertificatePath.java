package dev.grapevine.runtime;

import java.security.GeneralSecurityException;
import java.security.cert.CertPathValidator;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.PKIXParameters;
import java.security.cert.TrustAnchor;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.Date;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The certificates that lead from a leaf to a trusted CA. A chain is only the leaf and a set to choose from, in any order and
 * with any extras (RFC 8446, section 4.4.2). The JDK gives up on a chain that looks ordered and is not valid, and never tells
 * which certificates it has used, so the choice is made here. Validating a path remains the JDK's work.
 *
 * @param certificates the leaf, and then each one's issuer, without the trusted CA
 */
record CertificatePath(List<X509Certificate> certificates, X509Certificate authority) {
    /**
     * Returns the valid path whose CAs expire last; if none is valid, one of the others, which shows what is wrong.
     *
     * @param chain the leaf first
     * @return empty if the signatures lead to none of the authorities
     */
    static Optional<CertificatePath> find(
            List<X509Certificate> chain, Collection<X509Certificate> authorities, Instant now) {
        List<CertificatePath> found = new ArrayList<>();
        List<X509Certificate> distinct = chain.stream().distinct().toList();
        for (X509Certificate authority : authorities)
            new CertificatePath(List.of(), authority).descend(distinct, found);
        if (found.size() < 2) return found.stream().findFirst();
        found.sort(Comparator.comparing(CertificatePath::endOfCas)
                .reversed()
                .thenComparing(path -> path.certificates.size()));
        return found.stream().filter(path -> path.isValid(now)).findFirst().or(() -> Optional.of(found.getFirst()));
    }

    /** Searches from the trusted end, so that a peer cannot make this node compute with keys that no CA has certified. */
    private void descend(List<X509Certificate> chain, List<CertificatePath> found) {
        X509Certificate issuer = certificates.isEmpty() ? authority : certificates.getFirst();
        X509Certificate leaf = chain.getFirst();
        if (hasSigned(issuer, leaf)) found.add(startingWith(leaf));
        for (X509Certificate ca : chain.subList(1, chain.size()))
            if (ca.getBasicConstraints() >= 0 && !passesThrough(ca) && hasSigned(issuer, ca))
                startingWith(ca).descend(chain, found);
    }

    private CertificatePath startingWith(X509Certificate issued) {
        return new CertificatePath(
                Stream.concat(Stream.of(issued), certificates.stream()).toList(), authority);
    }

    /** A CA is its name and its key, and may have several certificates (RFC 4158, section 2.4.2). */
    private boolean passesThrough(X509Certificate ca) {
        return Stream.concat(certificates.stream(), Stream.of(authority))
                .anyMatch(each -> each.getSubjectX500Principal().equals(ca.getSubjectX500Principal())
                        && each.getPublicKey().equals(ca.getPublicKey()));
    }

    /** Returns the certificates whose dates count, the leaf first: all but a root. */
    List<X509Certificate> withoutRoot() {
        return isRoot(authority)
                ? certificates
                : Stream.concat(certificates.stream(), Stream.of(authority)).toList();
    }

    private Instant endOfCas() {
        return withoutRoot().stream()
                .skip(1)
                .map(ca -> ca.getNotAfter().toInstant())
                .min(Comparator.naturalOrder())
                .orElse(Instant.MAX);
    }

    private boolean isValid(Instant now) {
        try {
            validate(now);
            return true;
        } catch (CertificateException e) {
            return false;
        }
    }

    /** Validates as RFC 5280 does in section 6, which leaves out the trusted CA's dates. They count here unless it is a root. */
    void validate(Instant now) throws CertificateException {
        if (certificates.getFirst().equals(authority)) return; // a self-signed leaf
        try {
            for (X509Certificate each : withoutRoot()) each.checkValidity(Date.from(now));
            PKIXParameters parameters = new PKIXParameters(Set.of(new TrustAnchor(authority, null)));
            parameters.setRevocationEnabled(false);
            parameters.setDate(Date.from(now));
            CertPathValidator.getInstance("PKIX")
                    .validate(CertificateFactory.getInstance("X.509").generateCertPath(certificates), parameters);
        } catch (GeneralSecurityException e) {
            throw new CertificateException("PKIX path validation failed: " + e.getMessage(), e);
        }
    }

    /** Returns the leaf, and the intermediate CAs of a chain that a path to any root might use, judging by their names. */
    static List<X509Certificate> candidates(List<X509Certificate> chain) {
        List<X509Certificate> found = new ArrayList<>(List.of(chain.getFirst()));
        for (int i = 0; i < found.size(); i++)
            for (X509Certificate ca : chain)
                if (namesIssuer(found.get(i), ca) && !found.contains(ca) && !isRoot(ca)) found.add(ca);
        return List.copyOf(found);
    }

    static boolean hasExpired(X509Certificate certificate, Instant now) {
        return now.isAfter(certificate.getNotAfter().toInstant());
    }

    /** The names do not tell: a CA that changes its key may certify the new one with the old. */
    private static boolean isRoot(X509Certificate certificate) {
        return hasSigned(certificate, certificate);
    }

    private static boolean namesIssuer(X509Certificate issued, X509Certificate issuer) {
        return issued.getIssuerX500Principal().equals(issuer.getSubjectX500Principal());
    }

    private static boolean hasSigned(X509Certificate issuer, X509Certificate issued) {
        if (!namesIssuer(issued, issuer)) return false;
        try {
            issued.verify(issuer.getPublicKey());
            return true;
        } catch (GeneralSecurityException e) {
            return false;
        }
    }
}
