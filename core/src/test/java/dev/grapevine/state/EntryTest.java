package dev.grapevine.state;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.TestRuns;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.random.RandomGeneratorFactory;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The CRDT laws of merging, tested on entries that real nodes can produce. */
class EntryTest {
    private static final List<Origin> ORIGINS = List.of(Origin.writer(1), Origin.writer(2), Origin.writer(3));

    static LongStream seeds() {
        return TestRuns.seeds(100, 500);
    }

    private static RandomGenerator random(long seed) {
        return RandomGeneratorFactory.of("L64X128MixRandom").create(seed);
    }

    private static Entry merge(Entry a, Entry b) {
        return a.merge(b, (origin, version) -> false);
    }

    /**
     * Returns all intermediate states of three nodes that write, delete and merge at random, sometimes with another
     * state's causal context.
     */
    private static List<Entry> history(long seed) {
        RandomGenerator random = random(seed);
        Entry[] nodes = {Entry.ABSENT, Entry.ABSENT, Entry.ABSENT};
        long[] versions = new long[3];
        List<Entry> states = new ArrayList<>();
        states.add(Entry.ABSENT);
        for (int step = 0; step < 15; step++) {
            int node = random.nextInt(3);
            VersionVector context = random.nextBoolean()
                    ? nodes[node].context()
                    : states.get(random.nextInt(states.size())).context();
            nodes[node] = switch (random.nextInt(4)) {
                case 0 -> nodes[node].afterDelete(context, ORIGINS.get(node), ++versions[node]);
                case 1 -> merge(nodes[node], nodes[random.nextInt(3)]);
                default ->
                    nodes[node].afterWrite(
                            context,
                            new Sibling(
                                    ORIGINS.get(node), ++versions[node], random.nextInt(9), Value.of(new byte[] {1})));
            };
            states.add(nodes[node]);
        }
        return states;
    }

    @ParameterizedTest(name = "-Dgrapevine.seed={0}")
    @MethodSource("seeds")
    void mergingIsCommutativeAssociativeIdempotentAndMonotone(long seed) {
        List<Entry> states = history(seed);
        RandomGenerator random = random(~seed);
        for (int i = 0; i < 20; i++) {
            Entry a = states.get(random.nextInt(states.size()));
            Entry b = states.get(random.nextInt(states.size()));
            Entry c = states.get(random.nextInt(states.size()));
            assertThat(merge(a, b)).isEqualTo(merge(b, a));
            assertThat(merge(merge(a, b), c)).isEqualTo(merge(a, merge(b, c)));
            assertThat(merge(a, a)).isEqualTo(a);
            Entry merged = merge(a, b);
            assertThat(merge(merged, a)).isEqualTo(merged); // the merge already includes a
            assertThat(merged.context()).isEqualTo(a.context().join(b.context()));
        }
    }

    @Test
    void concurrentWritesAreSiblingsUntilAWriterHasSeenThem() {
        Entry a = Entry.ABSENT.afterWrite(
                VersionVector.EMPTY, new Sibling(ORIGINS.get(0), 1, 0, Value.of(new byte[] {1})));
        Entry b = Entry.ABSENT.afterWrite(
                VersionVector.EMPTY, new Sibling(ORIGINS.get(1), 1, 0, Value.of(new byte[] {2})));
        Entry both = merge(a, b);
        assertThat(both.siblings()).hasSize(2);
        Entry replaced = both.afterWrite(b.context(), new Sibling(ORIGINS.get(2), 1, 0, Value.of(new byte[] {3})));
        assertThat(replaced.siblings()).extracting(Sibling::origin).containsExactly(ORIGINS.get(0), ORIGINS.get(2));
        assertThat(merge(replaced, both)).isEqualTo(replaced);
    }

    @Test
    void aWriteSurvivesAConcurrentDelete() {
        Entry a = Entry.ABSENT.afterWrite(
                VersionVector.EMPTY, new Sibling(ORIGINS.get(0), 1, 0, Value.of(new byte[] {1})));
        Entry removed = a.afterDelete(a.context(), ORIGINS.get(1), 1);
        Entry rewritten = a.afterWrite(a.context(), new Sibling(ORIGINS.get(2), 1, 0, Value.of(new byte[] {2})));
        assertThat(merge(removed, a).isTombstone()).isTrue();
        assertThat(merge(removed, rewritten).siblings()).hasSize(1);
    }

    @Test
    void theHybridClockFollowsPeersButIgnoresTheFarFuture() {
        HybridClock slow = new HybridClock();
        HybridClock fast = new HybridClock();
        slow.wallClock(1_000_000);
        fast.wallClock(1_030_000);
        long first = fast.next(0);
        slow.observe(first);
        assertThat(slow.next(0)).isGreaterThan(first);
        fast.wallClock(9_000_000);
        long farFuture = fast.next(0);
        slow.observe(farFuture);
        assertThat(slow.next(0)).isLessThan(farFuture);
    }
}
