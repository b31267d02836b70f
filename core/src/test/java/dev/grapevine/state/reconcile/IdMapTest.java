package dev.grapevine.state.reconcile;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class IdMapTest {
    @ParameterizedTest(name = "-Dgrapevine.seed={0}")
    @ValueSource(longs = {1, 2, 3})
    void anIdMapBehavesLikeAMap(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        IdMap map = new IdMap(0);
        TreeMap<Long, Integer> model = new TreeMap<>();
        for (int i = 0; i < 12_000; i++) {
            // Draws from only 4,000 ids, so that they repeat. The map first grows and then shrinks.
            long id = random.nextLong(4000) * 0x9E37_79B9_7F4A_7C15L;
            if (random.nextInt(10) < (i < 6000 ? 8 : 2)) {
                map.put(id, i);
                model.put(id, i);
            } else {
                map.remove(id);
                model.remove(id);
            }
            assertThat(map.summary().size()).isEqualTo(model.size());
            assertThat(map.get(id)).isEqualTo((long) model.getOrDefault(id, (int) IdMap.NONE));
        }
        model.forEach((id, value) -> assertThat(map.get(id)).isEqualTo((long) value));
        assertThat(map.toArray())
                .containsExactly(model.keySet().stream().mapToLong(i -> i).toArray());
        for (long id : map.toArray()) map.remove(id);
        assertThat(map.summary().size()).isZero();
        assertThat(map.digest()).isZero();
        for (long sum : map.summary().symbols().sums) assertThat(sum).isZero();
    }

    @ParameterizedTest(name = "-Dgrapevine.seed={0}")
    @ValueSource(longs = {1, 2, 3})
    void theSummaryDependsOnTheIdsAndNotOnTheirHistory(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        long[] ids = random.longs(2000).toArray();
        IdMap direct = IdSets.of(ids);
        IdMap churned = new IdMap(0);
        for (int i = ids.length - 1; i >= 0; i--) {
            churned.put(~ids[i], 0L);
            churned.put(ids[i], 0L);
        }
        for (long id : ids) churned.remove(~id);
        assertThat(churned.digest()).isEqualTo(direct.digest());
        assertThat(churned.summary().symbols().sums).isEqualTo(direct.summary().symbols().sums);
        assertThat(churned.summary().toCompareMessage(1).votes())
                .isEqualTo(direct.summary().toCompareMessage(1).votes());
        direct.remove(ids[7]);
        assertThat(churned.digest()).isNotEqualTo(direct.digest());
    }

    /** The symbols that a map stores equal those of an encoder for its ids. */
    @ParameterizedTest(name = "-Dgrapevine.seed={0}")
    @ValueSource(longs = {1, 2, 3})
    void theStoredSymbolsEqualThoseOfAnEncoder(long seed) {
        long[] ids = new SplittableRandom(seed).longs(300).toArray();
        CodedSymbols cached = IdSets.of(ids).summary().symbols();
        CodedSymbols encoded = new RatelessEncoder(ids).next(SetSummary.CACHED_SYMBOLS);
        assertThat(cached.sums).isEqualTo(encoded.sums);
        assertThat(cached.checksums).isEqualTo(encoded.checksums);
        assertThat(cached.counts).isEqualTo(encoded.counts);
    }
}
