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
        add(ledger, RUN, millis, total);
        return ledger;
    }

    /** The next checkpoint lists the fold. */
    private static void add(CounterLedger ledger, long run, long millis, long total) {
        ledger.add(run, millis, CounterTotals.of(total));
        ledger.noteListed(join(ledger, ledger), millis + 10);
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
        add(first, RUN + 1, 100, 1);
        add(both, RUN + 1, 100, 1_000);
        first.sumUp(150, List.of());
        both.sumUp(150, List.of());
        assertThat(both.exceedsSumOf(first)).isTrue();

        both.sumUp(250, List.of());
        assertThat(both.hasLines()).isFalse();
        assertThat(both.value()).isEqualTo(1_008);
    }

    @Test
    void aLateIncrementKeepsItsLineUntilTheHorizonListsIt() {
        CounterLedger before = join(first, first);
        first.raise(RUN, CounterTotals.of(6));
        first.noteListed(before, 120);
        first.sumUp(1_000, List.of());
        assertThat(first.hasLines()).isTrue();

        first.noteListed(join(first, first), 1_100);
        first.sumUp(1_100, List.of());
        assertThat(first.hasLines()).isTrue();
        first.sumUp(1_101, List.of());
        assertThat(first.hasLines()).isFalse();
        assertThat(first.value()).isEqualTo(6);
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
