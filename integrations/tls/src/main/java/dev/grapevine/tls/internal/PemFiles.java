package dev.grapevine.tls.internal;

import dev.grapevine.runtime.CertifiedKey;
import dev.grapevine.runtime.PathContext;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.openssl.PEMEncryptedKeyPair;
import org.bouncycastle.openssl.PEMKeyPair;
import org.bouncycastle.openssl.PEMParser;
import org.bouncycastle.pkcs.PKCS8EncryptedPrivateKeyInfo;
import org.bouncycastle.util.io.pem.PemObject;
import org.jspecify.annotations.Nullable;

/**
 * Reads certificates and private keys from PEM files. A key is PKCS #8, PKCS #1 (RSA) or SEC 1 (EC), and not encrypted.
 * A chain may be in any order, and may share a file with the key. Certificates may also be DER or
 * PKCS #7. Bouncy Castle only parses: it is not installed as a provider.
 */
public final class PemFiles {
    private PemFiles() {}

    /**
     * Returns a TLS context; the JVM's default one if no file is given.
     *
     * @param authorities the trusted certificates; null for those that the JVM trusts
     * @param chain this side's certificate chain; null for none
     * @param key its private key
     * @throws IllegalArgumentException if a file cannot be used; the message is one line that names it
     */
    public static SSLContext context(@Nullable Path authorities, @Nullable Path chain, @Nullable Path key) {
        try {
            if (authorities == null && chain == null) return SSLContext.getDefault();
            return PathContext.of(
                    chain == null || key == null ? null : certifiedKey(chain, key), trustManager(authorities));
        } catch (IOException | GeneralSecurityException e) {
            throw new IllegalArgumentException("cannot set up TLS: " + e.getMessage(), e);
        }
    }

    private static X509ExtendedTrustManager trustManager(@Nullable Path authorities)
            throws IOException, GeneralSecurityException {
        KeyStore store = null;
        if (authorities != null) {
            store = KeyStore.getInstance("PKCS12");
            store.load(null, null);
            for (Certificate certificate : certificates(authorities))
                store.setCertificateEntry("authority-" + store.size(), certificate);
        }
        TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
        factory.init(store);
        return (X509ExtendedTrustManager) factory.getTrustManagers()[0];
    }

    /** Returns the certificates in a file, at least one. */
    public static Certificate[] certificates(Path file) {
        List<Certificate> certificates = new ArrayList<>();
        byte[] content = read(file);
        try {
            PEMParser parser = parser(content);
            for (PemObject block; (block = parser.readPemObject()) != null; )
                if (block.getType().endsWith("CERTIFICATE") || block.getType().equals("PKCS7"))
                    certificates.addAll(decodeCertificates(block.getContent()));
        } catch (IOException | CertificateException | RuntimeException e) {
            throw new IllegalArgumentException(file + " has a damaged certificate", e);
        }
        String none = file + " is not a PEM file of certificates";
        try {
            if (certificates.isEmpty()) certificates.addAll(decodeCertificates(content));
        } catch (CertificateException e) {
            throw new IllegalArgumentException(none, e);
        }
        if (certificates.isEmpty()) throw new IllegalArgumentException(none);
        return certificates.toArray(Certificate[]::new);
    }

    private static Collection<? extends Certificate> decodeCertificates(byte[] der) throws CertificateException {
        return CertificateFactory.getInstance("X.509").generateCertificates(new ByteArrayInputStream(der));
    }

    /** @throws IllegalArgumentException if a file cannot be used; the message is one line that names it */
    static CertifiedKey certifiedKey(Path chain, Path key) {
        List<X509Certificate> certificates =
                Stream.of(certificates(chain)).map(X509Certificate.class::cast).toList();
        PrivateKeyInfo info = privateKeyInfo(key);
        String mismatch = key + " is not the key of any certificate in " + chain;
        Exception unreadable = null;
        for (X509Certificate certificate : certificates) {
            try {
                PrivateKey decoded = KeyFactory.getInstance(
                                certificate.getPublicKey().getAlgorithm())
                        .generatePrivate(new PKCS8EncodedKeySpec(info.getEncoded()));
                return CertifiedKey.find(decoded, certificates)
                        .orElseThrow(() -> new IllegalArgumentException(mismatch));
            } catch (IOException | GeneralSecurityException e) {
                unreadable = e; // a CA may have another kind of key
            }
        }
        throw new IllegalArgumentException(mismatch + ", or of a kind that Java does not support", unreadable);
    }

    private static PrivateKeyInfo privateKeyInfo(Path file) {
        PEMParser parser = parser(read(file));
        Exception skipped = null;
        while (true) {
            Object block;
            try {
                block = parser.readObject();
            } catch (IOException | RuntimeException e) {
                skipped = e; // such as DH parameters; the key may follow
                continue;
            }
            if (block == null)
                throw new IllegalArgumentException(
                        file + " has no PEM private key in PKCS #8, PKCS #1 or SEC 1; convert one with: openssl pkey",
                        skipped);
            if (block instanceof PrivateKeyInfo key) return key;
            if (block instanceof PEMKeyPair pair) return pair.getPrivateKeyInfo();
            if (block instanceof PKCS8EncryptedPrivateKeyInfo || block instanceof PEMEncryptedKeyPair)
                throw new IllegalArgumentException(file + " is encrypted; decrypt it with: openssl pkey -in " + file);
        }
    }

    private static PEMParser parser(byte[] content) {
        String text = new String(content, StandardCharsets.UTF_8);
        return new PEMParser(new StringReader(text.replace("\uFEFF", ""))); // some editors write a byte order mark
    }

    /** Returns the content of a file. */
    public static byte[] read(Path file) {
        try {
            return Files.readAllBytes(file);
        } catch (IOException e) {
            throw new IllegalArgumentException(file + " is not a readable file", e);
        }
    }
}
