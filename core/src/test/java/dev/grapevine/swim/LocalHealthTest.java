package dev.grapevine.swim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Limits;
import dev.grapevine.membership.Profile;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LocalHealthTest {
    private static LocalHealth health() {
        return new MembershipContext(
                        MembershipSettings.of(Profile.LAN), Limits.DEFAULT, Members.member(0), Members.random(1))
                .health;
    }

    @Test
    void theScoreStaysWithinItsBoundsAndScalesTimeouts() {
        LocalHealth health = health();
        health.decrement();
        assertThat(health.score()).isZero();
        assertThat(health.scale(1_000)).isEqualTo(1_000);
        health.increment(3);
        assertThat(health.scale(1_000)).isEqualTo(4_000);
        health.increment(100);
        assertThat(health.scale(1_000))
                .isEqualTo(9_000); // a score of 8 multiplies the timeout by 9, as in the Lifeguard paper
        health.decrement();
        assertThat(health.score()).isEqualTo(7);
    }

    @Test
    void theMaxTimeoutAppliesBeforeTheFirstRttSample() {
        assertThat(new RttEstimator().timeoutNanos(0, 10, 500)).isEqualTo(500);
    }

    // RFC 6298 §2 worked by hand: SRTT 100, RTTVAR 50; then 180 gives RTTVAR 50 + (80-50)/4 = 57, SRTT 110.
    @ParameterizedTest(name = "member RTT {0}, bounds {1}..{2}: timeout {3}")
    @CsvSource({"0, 1, 10000, 338", "200, 1, 10000, 428", "0, 400, 10000, 400", "0, 1, 300, 300"})
    void theTimeoutIsSmoothedPlusFourDeviationsWithinItsBounds(long memberRtt, long min, long max, long timeout) {
        RttEstimator rtt = new RttEstimator();
        rtt.addSample(100);
        rtt.addSample(180);
        assertThat(rtt.timeoutNanos(memberRtt, min, max)).isEqualTo(timeout);
    }

    @Test
    void aMembersOwnRoundTripIsSmoothedInMicrosecondsAndNeverZero() {
        assertThat(RttEstimator.smooth(0, 800_000)).isEqualTo(800);
        assertThat(RttEstimator.smooth(800, 1_600_000)).isEqualTo(900);
        assertThat(RttEstimator.smooth(0, 0)).isEqualTo(1);
        assertThat(RttEstimator.smooth(1, 0)).isEqualTo(1);
        assertThat(RttEstimator.smooth(0, Long.MAX_VALUE)).isEqualTo(Integer.MAX_VALUE);
    }

    @Test
    void aNegativePenaltyIsRejected() {
        org.assertj.core.api.Assertions.assertThatThrownBy(() -> health().increment(-1))
                .isInstanceOf(IllegalArgumentException.class);
    }
}
