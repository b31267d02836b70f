package dev.grapevine.state.reconcile;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Address;
import dev.grapevine.core.TestRuns;
import dev.grapevine.state.reconcile.ReconcileMessage.Status;
import dev.grapevine.state.reconcile.Reconciler.Effect;
import dev.grapevine.state.reconcile.Reconciler.Method;
import dev.grapevine.wire.MalformedPacketException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ReconcilerTest {
    private static ReconcilerPair pair(IdSets sets, double loss, SplittableRandom random) {
        return new ReconcilerPair(IdSets.of(sets.local()), IdSets.of(sets.remote()), loss, random);
    }

    private static void add(IdMap set, long id) {
        set.put(id, 0);
    }

    private static void assertBothHaveUnion(ReconcilerPair pair, IdSets sets) {
        long[] union = LongStream.concat(Arrays.stream(sets.local()), Arrays.stream(sets.remoteOnly()))
                .sorted()
                .toArray();
        assertThat(pair.sets.get(0).toArray()).isEqualTo(union);
        assertThat(pair.sets.get(1).toArray()).isEqualTo(union);
    }

    @ParameterizedTest(name = "{0} entries")
    @ValueSource(ints = {0, 1, 100, 10_000, 50_000})
    void anExchangeInSyncTakesAtMost32Bytes(int size) {
        ReconcilerPair pair =
                pair(IdSets.differing(size, 0, 0, new SplittableRandom(size)), 0, new SplittableRandom(1));
        assertThat(pair.exchange().method()).isEqualTo(Method.SAME);
        assertThat(pair.bytes).isLessThanOrEqualTo(32 - 6); // the headers of the two messages take up to 6 bytes
        assertThat(pair.transferred).isZero();
    }

    /**
     * Bounds the mean overhead, excluding entries: 32 bytes per exchange plus 30 per difference (35 below 8
     * differences).
     */
    @ParameterizedTest(name = "{0} of 10,000 differ")
    @CsvSource({"1, 400", "2, 300", "3, 300", "4, 200", "8, 200", "16, 100", "32, 100", "48, 100", "64, 100", "96, 50"})
    @Tag("slow")
    void aFewDifferencesTakeAtMost35BytesEach(int differences, int runs) {
        SplittableRandom random = new SplittableRandom(differences);
        IdSets shared = IdSets.differing(10_000, 0, 0, random);
        ReconcilerPair pair = pair(shared, 0, random);
        int roundTrips = 0;
        for (int run = 0; run < runs; run++) {
            for (int i = 0; i < differences; i++) add(pair.sets.get(random.nextInt(2)), random.nextLong() >>> 16);
            roundTrips += pair.exchange().roundTrips();
            assertThat(pair.sets.get(0).digest()).isEqualTo(pair.sets.get(1).digest());
        }
        assertThat(pair.transferred).isEqualTo((long) runs * differences);
        double bytesPerDifference = ((double) pair.bytes / runs - 32) / differences;
        assertThat(bytesPerDifference).isLessThanOrEqualTo(differences < 8 ? 35 : 30);
        assertThat((double) roundTrips / runs).isLessThan(2.5);
    }

    @ParameterizedTest(name = "{0} common, {1} local only, {2} remote only")
    @CsvSource({
        "20000, 60, 60",
        "20000, 500, 0",
        "20000, 0, 500",
        "30000, 1500, 1500",
        "40000, 10000, 1000",
        "60000, 15000, 15000"
    })
    @Tag("slow")
    void manyDifferencesTakeAtMost30BytesEach(int common, int localOnly, int remoteOnly) {
        SplittableRandom random = new SplittableRandom(common + localOnly);
        IdSets sets = IdSets.differing(common, localOnly, remoteOnly, random);
        ReconcilerPair pair = pair(sets, 0, random);
        Effect.Ended result = pair.exchange();
        assertBothHaveUnion(pair, sets);
        double bytesPerDifference = (double) pair.bytes / (localOnly + remoteOnly);
        assertThat(bytesPerDifference).isLessThanOrEqualTo(30);
        assertThat(result.roundTrips()).isLessThanOrEqualTo(12);
    }

    /** A node returns after 600,000 keys were overwritten, or a newcomer to a large state has lost its first source. */
    @ParameterizedTest(name = "{0} common, {1} local only, {2} remote only")
    @CsvSource({"0, 600000, 600000", "10000, 0, 1200000"})
    @Tag("slow")
    void moreDifferencesThanTheSymbolsCanDecodeAreListed(int common, int localOnly, int remoteOnly) {
        SplittableRandom random = new SplittableRandom(1);
        ReconcilerPair pair = pair(IdSets.differing(common, localOnly, remoteOnly, random), 0, random);
        assertThat(pair.exchange().method()).isEqualTo(Method.FEW);
        assertThat(pair.transferred).isEqualTo(localOnly + remoteOnly);
        assertThat(pair.sets.get(0).digest()).isEqualTo(pair.sets.get(1).digest());
    }

    /**
     * An id reported as initiator-only may be treated as deleted by the responder, so a false report would lose the
     * entry.
     */
    @ParameterizedTest(name = "{0} common, {1} local only, {2} remote only")
    @CsvSource({"50, 20, 60", "50, 60, 20", "100, 40, 50", "30, 10, 300", "1000, 20, 20", "1000, 100, 200"})
    @Tag("slow")
    void aCommonIdIsNeverReportedAsInitiatorOnly(int common, int localOnly, int remoteOnly) {
        SplittableRandom random = new SplittableRandom(common + localOnly);
        for (int run = 0; run < TestRuns.size(20, 100); run++) {
            IdSets sets = IdSets.differing(common, localOnly, remoteOnly, random);
            ReconcilerPair pair = pair(sets, 0, random);
            pair.exchange();
            assertBothHaveUnion(pair, sets);
            long[] commonIds = Arrays.copyOf(sets.local(), common);
            assertThat(pair.lackedByResponder)
                    .doesNotContainAnyElementsOf(
                            Arrays.stream(commonIds).boxed().toList());
        }
    }

    @ParameterizedTest(name = "{0} and {1}")
    @CsvSource({"0, 30000", "30000, 0", "3, 30000", "0, 1", "1, 0", "300, 20000"})
    void anAlmostEmptyNodeListsItsIdsAndGetsTheRest(int localOnly, int remoteOnly) {
        SplittableRandom random = new SplittableRandom(localOnly + remoteOnly);
        IdSets sets = IdSets.differing(0, localOnly, remoteOnly, random);
        ReconcilerPair pair = pair(sets, 0, random);
        assertThat(pair.exchange().method()).isIn(Method.LISTING, Method.FEW);
        assertBothHaveUnion(pair, sets);
        assertThat(pair.bytes).isLessThan(260 + 17L * Math.min(localOnly, remoteOnly));
    }

    @ParameterizedTest(name = "-Dgrapevine.seed={0}")
    @ValueSource(longs = {1, 2, 3, 4, 5, 6, 7, 8})
    void lossOnlyDelaysAnExchange(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        IdSets sets = IdSets.differing(2000, random.nextInt(200), random.nextInt(200), random);
        ReconcilerPair pair = pair(sets, 0.2, random);
        for (int exchange = 0; exchange < 200; exchange++) if (pair.exchange().method() == Method.SAME) break;
        assertBothHaveUnion(pair, sets);
    }

    @ParameterizedTest(name = "-Dgrapevine.seed={0}")
    @ValueSource(longs = {1, 2, 3, 4})
    void idsThatShareTheirUpperBitsAreReconciledToo(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        long id = random.nextLong() >>> 16;
        IdSets sets = IdSets.differing(1000, 0, 0, random);
        ReconcilerPair pair = pair(sets, 0, random);
        add(pair.sets.get(0), id);
        add(pair.sets.get(0), id ^ 1); // the two cancel out in the sketch
        add(pair.sets.get(1), id ^ 2);
        for (int exchange = 0; exchange < 3; exchange++) pair.exchange();
        assertThat(pair.sets.get(0).toArray()).containsExactly(pair.sets.get(1).toArray());
        assertThat(pair.sets.get(0).summary().size()).isEqualTo(1003);
    }

    @ParameterizedTest(name = "-Dgrapevine.seed={0}")
    @ValueSource(longs = {1, 2, 3})
    void setsThatChangeDuringAnExchangeAreEqualAfterTheNextOnes(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        IdSets sets = IdSets.differing(3000, 400, 300, random);
        ReconcilerPair pair = pair(sets, 0, random);
        pair.start();
        for (int step = 0; !pair.link.isEmpty(); step++) {
            ReconcilerPair.Packet packet = pair.link.poll();
            if (step % 2 == 0) {
                add(pair.sets.get(step / 2 % 2), random.nextLong() >>> 16);
                pair.sets.get(0).remove(sets.local()[step]);
                pair.sets.get(1).remove(sets.local()[step]);
            }
            pair.deliver(packet);
        }
        for (int exchange = 0; exchange < 3; exchange++) pair.exchange();
        assertThat(pair.sets.get(0).toArray()).containsExactly(pair.sets.get(1).toArray());
    }

    @Test
    void anExchangeWithAnUnresponsivePeerEndsAfterThreeAttempts() {
        ReconcilerPair pair = pair(IdSets.differing(10, 1, 1, new SplittableRandom(1)), 1.0, new SplittableRandom(2));
        Effect.Ended result = pair.exchange();
        assertThat(result.method()).isEqualTo(Method.NONE);
        assertThat(pair.nowNanos).isEqualTo(3 * ReconcilerPair.TIMEOUT_NANOS);
    }

    @Test
    void onlyAFewLargeExchangesRunAtATime() {
        SplittableRandom random = new SplittableRandom(4);
        IdMap set = IdSets.of(random.longs(20_000, 0, 1L << 48).toArray());
        Reconciler node = new Reconciler(set, ReconcilerPair.TIMEOUT_NANOS, random);
        List<Effect> effects = new ArrayList<>();
        for (int peer = 0; peer < 100; peer++) {
            byte[] votes = new byte[SetSummary.VOTES];
            Arrays.fill(votes, (byte) 100);
            effects.addAll(
                    node.onMessage(Address.loopback(1 + peer), new ReconcileMessage.Compare(1, 19_000, 0, votes), 0));
        }
        long symbols = effects.stream()
                .filter(e -> e instanceof Effect.Send s && s.message() instanceof ReconcileMessage.Symbols)
                .count();
        long busy = effects.stream()
                .filter(e -> e instanceof Effect.Send s
                        && s.message().equals(new ReconcileMessage.StatusReply(1, Status.BUSY)))
                .count();
        assertThat(symbols).isEqualTo(2);
        assertThat(busy).isEqualTo(98);
    }

    /** Corrupt bytes either decode or are rejected, and never change the set. */
    @ParameterizedTest(name = "-Dgrapevine.seed={0}")
    @ValueSource(longs = {1, 2, 3})
    @Tag("slow")
    void hostileBytesChangeNothing(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        IdSets sets = IdSets.differing(500, 40, 40, random);
        List<byte[]> messages = new ArrayList<>();
        for (int differences : new int[] {0, 10, 200, 600}) {
            ReconcilerPair honest = pair(IdSets.differing(300, differences, differences / 2, random), 0, random);
            honest.start();
            while (!honest.link.isEmpty()) {
                ReconcilerPair.Packet packet = honest.link.poll();
                messages.add(packet.bytes());
                honest.deliver(packet);
            }
        }
        IdMap set = IdSets.of(sets.local());
        Reconciler node = new Reconciler(set, ReconcilerPair.TIMEOUT_NANOS, random);
        int decoded = 0;
        for (int i = 0; i < 20_000; i++) {
            byte[] bytes = messages.get(random.nextInt(messages.size())).clone();
            if (bytes.length > 3000 && random.nextInt(20) > 0) continue;
            for (int flips = random.nextInt(4); flips > 0; flips--)
                bytes[random.nextInt(Math.min(bytes.length, 40))] = (byte) random.nextInt();
            if (random.nextInt(4) == 0) bytes = Arrays.copyOf(bytes, random.nextInt(bytes.length + 1));
            if (random.nextInt(10) == 0) node.start(Address.loopback(1), 0);
            ReconcileMessage message;
            try {
                message = ReconcilerPair.decode(bytes);
            } catch (MalformedPacketException e) {
                continue;
            }
            decoded++;
            if (message.sizeBytes() != bytes.length) throw new AssertionError(message + " is not canonical");
            node.onMessage(Address.loopback(1), message, 0);
        }
        assertThat(decoded).isGreaterThan(1000);
        assertThat(set.toArray())
                .containsExactly(LongStream.of(sets.local()).sorted().toArray());
    }
}
