package dev.grapevine.tls.internal;

import dev.grapevine.runtime.CertifiedKey;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.Date;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Stream;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x500.X500NameBuilder;
import org.bouncycastle.asn1.x500.style.BCStyle;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509ExtensionUtils;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.bouncycastle.util.IPAddress;
import org.bouncycastle.util.io.pem.PemObject;
import org.bouncycastle.util.io.pem.PemWriter;

/** A CA in a directory, as {@code ca.pem} and {@code ca.key}. It issues {@code NAME.pem} and {@code NAME.key} there, with P-256 keys. */
public record CertificateAuthority(Path directory) {
    /** The name of the CA's own files. */
    public static final String CA = "ca";

    private static final Duration CLOCK_SKEW = Duration.ofMinutes(5);
    private static final int SERIAL_BITS = 127;

    public Path certificate(String name) {
        return directory.resolve(name + ".pem");
    }

    public Path privateKey(String name) {
        return directory.resolve(name + ".key");
    }

    /** @throws IllegalArgumentException if the directory has a CA */
    public void create(Instant notAfter) throws IOException, GeneralSecurityException {
        if (Files.exists(certificate(CA)) || Files.exists(privateKey(CA)))
            throw new IllegalArgumentException(directory + " has a CA already: use another directory for a new one");
        Files.createDirectories(directory);
        KeyPair keys = newKeys();
        // Unique, so that messages tell the old CA from the new one in a rotation.
        X500Name subject = commonName("Grapevine CA " + HexFormat.of().toHexDigits(new SecureRandom().nextInt()));
        write(
                CA,
                keys,
                keys.getPrivate(),
                builder(subject, subject, keys, notAfter)
                        .addExtension(Extension.basicConstraints, true, new BasicConstraints(0))
                        .addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.keyCertSign | KeyUsage.cRLSign)));
    }

    /**
     * Issues a certificate for clients and servers with a new key, replacing one of the same name.
     *
     * @param alternativeNames DNS names, URIs or IP addresses, besides {@code name}; if there are none, a renewal keeps those it had
     * @throws IllegalArgumentException if there is no CA, it expires first, or a name is invalid
     */
    public void issue(String name, List<String> alternativeNames, Instant notAfter)
            throws IOException, GeneralSecurityException {
        if (!name.matches("\\w[\\w.-]{0,63}") || name.equalsIgnoreCase(CA))
            throw new IllegalArgumentException("\"" + name
                    + "\" cannot name a certificate: use up to 64 letters, digits, dots and hyphens, and not \"ca\"");
        CertifiedKey signer = PemFiles.certifiedKey(certificate(CA), privateKey(CA));
        X509Certificate ca = signer.chain().getFirst();
        if (notAfter.isAfter(ca.getNotAfter().toInstant()))
            throw new IllegalArgumentException("the CA expires first, at "
                    + ca.getNotAfter().toInstant() + ": ask for fewer days, or make a new CA");
        GeneralName[] names = Stream.concat(
                        Stream.of(name), alternativeNames.isEmpty() ? currentNames(name) : alternativeNames.stream())
                .distinct()
                .map(CertificateAuthority::alternativeName)
                .toArray(GeneralName[]::new);
        KeyPurposeId[] usages = {KeyPurposeId.id_kp_serverAuth, KeyPurposeId.id_kp_clientAuth};
        KeyPair keys = newKeys();
        X500Name issuer = X500Name.getInstance(ca.getSubjectX500Principal().getEncoded());
        write(
                name,
                keys,
                signer.key(),
                builder(issuer, commonName(name), keys, notAfter)
                        .addExtension(Extension.basicConstraints, true, new BasicConstraints(false))
                        .addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.digitalSignature))
                        .addExtension(Extension.extendedKeyUsage, false, new ExtendedKeyUsage(usages))
                        .addExtension(
                                Extension.authorityKeyIdentifier,
                                false,
                                new JcaX509ExtensionUtils().createAuthorityKeyIdentifier(ca))
                        .addExtension(Extension.subjectAlternativeName, false, new GeneralNames(names)));
    }

    private Stream<String> currentNames(String name) throws GeneralSecurityException {
        if (!Files.exists(certificate(name))) return Stream.empty();
        Collection<List<?>> names =
                ((X509Certificate) PemFiles.certificates(certificate(name))[0]).getSubjectAlternativeNames();
        return names == null ? Stream.empty() : names.stream().map(typeAndValue -> String.valueOf(typeAndValue.get(1)));
    }

    private static GeneralName alternativeName(String name) {
        if (IPAddress.isValid(name)) return new GeneralName(GeneralName.iPAddress, name);
        if (name.matches("[a-z]+://[\\w.~%/:@-]+")) return new GeneralName(GeneralName.uniformResourceIdentifier, name);
        if (name.matches("[\\w.-]+")) return new GeneralName(GeneralName.dNSName, name);
        throw new IllegalArgumentException("\"" + name + "\" is not a DNS name, a URI or an IP address");
    }

    private static X500Name commonName(String name) {
        return new X500NameBuilder().addRDN(BCStyle.CN, name).build();
    }

    private static KeyPair newKeys() throws GeneralSecurityException {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
        generator.initialize(new ECGenParameterSpec("secp256r1"));
        return generator.generateKeyPair();
    }

    private static X509v3CertificateBuilder builder(X500Name issuer, X500Name subject, KeyPair keys, Instant notAfter)
            throws IOException, GeneralSecurityException {
        return new JcaX509v3CertificateBuilder(
                        issuer,
                        new BigInteger(SERIAL_BITS, new SecureRandom()),
                        Date.from(Instant.now().minus(CLOCK_SKEW)),
                        Date.from(notAfter),
                        subject,
                        keys.getPublic())
                .addExtension(
                        Extension.subjectKeyIdentifier,
                        false,
                        new JcaX509ExtensionUtils().createSubjectKeyIdentifier(keys.getPublic()));
    }

    private void write(String name, KeyPair keys, PrivateKey signer, X509v3CertificateBuilder builder)
            throws IOException {
        try {
            byte[] signed = builder.build(new JcaContentSignerBuilder("SHA256withECDSA").build(signer))
                    .getEncoded();
            Path key = Files.createTempFile(directory, name, ".new"); // readable by the owner only
            replace(
                    privateKey(name),
                    key,
                    new PemObject("PRIVATE KEY", keys.getPrivate().getEncoded()));
            replace(certificate(name), directory.resolve(name + ".pem.new"), new PemObject("CERTIFICATE", signed));
        } catch (OperatorCreationException e) {
            throw new IllegalArgumentException(
                    privateKey(CA) + " is not an EC key: issue with the tool that made this CA", e);
        }
    }

    private static void replace(Path file, Path temporary, PemObject content) throws IOException {
        try (PemWriter writer = new PemWriter(Files.newBufferedWriter(temporary))) {
            writer.writeObject(content);
        }
        Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
    }
}
