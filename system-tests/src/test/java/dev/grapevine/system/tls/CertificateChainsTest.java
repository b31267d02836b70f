package dev.grapevine.system.tls;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.NodeHealth;
import dev.grapevine.core.PeerIdentity;
import dev.grapevine.runtime.CertificateReloader;
import dev.grapevine.runtime.TlsCredentials;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Chains as platforms issue them, from a node's own files and from a peer that sends them unchanged. */
@Tag("slow")
class CertificateChainsTest {
    @TempDir
    Path directory;

    private CertificateReloader load(String trusted, String chain) throws IOException {
        SecretVolume files = new SecretVolume(directory);
        files.deliver(Hierarchy.of(trusted), Hierarchy.of(chain), Hierarchy.LEAF);
        return new CertificateReloader("a", "it", files.provider(), TlsCredentials::fault);
    }

    private static SSLContext peer(String chain) throws Exception {
        List<Issued> others = new ArrayList<>(Hierarchy.of(chain));
        others.remove(Hierarchy.LEAF); // TLS wants it first
        return Hierarchy.LEAF.jdkContext(others, Hierarchy.of("root"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            root          | leaf issuing issuing                                 | leaf
            root          | root issuing leaf                                    | leaf
            root          | leaf issuing cross-expired                           | leaf
            root          | leaf issuing cross old-root                          | leaf
            root          | leaf issuing-expired issuing root-expired            | leaf
            root          | leaf issuing-expiring issuing                        | leaf
            root          | leaf issuing-forged issuing-future issuing-expiring  | issuing-expiring
            root          | leaf issuing-too-deep shallow issuing-expiring       | issuing-expiring
            root          | leaf policy no-ca issuing-by-policy                  | policy
            old-root      | leaf cross-back cross issuing                        | cross
            old-root root | leaf issuing cross                                   | leaf
            namesake      | leaf issuing link                                    | link
            """)
    void aChainCountsUntilTheBestPathInItExpires(String trusted, String chain, String firstToExpire) throws Exception {
        long end = Hierarchy.of(firstToExpire).getFirst().notAfterMillis();
        CertificateReloader node = load(trusted, chain);

        assertThat(node.current().identity().notAfterMillis()).isEqualTo(end);
        assertThat(node.reasons().stream().map(NodeHealth.Reason::kind))
                .isEqualTo(
                        Set.of("cross", "issuing-expiring").contains(firstToExpire)
                                ? List.of(NodeHealth.Kind.CERTIFICATE_EXPIRING)
                                : List.of());
        assertThat(MemoryHandshake.dial(node.current(), peer(chain).createSSLEngine())
                        .map(PeerIdentity::notAfterMillis))
                .contains(end);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            root                 | leaf root
            root                 | leaf issuing-expired issuing-other-key
            root                 | leaf issuing-future issuing-forged issuing-no-ca
            root                 | leaf issuing-by-no-ca no-ca issuing-too-deep shallow
            old-root             | leaf issuing cross-expired root
            namesake             | leaf issuing root
            issuing-expired      | leaf issuing-expired
            issuing-expired root | leaf issuing-future
            """)
    void aChainWithoutAValidPathIsRefused(String trusted, String chain) throws Exception {
        TlsCredentials node = load(trusted, chain).current();
        assertThat(node.fault()).isNotNull();
        // The peer accepts the node, whatever that sends, so the refusal is the node's.
        SSLContext peer =
                Hierarchy.LEAF.jdkContext(Hierarchy.of(chain.substring("leaf".length())), Hierarchy.of("leaf"));
        assertThat(MemoryHandshake.dial(node, peer.createSSLEngine())).isEmpty();
    }

    @Test
    void aCrossCertificateIsSentForThePeersThatNeedIt() throws Exception {
        TlsCredentials node = load("root", "cross leaf issuing").current();
        SSLContext peer = Hierarchy.LEAF.jdkContext(Hierarchy.of("issuing cross"), Hierarchy.of("old-root"));
        assertThat(MemoryHandshake.accept(node, peer.createSSLEngine())).isPresent();
    }

    @Test
    void aFileMayHaveMoreCertificatesThanAHandshakeTakes() throws Exception {
        assertThat(load("root", "leaf" + " issuing root namesake no-ca policy shallow".repeat(3))
                        .reasons())
                .isEmpty();
    }

    @Test
    void aContextOfTheApplicationMayHaveAnExpiredCrossCertificate() throws Exception {
        SSLContext context = peer("leaf issuing cross-expired");
        TlsCredentials node = TlsCredentials.check(context);
        assertThat(node.identity().notAfterMillis()).isEqualTo(Hierarchy.LEAF.notAfterMillis());
        assertThat(MemoryHandshake.accept(node, context.createSSLEngine())).contains(node.identity());
    }
}
