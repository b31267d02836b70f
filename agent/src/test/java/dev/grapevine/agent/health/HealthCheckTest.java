package dev.grapevine.agent.health;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Service.Health;
import dev.grapevine.agent.http.Json;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HealthCheckTest {
    private static final long SECOND = 1_000_000_000L;

    private static HealthCheck check(Map<String, Object> fields) {
        Registration service = Json.convertStrictly(Map.of("Name", "web", "Check", fields), Registration.class);
        return new HealthCheck(CheckDefinition.of(service, false).getFirst(), Duration.ofMinutes(1), 0);
    }

    @Test
    void aServiceGetsAMinuteBeforeItIsDeregistered() {
        HealthCheck check = check(Map.of("TTL", "1s", "DeregisterCriticalServiceAfter", "5s"));
        assertThat(check.shouldDeregister(59 * SECOND)).isFalse();
        assertThat(check.shouldDeregister(61 * SECOND)).isTrue();
    }

    @Test
    void aPauseNeitherExpiresATtlNorCountsAsCritical() {
        AtomicLong time = new AtomicLong();
        AwakeClock clock = new AwakeClock(time::get);
        HealthCheck passing = check(Map.of("TTL", "2s", "Status", "passing"));
        HealthCheck critical = check(Map.of("TTL", "2s", "DeregisterCriticalServiceAfter", "1m"));
        time.addAndGet(600 * SECOND);
        assertThat(passing.tick(clock.nowNanos())).isFalse();
        assertThat(critical.shouldDeregister(clock.nowNanos())).isFalse();
        for (int i = 0; i < 20; i++) {
            assertThat(passing.health()).isEqualTo(Health.PASSING);
            time.addAndGet(SECOND / 10);
            passing.tick(clock.nowNanos());
        }
        assertThat(passing.current().output()).isEqualTo("TTL expired");
    }

    @ParameterizedTest
    @CsvSource({"3000, 3", "6000, 0", "99000, 0", "-99000, 10"})
    void aRestoredTtlHasItsRemainingTime(long downMillis, long remainingSeconds) {
        HealthCheck before = check(Map.of("TTL", "10s"));
        before.set(Health.PASSING, "fine", 0);
        HealthCheck after = check(Map.of("TTL", "10s", "Status", "passing"));
        after.restore(before.save(4 * SECOND, 500_000), 0, 500_000 + downMillis);
        if (remainingSeconds > 0) {
            after.tick(remainingSeconds * SECOND - 1);
            assertThat(after.current().output()).isEqualTo("fine");
            after.tick(remainingSeconds * SECOND);
        }
        assertThat(after.health()).isEqualTo(Health.CRITICAL);
    }

    @Test
    void anOldResultOfAProbeDoesNotPass() {
        HealthCheck check = check(Map.of("TCP", "db:1", "Interval", "10s"));
        check.restore(new HealthCheck.Saved(CheckType.TCP, Health.PASSING, "", 1_000), 0, 1_001);
        assertThat(check.health()).isEqualTo(Health.CRITICAL);
    }

    @Test
    void aChangeOfOutputAloneIsReplicatedLater() {
        HealthCheck check = check(Map.of("TTL", "1h", "OutputMaxSize", 1_000));
        check.set(Health.WARNING, "one", 0);
        check.set(Health.WARNING, "x".repeat(2_000), SECOND);
        assertThat(check.current().output()).hasSize(1_000).endsWith("…");
        assertThat(check.replicated().output()).isEqualTo("one");
        assertThat(check.tick(60 * SECOND)).isTrue();
        assertThat(check.replicated().output()).hasSize(256);
    }

    @Test
    void thresholdsDelayAChange() {
        HealthCheck check = check(Map.of(
                "TCP",
                "db:1",
                "Interval",
                "1s",
                "Status",
                "passing",
                "FailuresBeforeWarning",
                2,
                "FailuresBeforeCritical",
                3));
        for (Health expected : Health.values()) {
            check.finishRun(new CheckResult(Health.CRITICAL, ""), 0);
            assertThat(check.health()).isEqualTo(expected);
        }
    }

    @ParameterizedTest
    @CsvSource({"CRITICAL", "WARNING"})
    void aCheckThatIsRestoredAsCriticalIsNoBetterThanItsNextFailure(Health result) {
        HealthCheck check =
                check(Map.of("TCP", "db:1", "Interval", "1s", "FailuresBeforeWarning", 1, "FailuresBeforeCritical", 3));
        check.restore(new HealthCheck.Saved(CheckType.TCP, Health.CRITICAL, "refused", 1_000), 0, 0);
        check.finishRun(new CheckResult(result, ""), 0);
        assertThat(check.health()).isEqualTo(result);
    }
}
