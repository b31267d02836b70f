package dev.grapevine.testkit;

import static java.time.Duration.ofDays;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.Grapevine;
import dev.grapevine.NodeHealth.Kind;
import dev.grapevine.NodeHealth.Reason;
import dev.grapevine.TlsOptions;
import java.util.List;
import java.util.function.IntFunction;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A node's own code for TLS, above the simulated handshake. */
class SimulatedCertificatesTest {
    private final SimulatedCluster cluster = SimulatedCluster.of(3, 1);

    @AfterEach
    void close() {
        cluster.close();
    }

    private void start(IntFunction<@Nullable TlsOptions> tls) {
        cluster.settings(index -> {
            Grapevine.Builder builder = Grapevine.builder("node-" + index);
            return tls.apply(index) instanceof TlsOptions options ? builder.tls(options) : builder;
        });
        cluster.runFor(ofSeconds(20));
    }

    private List<Integer> liveMembers() {
        return cluster.nodes().stream().map(Grapevine::liveMembers).toList();
    }

    private List<Kind> health(int index) {
        return cluster.node(index).health().reasons().stream().map(Reason::kind).toList();
    }

    @Test
    void aMemberIsWarnedThenExcludedAndReturnsWithANewCertificate() {
        start(index -> cluster.tls(index).memberName("{name}"));
        assertThat(liveMembers()).containsOnly(3);

        cluster.issueCertificate(2, ofSeconds(100));
        cluster.runFor(ofSeconds(70));
        assertThat(health(2)).isEmpty();
        cluster.runFor(ofSeconds(20));
        assertThat(health(2)).containsExactly(Kind.CERTIFICATE_EXPIRING);
        cluster.runFor(ofMinutes(1));
        assertThat(health(2)).contains(Kind.CERTIFICATE_INVALID);
        assertThat(liveMembers()).containsExactly(2, 2, 1);

        cluster.issueCertificate(2, ofDays(90));
        cluster.awaitJoined();
        assertThat(health(2)).doesNotContain(Kind.CERTIFICATE_INVALID, Kind.CERTIFICATE_EXPIRING);
    }

    @Test
    void eachHostJudgesExpiryByItsOwnClock() {
        cluster.simulation().setWallOffset(cluster.host(2), ofDays(400).toMillis());
        start(cluster::tls);
        assertThat(liveMembers()).containsExactly(2, 2, 1);
        assertThat(health(2)).contains(Kind.CERTIFICATE_INVALID);
    }

    @Test
    void aMemberWithoutTlsStaysOutside() {
        start(index -> index == 2 ? null : cluster.tls(index));
        assertThat(liveMembers()).containsExactly(2, 2, 1);
        assertThat(cluster.node(2).health().toString()).contains("TLS");
    }

    @Test
    void aMemberOfAnotherCaStaysOutside() {
        SimulatedCluster other = cluster.startOtherCluster(1, index -> Grapevine.builder("other"));
        start(index -> (index == 2 ? other : cluster).tls(index));
        assertThat(liveMembers()).containsExactly(2, 2, 1);
        assertThat(cluster.node(2).health().toString()).contains("trusts the CA");
    }

    @Test
    void aDeniedMemberStaysOutside() {
        start(index -> cluster.tls(index).deny("node-2"));
        assertThat(liveMembers()).containsExactly(2, 2, 1);
    }

    @Test
    void theSameSeedGivesTheSameRun() {
        assertThat(traceWithTls()).isEqualTo(traceWithTls());
    }

    private static long traceWithTls() {
        try (SimulatedCluster cluster = SimulatedCluster.of(3, 2)) {
            cluster.settings(index -> Grapevine.builder("node-" + index).tls(cluster.tls(index)));
            cluster.issueCertificate(1, ofSeconds(10));
            cluster.runFor(ofSeconds(20));
            return cluster.simulation().traceHash();
        }
    }

    @Test
    void aRealContextIsRefused() throws Exception {
        TlsOptions real = TlsOptions.of(SSLContext.getInstance("TLS"));
        assertThatThrownBy(() -> start(index -> real)).hasMessageContaining("SimulatedCluster.tls");
    }
}
