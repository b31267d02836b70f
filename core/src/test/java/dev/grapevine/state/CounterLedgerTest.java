package dev.grapevine.state;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

/** Two sides have folded one run, the second later and with a higher total. */
class CounterLedgerTest {
    private static final long RUN = 7;

    private final CounterLedger first = folded(100, 5);
    private final CounterLedger both = join(first, folded(200, 8));

    private static CounterLedger folded(long millis, long total) {
        CounterLedger ledger = new CounterLedger();
        ledger.add(RUN, millis, CounterTotals.of(total));
        return ledger;
    }

    private static CounterLedger join(CounterLedger one, CounterLedger other) {
        CounterLedger joined = new CounterLedger();
        joined.join(one);
        joined.join(other);
        return joined;
    }

    @Test
    void aRunThatWasSummedWithoutItsLaterFoldCountsOnceAndTheLossShows() {
        first.sumUp(150, List.of());
        assertThat(join(first, both).value()).isEqualTo(5);
        assertThat(join(both, first).value()).isEqualTo(5);
        assertThat(both.exceedsSumOf(first)).isTrue();
    }

    /** Otherwise both sides would have a sum up to the same time, but of different runs, and the larger would win. */
    @Test
    void aRunThatWasFoldedAgainHoldsBackThoseOfItsFirstFold() {
        first.add(RUN + 1, 100, CounterTotals.of(1));
        both.add(RUN + 1, 100, CounterTotals.of(1_000));
        first.sumUp(150, List.of());
        both.sumUp(150, List.of());
        assertThat(both.exceedsSumOf(first)).isTrue();

        both.sumUp(250, List.of());
        assertThat(both.hasLines()).isFalse();
        assertThat(both.value()).isEqualTo(1_008);
    }

    @Test
    void aRunThatWasSummedWithAllItsFoldsLosesNothing() {
        CounterLedger summed = join(first, both);
        summed.sumUp(250, List.of());
        for (CounterLedger stale : List.of(first, both)) {
            assertThat(join(stale, summed).value()).isEqualTo(8);
            assertThat(stale.exceedsSumOf(summed)).isFalse();
        }
    }
}
