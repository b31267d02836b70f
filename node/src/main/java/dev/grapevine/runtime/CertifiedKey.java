package dev.grapevine.runtime;

import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.cert.X509Certificate;
import java.security.interfaces.RSAKey;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A private key and the certificates that came with it.
 *
 * @param chain the key's own certificate, and then the others in any order
 */
public record CertifiedKey(PrivateKey key, List<X509Certificate> chain) {
    /**
     * Finds the key's certificate among others. Of several, it takes the first that has not expired.
     *
     * @return empty if none is for this key
     */
    public static Optional<CertifiedKey> find(PrivateKey key, List<X509Certificate> certificates) {
        List<X509Certificate> own = certificates.stream()
                .filter(each -> arePair(key, each.getPublicKey()))
                .toList();
        Instant now = Instant.now();
        return Stream.concat(own.stream().filter(each -> !CertificatePath.hasExpired(each, now)), own.stream())
                .findFirst()
                .map(leaf -> new CertifiedKey(
                        key,
                        Stream.concat(Stream.of(leaf), certificates.stream())
                                .distinct()
                                .toList()));
    }

    private static boolean arePair(PrivateKey key, PublicKey publicKey) {
        if (key instanceof RSAKey one && publicKey instanceof RSAKey other)
            return one.getModulus().equals(other.getModulus());
        try {
            Signature signature = Signature.getInstance(
                    switch (key.getAlgorithm()) {
                        case "EC" -> "SHA256withECDSA";
                        case "RSA" -> "SHA256withRSA"; // in a hardware token
                        default -> key.getAlgorithm();
                    });
            signature.initSign(key);
            byte[] signed = signature.sign();
            signature.initVerify(publicKey);
            return signature.verify(signed);
        } catch (GeneralSecurityException e) {
            return false; // keys of different kinds
        }
    }

    /** Returns whether the chain leads to one of these CAs. */
    public boolean isIssuedUnder(Collection<X509Certificate> authorities) {
        return CertificatePath.find(chain, authorities, Instant.now()).isPresent();
    }

    /**
     * Returns this key with the chain to send: the path to one of these CAs in order, and then what a peer that trusts another
     * CA may need, such as a cross-certificate. Roots, duplicates and unrelated certificates would only count towards the
     * peer's limit on the length.
     */
    CertifiedKey orderedFor(Collection<X509Certificate> authorities) {
        Instant now = Instant.now();
        List<X509Certificate> candidates = CertificatePath.candidates(chain);
        return new CertifiedKey(
                key,
                CertificatePath.find(chain, authorities, now)
                        .map(path -> Stream.concat(
                                        path.withoutRoot().stream(),
                                        candidates.stream().filter(ca -> !CertificatePath.hasExpired(ca, now)))
                                .distinct()
                                .toList())
                        .orElse(candidates));
    }

    /** Leaves out the private key. */
    @Override
    public String toString() {
        return "the key of " + chain.getFirst().getSubjectX500Principal();
    }
}
