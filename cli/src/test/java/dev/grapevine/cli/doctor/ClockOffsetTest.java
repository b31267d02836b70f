package dev.grapevine.cli.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Address;
import dev.grapevine.inspect.node.Attempt;
import dev.grapevine.management.IdentityReport;
import dev.grapevine.transport.EncryptionMode;
import dev.grapevine.transport.TransportMode;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ClockOffsetTest {
    @ParameterizedTest(name = "{0} ms ahead, round trip {1} ms: {2}")
    @CsvSource({"0, 10, ok", "900, 10, ok", "5000, 10, degraded", "-5000, 2000, degraded", "1200, 800, unknown"})
    void anOffsetCountsOnlyIfTheRoundTripCannotExplainIt(long offsetMillis, long roundTripMillis, String status) {
        Finding finding = ClockOffset.judge(List.of(sample(0, 2_900), sample(offsetMillis, roundTripMillis)));
        assertThat(finding.status()).isEqualTo(status);
        assertThat(finding.detail()).contains(offsetMillis + " ms from");
    }

    private static Attempt<IdentityReport> sample(long offsetMillis, long roundTripMillis) {
        long sentMillis = 1_000_000;
        IdentityReport identity = new IdentityReport(
                "a",
                1,
                List.of(),
                Address.loopback(1),
                "",
                sentMillis + roundTripMillis / 2 + offsetMillis,
                TransportMode.AUTO,
                1400,
                EncryptionMode.REQUIRE,
                false,
                false,
                false,
                false);
        return new Attempt<>(identity, null, false, true, null, null, sentMillis, roundTripMillis);
    }
}
