package dev.grapevine.cli.inspect;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Arrays;
import java.util.Base64;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.KeyManager;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import org.jspecify.annotations.Nullable;

/** Builds a TLS context from the PEM files that {@code redis-cli} takes. */
final class PemFiles {
    private static final Pattern KEY =
            Pattern.compile("-----BEGIN (RSA |EC )?PRIVATE KEY-----([A-Za-z0-9+/=\\s]+)-----END");
    private static final int SEQUENCE = 0x30;
    private static final int OCTET_STRING = 0x04;
    private static final int LONG_LENGTH = 0x80;
    private static final byte[] VERSION_0 = {0x02, 1, 0};

    private PemFiles() {}

    /**
     * Returns a TLS context; the JVM's default one if no file is given.
     *
     * @param authorities the trusted certificates; null for those that the JVM trusts
     * @param chain the client's certificate chain; null for none
     * @param key its private key: PKCS #8, PKCS #1 or SEC 1, not encrypted
     * @throws IllegalArgumentException if a file cannot be used; the message names it
     */
    static SSLContext context(@Nullable Path authorities, @Nullable Path chain, @Nullable Path key) {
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

    private static TrustManager[] trustManagers(Path authorities) throws IOException, GeneralSecurityException {
        KeyStore store = emptyStore();
        for (Certificate certificate : certificates(authorities))
            store.setCertificateEntry("authority-" + store.size(), certificate);
        TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
        factory.init(store);
        return factory.getTrustManagers();
    }

    private static KeyManager[] keyManagers(Path chain, Path key) throws IOException, GeneralSecurityException {
        Certificate[] certificates = certificates(chain);
        KeyStore store = emptyStore();
        store.setKeyEntry("client", privateKey(key, certificates[0].getPublicKey()), new char[0], certificates);
        KeyManagerFactory factory = KeyManagerFactory.getInstance("SunX509");
        factory.init(store, new char[0]);
        return factory.getKeyManagers();
    }

    private static KeyStore emptyStore() throws IOException, GeneralSecurityException {
        KeyStore store = KeyStore.getInstance("PKCS12");
        store.load(null, null);
        return store;
    }

    private static Certificate[] certificates(Path file) throws IOException {
        try (InputStream in = Files.newInputStream(readable(file))) {
            Certificate[] certificates = CertificateFactory.getInstance("X.509")
                    .generateCertificates(in)
                    .toArray(Certificate[]::new);
            if (certificates.length == 0) throw new CertificateException("empty");
            return certificates;
        } catch (CertificateException e) {
            throw new IllegalArgumentException(file + " is not a PEM file of certificates", e);
        }
    }

    private static Path readable(Path file) {
        if (!Files.isReadable(file) || Files.isDirectory(file))
            throw new IllegalArgumentException(file + " is not a readable file");
        return file;
    }

    private static PrivateKey privateKey(Path file, PublicKey publicKey) throws IOException {
        Matcher pem = KEY.matcher(Files.readString(readable(file), StandardCharsets.ISO_8859_1));
        if (!pem.find())
            throw new IllegalArgumentException(
                    file + " has no unencrypted PEM private key; decrypt one with: openssl pkey -in " + file);
        byte[] key = Base64.getMimeDecoder().decode(pem.group(2));
        // Java reads only PKCS #8 (RFC 5208), which is the older formats with the algorithm in front.
        if (pem.group(1) != null) key = der(SEQUENCE, VERSION_0, algorithm(publicKey), der(OCTET_STRING, key));
        try {
            return KeyFactory.getInstance(publicKey.getAlgorithm()).generatePrivate(new PKCS8EncodedKeySpec(key));
        } catch (GeneralSecurityException e) {
            throw new IllegalArgumentException(file + " is not the key of the certificate", e);
        }
    }

    /** Returns the AlgorithmIdentifier, the first element of a SubjectPublicKeyInfo (RFC 5280). */
    private static byte[] algorithm(PublicKey key) {
        byte[] info = key.getEncoded();
        int start = 2 + ((info[1] & LONG_LENGTH) == 0 ? 0 : info[1] & (LONG_LENGTH - 1));
        return Arrays.copyOfRange(info, start, start + 2 + Byte.toUnsignedInt(info[start + 1]));
    }

    private static byte[] der(int tag, byte[]... parts) {
        int length = Arrays.stream(parts).mapToInt(part -> part.length).sum();
        byte[] digits = BigInteger.valueOf(length).toByteArray();
        int from = digits[0] == 0 ? 1 : 0; // skips the sign byte
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        out.write(tag);
        if (length >= LONG_LENGTH) out.write(LONG_LENGTH | (digits.length - from));
        out.write(digits, from, digits.length - from);
        for (byte[] part : parts) out.writeBytes(part);
        return out.toByteArray();
    }
}
