package dev.grapevine.agent.catalog;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class IndexClockTest {
    private Instant now = Instant.parse("2030-01-01T00:00:00Z");
    private final IndexClock clock = new IndexClock(() -> now);

    private static long publishNext(IndexClock clock) {
        long index = clock.next();
        clock.publish(index);
        return index;
    }

    @Test
    void onlyChangesThatClientsSeeUseUpIndexes() {
        long first = publishNext(clock);
        for (int i = 0; i < 1_000; i++) assertThat(clock.next()).isEqualTo(first + 1);
    }

    @Test
    void theTimeCarriesItAcrossARestart() {
        long before = publishNext(clock);
        now = now.plusSeconds(1);
        assertThat(new IndexClock(() -> now).next()).isGreaterThan(before);
    }

    @Test
    void aFileCarriesItAcrossARestartAfterABurstEvenIfTheTimeGoesBack(@TempDir Path directory) {
        clock.persistIn(directory.resolve("index"));
        long last = 0;
        for (int i = 0; i < 2_500; i++) last = publishNext(clock);
        now = now.minusSeconds(3_600);
        IndexClock restarted = new IndexClock(() -> now);
        restarted.persistIn(directory.resolve("index"));
        assertThat(restarted.next()).isGreaterThan(last);
    }

    @ParameterizedTest
    @ValueSource(strings = {"1970-01-01T00:00:00Z", "2090-01-01T00:00:00Z", "2300-01-01T00:00:00Z"})
    void anIndexFitsAnIntAtAnyTimeAndAtTheEndOfTheRange(String time, @TempDir Path directory) throws IOException {
        now = Instant.parse(time);
        clock.persistIn(Files.writeString(directory.resolve("index"), "" + (Integer.MAX_VALUE - 3)));
        for (int i = 0; i < 10; i++) assertThat(publishNext(clock)).isBetween(2L, (long) Integer.MAX_VALUE);
    }
}
