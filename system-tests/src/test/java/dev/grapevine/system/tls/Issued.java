package dev.grapevine.system.tls;

import java.io.IOException;
import java.io.StringWriter;
import java.math.BigInteger;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Date;
import java.util.List;
import java.util.stream.Stream;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509ExtensionUtils;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.openssl.jcajce.JcaPEMWriter;
import org.bouncycastle.openssl.jcajce.JcaPKCS8Generator;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.jspecify.annotations.Nullable;

/** A certificate and its key, made in this process. Its dates are in days from now. */
record Issued(X509Certificate certificate, KeyPair keys) {
    /** The path length of a CA without a limit. */
    static final int ANY_DEPTH = Integer.MAX_VALUE;

    static final int NO_CA = -1;

    static Issued root(String name) {
        return sign(null, name, newKeys(), ANY_DEPTH, -1000, 1000);
    }

    Issued intermediate(String name, int lastDay) {
        return sign(this, name, newKeys(), ANY_DEPTH, -1000, lastDay);
    }

    /** Issues another certificate for a CA's name and key: a renewal, or a cross-certificate. */
    Issued certify(Issued ca, int lastDay) {
        return sign(this, ca.name(), ca.keys, ANY_DEPTH, -1000, lastDay);
    }

    Issued leaf(int lastDay) {
        return sign(this, "orders", newKeys(), NO_CA, -10, lastDay);
    }

    String name() {
        return certificate.getSubjectX500Principal().getName().substring("CN=".length());
    }

    long notAfterMillis() {
        return certificate.getNotAfter().getTime();
    }

    static KeyPair newKeys() {
        try {
            KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
            generator.initialize(256);
            return generator.generateKeyPair();
        } catch (GeneralSecurityException e) {
            throw new AssertionError(e);
        }
    }

    /** @param issuer null for a self-signed certificate */
    static Issued sign(@Nullable Issued issuer, String name, KeyPair keys, int depth, int firstDay, int lastDay) {
        KeyPair signer = issuer == null ? keys : issuer.keys;
        var builder = new JcaX509v3CertificateBuilder(
                new X500Name("CN=" + (issuer == null ? name : issuer.name())),
                new BigInteger(64, new SecureRandom()),
                Date.from(Instant.now().plus(firstDay, ChronoUnit.DAYS)),
                Date.from(Instant.now().plus(lastDay, ChronoUnit.DAYS)),
                new X500Name("CN=" + name),
                keys.getPublic());
        BasicConstraints constraints = depth == NO_CA || depth == ANY_DEPTH
                ? new BasicConstraints(depth != NO_CA)
                : new BasicConstraints(depth);
        try {
            JcaX509ExtensionUtils ids = new JcaX509ExtensionUtils();
            builder.addExtension(Extension.basicConstraints, true, constraints)
                    .addExtension(
                            Extension.subjectKeyIdentifier, false, ids.createSubjectKeyIdentifier(keys.getPublic()))
                    .addExtension(
                            Extension.authorityKeyIdentifier,
                            false,
                            ids.createAuthorityKeyIdentifier(signer.getPublic()));
            var signature = new JcaContentSignerBuilder("SHA256withECDSA").build(signer.getPrivate());
            return new Issued(new JcaX509CertificateConverter().getCertificate(builder.build(signature)), keys);
        } catch (IOException | GeneralSecurityException | OperatorCreationException e) {
            throw new AssertionError(e);
        }
    }

    static String pem(List<Issued> all) throws IOException {
        StringWriter text = new StringWriter();
        try (JcaPEMWriter writer = new JcaPEMWriter(text)) {
            for (Issued each : all) writer.writeObject(each.certificate);
        }
        return text.toString();
    }

    String keyPem() throws IOException {
        StringWriter text = new StringWriter();
        try (JcaPEMWriter writer = new JcaPEMWriter(text)) {
            writer.writeObject(new JcaPKCS8Generator(keys.getPrivate(), null));
        }
        return text.toString();
    }

    /** Returns a context of the JDK alone, which sends this certificate and then the others exactly as they are given. */
    SSLContext jdkContext(List<Issued> others, List<Issued> trusted) throws IOException, GeneralSecurityException {
        KeyStore own = KeyStore.getInstance("JKS");
        own.load(null, null);
        own.setKeyEntry(
                "key",
                keys.getPrivate(),
                new char[0],
                Stream.concat(Stream.of(this), others.stream())
                        .map(Issued::certificate)
                        .toArray(X509Certificate[]::new));
        KeyManagerFactory keyManagers = KeyManagerFactory.getInstance("SunX509");
        keyManagers.init(own, new char[0]);
        KeyStore authorities = KeyStore.getInstance("JKS");
        authorities.load(null, null);
        for (Issued ca : trusted) authorities.setCertificateEntry("ca-" + authorities.size(), ca.certificate);
        TrustManagerFactory trustManagers = TrustManagerFactory.getInstance("PKIX");
        trustManagers.init(authorities);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(keyManagers.getKeyManagers(), trustManagers.getTrustManagers(), null);
        return context;
    }
}
