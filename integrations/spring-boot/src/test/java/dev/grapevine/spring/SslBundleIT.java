package dev.grapevine.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.TlsOptions;
import dev.grapevine.tls.PemTlsProvider;
import dev.grapevine.tls.internal.CertificateAuthority;
import java.io.IOException;
import java.io.OutputStream;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.openssl.jcajce.JcaPEMWriter;
import org.bouncycastle.openssl.jcajce.JcaPKCS8Generator;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.ssl.SslAutoConfiguration;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.boot.ssl.pem.PemContent;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

class SslBundleIT {
    private static final String BUNDLE = "spring.ssl.bundle.pem.gossip.";

    private CertificateAuthority ca;
    private ApplicationContextRunner application;

    @BeforeEach
    void issue(@TempDir Path directory) throws Exception {
        ca = new CertificateAuthority(directory);
        ca.create(inDays(100));
        ca.issue("a", List.of(), inDays(1));
        application = new ApplicationContextRunner()
                .withConfiguration(AutoConfigurations.of(SslAutoConfiguration.class, GrapevineAutoConfiguration.class))
                .withPropertyValues(
                        "grapevine.tls.bundle=gossip",
                        "spring.ssl.bundle.watch.file.quiet-period=200ms",
                        BUNDLE + "reload-on-update=true",
                        BUNDLE + "keystore.certificate=" + ca.certificate("a"),
                        BUNDLE + "keystore.private-key=" + ca.privateKey("a"));
    }

    private static Instant inDays(int days) {
        return Instant.now().plus(Duration.ofDays(days));
    }

    @Test
    void joinsWithItsBundleResumesAndFollowsARenewal() throws Exception {
        ca.issue("b", List.of(), inDays(1));
        TlsOptions tls =
                TlsOptions.of(new PemTlsProvider(ca.certificate("ca"), ca.certificate("b"), ca.privateKey("b")));
        try (Grapevine peer = Grapevine.builder("b").tls(tls).start()) {
            application
                    .withPropertyValues(
                            BUNDLE + "truststore.certificate=" + ca.certificate("ca"),
                            "grapevine.seeds=" + peer.address())
                    .run(context -> {
                        Grapevine node = context.getBean(Grapevine.class);
                        node.awaitMembers(2);
                        context.stop();
                        context.start();
                        node.state()
                                .lwwMap("prices", Codec.STRING)
                                .put("tea", "2")
                                .join()
                                .replicatedToAll(Duration.ofSeconds(30))
                                .join();
                        ca.issue("a", List.of(), inDays(10));
                        await().atMost(Duration.ofMinutes(1))
                                .until(() -> node.metrics().get("certificate_remaining_millis")
                                        > Duration.ofDays(9).toMillis());
                    });
        }
    }

    @Test
    void aPemBundleMayHaveTheRootFirstAndTwiceAndStaysReadableForOthers() throws Exception {
        String root = Files.readString(ca.certificate("ca"));
        Files.writeString(ca.certificate("a"), root + Files.readString(ca.certificate("a")) + root);
        application
                .withPropertyValues(BUNDLE + "truststore.certificate=" + ca.certificate("ca"), "grapevine.tls.allow=a")
                .run(context -> {
                    assertThat(context.getBean(Grapevine.class).health().reasons())
                            .isEmpty();
                    assertThat(context.getBean(SslBundles.class)
                                    .getBundle("gossip")
                                    .getStores()
                                    .getKeyStore()
                                    .size())
                            .isOne();
                });
    }

    @Test
    void aKeyStoreMayHaveTheRootFirstAndAKeyOfAnotherCa(@TempDir Path directory) throws Exception {
        CertificateAuthority other = new CertificateAuthority(directory);
        other.create(inDays(100));
        other.issue("a", List.of(), inDays(1));
        char[] password = "secret".toCharArray();
        KeyStore store = KeyStore.getInstance("JKS");
        store.load(null, null);
        for (CertificateAuthority each : List.of(other, ca))
            store.setKeyEntry(
                    "key-" + store.size(),
                    PemContent.load(each.privateKey("a")).getPrivateKey(),
                    password,
                    new Certificate[] {certificate(each, "ca"), certificate(each, "a")});
        Path file = directory.resolve("keys.jks");
        try (OutputStream out = Files.newOutputStream(file)) {
            store.store(out, password);
        }
        KeyStore trusted = KeyStore.getInstance("PKCS12");
        trusted.load(null, null);
        trusted.setCertificateEntry("ca", certificate(ca, "ca"));
        Path trustedFile = directory.resolve("trusted.p12");
        try (OutputStream out = Files.newOutputStream(trustedFile)) {
            trusted.store(out, password);
        }
        String stores = "spring.ssl.bundle.jks.stores.";
        application
                .withPropertyValues(
                        "grapevine.tls.bundle=stores",
                        "grapevine.tls.allow=a",
                        stores + "keystore.location=" + file,
                        stores + "keystore.password=secret",
                        stores + "truststore.location=" + trustedFile,
                        stores + "truststore.password=secret")
                .run(context -> assertThat(
                                context.getBean(Grapevine.class).health().reasons())
                        .isEmpty());
    }

    @Test
    @Tag("long")
    void afterItsCaHasANewKeyANodeStillAdmitsAPeerWithThePreviousFiles() throws Exception {
        ca.issue("b", List.of(), inDays(1));
        TlsOptions previous = TlsOptions.of(new PemTlsProvider(
                Files.copy(ca.certificate("ca"), ca.certificate("previous")), ca.certificate("b"), ca.privateKey("b")));
        application
                .withPropertyValues(BUNDLE + "truststore.certificate=" + ca.certificate("ca"))
                .run(context -> {
                    Grapevine node = context.getBean(Grapevine.class);
                    renewCaWithANewKey();
                    ca.issue("a", List.of(), inDays(10));
                    await().atMost(Duration.ofMinutes(1))
                            .until(() -> node.metrics().get("certificate_remaining_millis")
                                    > Duration.ofDays(9).toMillis());
                    try (Grapevine peer = Grapevine.builder("b")
                            .tls(previous)
                            .seeds(node.address().toString())
                            .start()) {
                        peer.awaitMembers(2);
                    }
                });
    }

    private void renewCaWithANewKey() throws Exception {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
        generator.initialize(256);
        KeyPair keys = generator.generateKeyPair();
        X500Principal name = certificate(ca, "ca").getSubjectX500Principal();
        var renewed = new JcaX509v3CertificateBuilder(
                        name, BigInteger.ONE, Date.from(inDays(-1)), Date.from(inDays(100)), name, keys.getPublic())
                .addExtension(Extension.basicConstraints, true, new BasicConstraints(true))
                .build(new JcaContentSignerBuilder("SHA256withECDSA").build(keys.getPrivate()));
        try (JcaPEMWriter certificate = new JcaPEMWriter(Files.newBufferedWriter(ca.certificate("ca")));
                JcaPEMWriter key = new JcaPEMWriter(Files.newBufferedWriter(ca.privateKey("ca")))) {
            certificate.writeObject(renewed);
            key.writeObject(new JcaPKCS8Generator(keys.getPrivate(), null));
        }
    }

    private static X509Certificate certificate(CertificateAuthority authority, String name) throws IOException {
        return PemContent.load(authority.certificate(name)).getCertificates().getFirst();
    }

    @Test
    void aBundleThatWouldTrustPublicAuthoritiesIsRejected() {
        application.run(context -> assertThat(context).getFailure().hasMessageContaining("needs a truststore"));
    }
}
