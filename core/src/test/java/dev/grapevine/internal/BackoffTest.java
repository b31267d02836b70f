package dev.grapevine.internal;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class BackoffTest {
    @Test
    void doublesUpToTheMaximum() {
        assertThat(LongStream.range(-1, 5).map(retries -> Backoff.delay(3, retries, 20)))
                .containsExactly(3L, 3L, 6L, 12L, 20L, 20L);
        assertThat(Backoff.delay(30, 0, 20)).isEqualTo(20);
    }

    @ParameterizedTest
    @ValueSource(longs = {34, 63, 64, 65, Long.MAX_VALUE})
    void neverOverflows(long retries) {
        assertThat(Backoff.delay(1_000_000_000, retries, Long.MAX_VALUE)).isEqualTo(Long.MAX_VALUE);
        assertThat(Backoff.delay(0, retries, 20)).isZero();
    }
}
