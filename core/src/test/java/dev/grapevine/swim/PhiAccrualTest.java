package dev.grapevine.swim;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import dev.grapevine.membership.Profile;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PhiAccrualTest {
    private static final long MS = 1_000_000;

    /** The last row is an outage, which is not sampled. */
    @ParameterizedTest(name = "after an ack that took {0} ms, phi is 8 at {1} ms")
    @CsvSource({"1, 921", "1000, 1842", "3000, 5526", "6000, 921"})
    void oneSlowAckLengthensTheTimeout(long responseMillis, long timeoutMillis) {
        PhiAccrual detector = new PhiAccrual(MembershipSettings.of(Profile.LAN).phiAccrual(8));
        detector.onProbe(0);
        detector.onProbe(MS / 2); // a second probe while the first is unacked
        detector.onResponse(responseMillis * MS);
        assertThat(detector.phi(responseMillis * MS)).isZero();
        assertThat(detector.timeoutNanos() / MS).isEqualTo(timeoutMillis);
        detector.onProbe(10_000 * MS);
        assertThat(detector.phi((10_000 + timeoutMillis) * MS)).isCloseTo(8, within(0.01));
    }
}
