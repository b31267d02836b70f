package dev.grapevine.tls.internal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.grapevine.runtime.CertificateReloader;
import dev.grapevine.runtime.CertificateReloader.Renewal;
import dev.grapevine.runtime.CertifiedKey;
import dev.grapevine.runtime.TlsCredentials;
import dev.grapevine.tls.PemTlsProvider;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PemFilesTest {
    private static final Path VECTORS = Path.of("src/test/resources/vectors/pem");

    @TempDir
    Path directory;

    private static String text(String vector) throws IOException {
        return Files.readString(VECTORS.resolve(vector));
    }

    private static List<String> subjects(CertifiedKey key) {
        return key.chain().stream()
                .map(each -> each.getSubjectX500Principal().getName())
                .toList();
    }

    private static void assertRejected(Path chain, Path key, String message) {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> new PemTlsProvider(chain, chain, key))
                .withMessageContaining(message)
                .withMessageNotContaining("\n");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> PemFiles.context(null, chain, key))
                .withMessageContaining(message)
                .withMessageNotContaining("\n");
    }

    @ParameterizedTest
    @CsvSource({"rsa, pkcs1", "rsa, pkcs8", "ec, sec1", "ec, pkcs8", "ed25519, pkcs8"})
    @Tag("slow")
    void serversAndClientsTakeTheSameKeys(String kind, String format) {
        Path chain = VECTORS.resolve(kind + ".pem");
        Path key = VECTORS.resolve(kind + "-" + format + ".key");

        assertThat(subjects(PemFiles.certifiedKey(chain, key))).containsExactly("CN=" + kind, "CN=ca");
        assertThat(new PemTlsProvider(chain, chain, key).context()).isNotNull();
        assertThat(PemFiles.context(VECTORS.resolve("ca.pem"), chain, key)).isNotNull();
    }

    @Test
    void oneFileMayHoldTheChainTheKeyAndOtherText() throws Exception {
        String parameters = "-----BEGIN DH PARAMETERS-----\nMAA=\n-----END DH PARAMETERS-----\n";
        String both = "\uFEFF" + text("ec.pem") + "subject=CN=ec\n" + parameters + text("ec-sec1.key");
        Path file = Files.writeString(directory.resolve("both.pem"), both.replace("\n", "\r\n"));

        assertThat(subjects(PemFiles.certifiedKey(file, file))).containsExactly("CN=ec", "CN=ca");
    }

    @ParameterizedTest
    @CsvSource({"rsa, pkcs1", "ec, sec1", "ed25519, pkcs8"})
    void theKeyFindsItsCertificateAmongThoseOfOtherKinds(String kind, String format) throws IOException {
        Path all = Files.writeString(
                directory.resolve("all"), text("ca.pem") + text("rsa.pem") + text("ed25519.pem") + text("ec.pem"));
        TlsCredentials checked = TlsCredentials.check(
                PemFiles.context(VECTORS.resolve("ca.pem"), all, VECTORS.resolve(kind + "-" + format + ".key")));
        assertThat(checked.identity().subject()).isEqualTo("CN=" + kind);
    }

    @Test
    void aCertificateMayBeDer() throws Exception {
        Path key = VECTORS.resolve("ec-sec1.key");
        byte[] der = PemFiles.certificates(VECTORS.resolve("ec.pem"))[0].getEncoded();
        assertThat(subjects(PemFiles.certifiedKey(Files.write(directory.resolve("ec.der"), der), key)))
                .containsExactly("CN=ec");
    }

    @ParameterizedTest
    @CsvSource({
        "ec.pem, encrypted-pkcs8.key, encrypted-pkcs8.key is encrypted",
        "ec.pem, encrypted-sec1.key, encrypted-sec1.key is encrypted",
        "ec.pem, ec.pem, ec.pem has no PEM private key",
        "ec.pem, README.md, README.md has no PEM private key",
        "ca.pem, ec-sec1.key, ec-sec1.key is not the key of any certificate",
        "ec.pem, rsa-pkcs1.key, rsa-pkcs1.key is not the key of any certificate",
        "ec.pem, none.key, none.key is not a readable file",
        "., ec-sec1.key, . is not a readable file",
        "ca.key, ca.key, ca.key is not a PEM file of certificates"
    })
    void aWrongFileIsNamedInOneLine(String chain, String key, String message) {
        assertRejected(VECTORS.resolve(chain), VECTORS.resolve(key), message);
    }

    @Test
    @Tag("slow")
    void aDamagedFileIsNamedInOneLine() throws IOException {
        Path chain = VECTORS.resolve("ec.pem");
        Path key = VECTORS.resolve("ec-pkcs8.key");
        Path bad = directory.resolve("bad");
        for (String damage : List.of("\n!", "\nAAAAM")) {
            Files.writeString(bad, text("ec-pkcs8.key").replaceFirst("\nM", damage));
            assertRejected(chain, bad, "bad has no PEM private key");
            Files.writeString(bad, text("ec.pem").replaceFirst("\nM", damage));
            assertRejected(bad, key, "bad has a damaged certificate");
        }
        assertRejected(
                chain,
                Files.writeString(bad, text("ec-pkcs8.key").replace("PRIVATE", "OPENSSH PRIVATE")),
                "bad has no");
    }

    @Test
    void aRenewalCountsOnceBothFilesAreWritten() throws Exception {
        Path chain = Files.writeString(directory.resolve("chain"), text("ec.pem"));
        Path key = Files.writeString(directory.resolve("key"), text("ec-sec1.key"));
        CertificateReloader reloader =
                new CertificateReloader("a", "it", new PemTlsProvider(chain, chain, key), any -> null);
        List<Renewal> renewals = new ArrayList<>();

        overwriteKeepingTheTime(chain, "rsa.pem");
        reloader.reload(renewals::add);
        assertThat(reloader.current().identity().subject()).isEqualTo("CN=ec");
        assertThat(renewals).isEmpty();
        assertThat(reloader.reasons().toString()).contains("TLS_RELOAD_FAILED", "is not the key of");
        overwriteKeepingTheTime(key, "rsa-pkcs1.key");
        reloader.reload(renewals::add);
        assertThat(reloader.current().identity().subject()).isEqualTo("CN=rsa");
        assertThat(renewals).hasSize(1);
        assertThat(reloader.reasons().toString()).doesNotContain("TLS_RELOAD_FAILED");
    }

    /** Images and package stores give all files one modification time. */
    private static void overwriteKeepingTheTime(Path file, String vector) throws IOException {
        FileTime time = Files.getLastModifiedTime(file);
        Files.setLastModifiedTime(Files.writeString(file, text(vector)), time);
    }
}
