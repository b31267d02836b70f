package dev.grapevine.tls.internal;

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
import java.security.PublicKey;
import java.security.Signature;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.interfaces.RSAKey;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.openssl.PEMEncryptedKeyPair;
import org.bouncycastle.openssl.PEMKeyPair;
import org.bouncycastle.openssl.PEMParser;
import org.bouncycastle.pkcs.PKCS8EncryptedPrivateKeyInfo;
import org.bouncycastle.util.io.pem.PemObject;
import org.jspecify.annotations.Nullable;

/**
 * Reads certificates and private keys from PEM files. A key is PKCS #8, PKCS #1 (RSA) or SEC 1 (EC), and not encrypted.
 * A chain begins with the key's certificate, and may share a file with the key. Certificates may also be DER or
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
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(
                    chain == null || key == null ? null : keyManagers(chain, key),
                    authorities == null ? null : trustManagers(authorities),
                    null);
            return context;
        } catch (IOException | GeneralSecurityException e) {
            throw new IllegalArgumentException("cannot set up TLS: " + e.getMessage(), e);
        }
    }

    /**
     * Returns a store with one key and its chain, under an empty password.
     *
     * @throws IllegalArgumentException if a file cannot be used; the message is one line that names it
     */
    static KeyStore keyStore(Path chain, Path key) {
        Certificate[] certificates = certificates(chain);
        PrivateKey privateKey = privateKey(key, certificates[0].getPublicKey(), chain);
        try {
            KeyStore store = emptyStore();
            store.setKeyEntry("key", privateKey, new char[0], certificates);
            return store;
        } catch (IOException | GeneralSecurityException e) {
            throw new IllegalArgumentException(
                    chain + " is not a chain: each certificate must be followed by that of its issuer", e);
        }
    }

    private static TrustManager[] trustManagers(Path authorities) throws IOException, GeneralSecurityException {
        KeyStore store = emptyStore();
        for (Certificate certificate : certificates(authorities))
            store.setCertificateEntry("authority-" + store.size(), certificate);
        TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
        factory.init(store);
        return factory.getTrustManagers();
    }

    private static KeyManager[] keyManagers(Path chain, Path key) throws GeneralSecurityException {
        KeyManagerFactory factory = KeyManagerFactory.getInstance("SunX509");
        factory.init(keyStore(chain, key), new char[0]);
        return factory.getKeyManagers();
    }

    private static KeyStore emptyStore() throws IOException, GeneralSecurityException {
        KeyStore store = KeyStore.getInstance("PKCS12");
        store.load(null, null);
        return store;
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

    static PrivateKey privateKey(Path file, PublicKey publicKey, Path chain) {
        PrivateKeyInfo info = privateKeyInfo(file);
        String mismatch = file + " is not the key of the first certificate in " + chain;
        try {
            PrivateKey key = KeyFactory.getInstance(publicKey.getAlgorithm())
                    .generatePrivate(new PKCS8EncodedKeySpec(info.getEncoded()));
            if (!arePair(key, publicKey)) throw new IllegalArgumentException(mismatch);
            return key;
        } catch (IOException | GeneralSecurityException e) {
            throw new IllegalArgumentException(mismatch + ", or of a kind that Java does not support", e);
        }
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

    /** A key store accepts any key with any certificate, and every handshake would then fail. */
    private static boolean arePair(PrivateKey key, PublicKey publicKey) throws GeneralSecurityException {
        if (key instanceof RSAKey one && publicKey instanceof RSAKey other)
            return one.getModulus().equals(other.getModulus());
        Signature signature =
                Signature.getInstance(key.getAlgorithm().equals("EC") ? "SHA256withECDSA" : key.getAlgorithm());
        signature.initSign(key);
        byte[] signed = signature.sign();
        signature.initVerify(publicKey);
        return signature.verify(signed);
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
