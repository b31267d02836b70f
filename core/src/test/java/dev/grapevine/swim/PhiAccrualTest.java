package dev.grapevine.swim;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import dev.grapevine.membership.MembershipSettings;
import dev.grapevine.membership.MembershipSettings.Profile;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PhiAccrualTest {
    private static final long MS = 1_000_000;

    /** The last row is an outage, which says nothing of the next answer. */
    @ParameterizedTest(name = "after an answer that took {0} ms, phi is 8 at {1} ms")
    @CsvSource({"1, 921", "1000, 1842", "3000, 5526", "6000, 921"})
    void onePauseTeachesHowLongToWait(long tookMillis, long patienceMillis) {
        PhiAccrual silence = new PhiAccrual(MembershipSettings.of(Profile.LAN).phiAccrual(8));
        silence.onProbe(0);
        silence.onProbe(MS / 2); // a second probe, while the first one has no answer
        silence.onResponse(tookMillis * MS);
        assertThat(silence.phi(tookMillis * MS)).isZero();
        assertThat(silence.timeoutNanos() / MS).isEqualTo(patienceMillis);
        silence.onProbe(10_000 * MS);
        assertThat(silence.phi((10_000 + patienceMillis) * MS)).isCloseTo(8, within(0.01));
    }
}
