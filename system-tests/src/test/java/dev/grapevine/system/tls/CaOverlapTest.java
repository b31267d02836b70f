package dev.grapevine.system.tls;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.runtime.CertificateReloader;
import dev.grapevine.runtime.CertificateReloader.Renewal;
import dev.grapevine.runtime.TlsCredentials;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** When a node goes on trusting a CA that has left its files, and when it does not. */
@Tag("slow")
class CaOverlapTest {
    private static final Issued OLD = Issued.root("ca");
    private static final Issued RENEWED = Issued.root("ca");
    private static final Issued OTHER = Issued.root("other");

    @TempDir
    Path directory;

    private final List<Renewal> renewals = new ArrayList<>();
    private SecretVolume files;
    private CertificateReloader node;

    private void start(Duration overlap, Issued... trusted) throws IOException {
        files = new SecretVolume(directory.resolve("node"));
        Issued leaf = trusted[0].leaf(90);
        files.deliver(List.of(trusted), List.of(leaf), leaf);
        node = new CertificateReloader("a", "it", files.provider(), TlsCredentials::fault, overlap, null);
    }

    private void start(Issued... trusted) throws IOException {
        start(Duration.ofHours(1), trusted);
    }

    private void renew(Issued ca) throws IOException {
        files.deliver(ca);
        node.reload(renewals::add);
        assertThat(node.reasons()).isEmpty();
    }

    /** Returns whether handshakes in both directions succeed with a peer that has a certificate from the first CA. */
    private boolean reaches(Issued... trusted) throws IOException {
        SecretVolume other = new SecretVolume(directory.resolve("peer"));
        Issued leaf = trusted[0].leaf(90);
        other.deliver(List.of(trusted), List.of(leaf), leaf);
        TlsCredentials peer = TlsCredentials.check(other.provider().context());
        boolean dials = MemoryHandshake.dial(node.current(), peer.newEngine()).isPresent();
        assertThat(MemoryHandshake.accept(node.current(), peer.newEngine()).isPresent())
                .isEqualTo(dials);
        return dials;
    }

    private boolean trusts(Issued ca) throws IOException {
        return reaches(ca, OLD, RENEWED, OTHER);
    }

    @Test
    void aNodeReachesPeersWithEitherVersionOfTheFilesAndNoOthers() throws IOException {
        start(OLD);
        assertThat(trusts(RENEWED)).as("a CA that only a peer has").isFalse();
        renew(RENEWED);
        assertThat(reaches(OLD)).isTrue();
        assertThat(reaches(RENEWED)).isTrue();
        assertThat(trusts(Issued.root("ca"))).isFalse();
        assertThat(renewals).noneMatch(Renewal::mayTrustFewer);
    }

    @Test
    @Tag("nightly")
    void aFurtherCertificateOfTheNewCaKeepsTheOverlap() throws IOException {
        start(OLD);
        renew(RENEWED);
        renew(RENEWED);
        assertThat(reaches(OLD)).isTrue();
    }

    @Test
    @Tag("nightly")
    void aSelfSignedCertificateThatAllMembersShareIsRenewedLikeACa() throws IOException {
        Issued first = Issued.sign(null, "orders", Issued.newKeys(), Issued.NO_CA, -1, 90);
        Issued second = Issued.sign(null, "orders", Issued.newKeys(), Issued.NO_CA, -1, 90);
        files = new SecretVolume(directory);
        files.deliver(List.of(first), List.of(first), first);
        node = new CertificateReloader("a", "it", files.provider(), TlsCredentials::fault, Duration.ofHours(1), null);
        TlsCredentials peer = node.current();
        files.deliver(List.of(second), List.of(second), second);
        node.reload(renewals::add);
        assertThat(renewals).hasSize(1);
        assertThat(MemoryHandshake.dial(node.current(), peer.newEngine())).isPresent();
    }

    @Test
    void theOverlapEndsAlsoIfTheFilesCannotBeRead() throws IOException {
        start(Duration.ofNanos(1), OLD);
        renew(RENEWED);
        assertThat(trusts(OLD)).isTrue();
        Files.delete(files.file("ca.crt"));
        node.reload(renewals::add);
        assertThat(trusts(OLD)).isFalse();
        assertThat(renewals.getLast().mayTrustFewer()).isTrue();
    }

    @Test
    void aCaOfAnotherNameDistrustsTheOldOneAtOnce() throws IOException {
        start(OLD);
        renew(OTHER);
        assertThat(trusts(OLD)).isFalse();
        assertThat(renewals.getLast().mayTrustFewer()).isTrue();
    }

    @Test
    void aCaOfAnotherNameEndsAnOverlap() throws IOException {
        start(OLD);
        renew(RENEWED);
        renew(OTHER);
        assertThat(trusts(OLD)).isFalse();
        assertThat(trusts(RENEWED)).isFalse();
        assertThat(renewals.getLast().mayTrustFewer()).isTrue();
    }

    @Test
    void aCaThatIsRemovedFromABundleIsDistrustedAtOnceThoughItsNamesakeStays() throws IOException {
        start(OLD, RENEWED);
        renew(RENEWED);
        assertThat(trusts(OLD)).isFalse();
    }

    @Test
    void aCaThatIsRemovedDuringTheRenewalOfAnotherIsDistrustedAtOnce() throws IOException {
        start(OLD, OTHER);
        renew(RENEWED);
        assertThat(trusts(OTHER)).isFalse();
    }

    @Test
    void anOverlapOfZeroDistrustsARenewedCaAtOnce() throws IOException {
        start(Duration.ZERO, OLD);
        renew(RENEWED);
        assertThat(trusts(OLD)).isFalse();
    }
}
