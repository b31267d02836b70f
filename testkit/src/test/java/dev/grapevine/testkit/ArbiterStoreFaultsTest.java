package dev.grapevine.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Arbiter;
import dev.grapevine.NodeHealth;
import java.io.IOException;
import java.time.Duration;
import java.util.BitSet;
import java.util.Optional;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A ring with an arbiter through outages, slow calls and late writes of its store. */
class ArbiterStoreFaultsTest extends RingWithArbiter {
    private final InMemoryArbiter promoted = new InMemoryArbiter(); // the former replica
    private final BitSet withPromoted = new BitSet();
    private final BitSet withoutReplica = new BitSet();

    @ParameterizedTest
    @CsvSource({"2," + GRACE, "5," + GRACE, "2,200"})
    @Tag("slow")
    void connectedMembersRideOutAnOutageForTheGracePeriod(int pods, int seconds) {
        if (seconds != GRACE) options = THREE.withGracePeriod(Duration.ofSeconds(seconds));
        start(pods, 1);
        reachesArbiter = index -> false;
        cluster.add(); // it waits, and costs the others nothing
        assertKeepsItsLease(seconds - 1, IntStream.range(0, pods).toArray());
        assertThat(cluster.up()).allMatch(node -> node.health().has(NodeHealth.Kind.ARBITER_FAILING));
        run(1);
        assertThat(keysOf(0)).isZero();
        reachesArbiter = index -> true;
        assertOwnedWithin(3);
    }

    @Test
    void duringAnOutageTheRingStopsForAsLongAsAMemberIsMissing() {
        start(3, 1);
        reachesArbiter = index -> false;
        Fault cut = cluster.partition(2);
        run(20);
        assertThat(reason(0, NodeHealth.Kind.RING_UNAVAILABLE)).contains("arbiter");
        cut.heal();
        assertOwnedWithin(10);
    }

    @ParameterizedTest
    @CsvSource({"0", "1"})
    void oneMemberThatReachesTheStoreKeepsTheRingRunning(int member) {
        start(2, 1);
        reachesArbiter = index -> index == member;
        assertKeepsItsLease(2 * GRACE, 0, 1);
    }

    /** The survivor waits for a heartbeat, a read and a write, and then for two more writes: an eviction and a lease. */
    @ParameterizedTest
    @CsvSource({"0,2500,0", "0,2500,1", "9900,9900,0", "9900,9900,1"})
    @Tag("slow")
    void aSlowStoreDelaysAFailoverButDoesNotPreventIt(int readMillis, int writeMillis, int crashed) {
        start(2, 1);
        readTime = Duration.ofMillis(readMillis);
        writeTime = Duration.ofMillis(writeMillis);
        assertKeepsItsLease(30, 0, 1);
        assertThat(cluster.up())
                .anyMatch(node -> node.health().reasons().toString().contains("the arbiter is slow"));
        cluster.powerOff(crashed);
        assertOwnedWithin(6 + 5 * writeMillis / 1_000);
        assertKeepsItsLease(120, 1 - crashed);
    }

    /** The members get their leases back with one write, but their keys only with the next, which is as slow. */
    @ParameterizedTest
    @CsvSource({"25", "40"})
    @Tag("slow")
    void aLongOutageIsReportedUntilAllKeysHaveAnOwnerAgain(int seconds) {
        start(3, 1);
        reachesArbiter = index -> index == 0;
        Fault cut = cluster.partition(0);
        cluster.eventually("it has all keys", Duration.ofMinutes(3), () -> keysOf(0) == KEYS.size());
        reachesArbiter = index -> false;
        cluster.eventually("it has none", Duration.ofMinutes(3), () -> keysOf(0) == 0);
        cut.heal();
        run(seconds);
        writeTime = Duration.ofSeconds(9);
        reachesArbiter = index -> true;

        cluster.eventually("all keys are owned", Duration.ofMinutes(3), () -> {
            if (keysOf(0) + keysOf(1) + keysOf(2) == KEYS.size()) return true;
            assertThat(cluster.up()).anyMatch(node -> !node.health().reasons().isEmpty(), "reports it");
            return false;
        });
    }

    @Test
    void aVoterThatCannotWriteAnEvictionDoesNotKeepTheLeaderWithoutALease() {
        start(2, 1);
        int paused = leader;
        readTime = Duration.ofMillis(2_600); // the other's proposal is late, and so also evicts
        beforeChange = index -> reachesArbiter = any -> any == paused;
        cluster.pause(paused);
        run(6);
        cluster.resume(paused);
        readTime = Duration.ZERO;
        run(5);
        assertOwnedWithin(0);
    }

    @Test
    void aSlowStoreDoesNotMakeTheMembersTakeTurnsAtLeading() {
        options = THREE.withGracePeriod(Duration.ofSeconds(20));
        start(2, 1);
        readTime = writeTime = Duration.ofSeconds(6);
        run(60);
        changes = 0;
        assertKeepsItsLease(200, 0, 1);
        assertThat(changes).isZero();
    }

    @Test
    void writesThatTakeEffectAfterTheyHaveFailedEndAFailover() {
        start(3, 1);
        commitDelay = Duration.ofSeconds(3);
        cluster.powerOff(0);
        run(20);
        commitDelay = Duration.ZERO;
        assertOwnedWithin(6);
    }

    @Test
    void aLateWriteThatLeavesOneVoterDoesNotShortenTheGracePeriodOfTwo() {
        start(2, 1);
        commitDelay = Duration.ofSeconds(10);
        Fault blip = cluster.partition(1);
        run(3);
        reachesArbiter = index -> index == 2;
        commitDelay = Duration.ZERO;
        blip.heal();
        cluster.partition(0, 1);
        cluster.add();
        run(GRACE - 10);
        assertThat(keysOf(0) + keysOf(1)).isEqualTo(KEYS.size());
        cluster.eventually("the newcomer takes over", Duration.ofSeconds(TAKEOVER), () -> keysOf(2) == KEYS.size());
    }

    /** Lets the members in {@link #withoutReplica} see their writes time out, although they can read them. */
    private void useReplicatedStore() {
        otherArbiters = index -> new Arbiter() {
            private Arbiter store() {
                return withPromoted.get(index) ? promoted : arbiter.client(() -> reachesArbiter.test(index));
            }

            @Override
            public Optional<String> read(String key) throws Exception {
                return store().read(key);
            }

            @Override
            public boolean compareAndSet(String key, @Nullable String expected, String value) throws Exception {
                boolean isWritten = store().compareAndSet(key, expected, value);
                if (isWritten && withoutReplica.get(index)) throw new IOException("no replica has confirmed the write");
                return isWritten;
            }
        };
    }

    private void assertSingleOwners(int seconds) {
        cluster.always(
                "no key has two owners",
                Duration.ofSeconds(seconds),
                () -> KEYS.stream().allMatch(key -> owners(key) <= 1));
    }

    /**
     * One zone has a member and the primary, and the other a member and the synchronous replica. While they are cut off
     * from each other, each write times out but can be read on the primary. Then the replica is promoted without them.
     */
    @ParameterizedTest
    @CsvSource({"true", "false"})
    void aWriteThatTimedOutAndIsLostInAFailoverHasNoEffect(boolean isLeaderWithPrimary) throws IOException {
        useReplicatedStore();
        start(2, 1);
        int near = isLeaderWithPrimary ? leader : 1 - leader;
        int far = 1 - near;
        String replicated = arbiter.read(recordKey).orElseThrow();
        promoted.compareAndSet(recordKey, null, replicated);
        withoutReplica.set(near);
        reachesArbiter = index -> index == near;
        Fault cut = cluster.partition(near);
        run(20);
        assertThat(epochIn(arbiter.read(recordKey).orElseThrow())).isNotEqualTo(epochIn(replicated));

        withPromoted.set(far);
        assertSingleOwners(20);
        assertThat(keysOf(far)).isEqualTo(KEYS.size());

        withoutReplica.clear();
        withPromoted.set(near);
        assertSingleOwners(20);
        assertThat(keysOf(far)).isEqualTo(KEYS.size());

        cut.heal();
        cluster.eventually("both own keys", Duration.ofMinutes(1), () -> keysOf(near) > 0 && keysOf(far) > 0);
    }

    /** The writer must not replace the proposal that the other voters hold, while it still writes that one. */
    @Test
    void theVotersFinishAWriteThatWasLostOnceAndWhoseWriterCrashes() throws IOException {
        useReplicatedStore();
        start(3, 1);
        int writer = leader;
        String replicated = arbiter.read(recordKey).orElseThrow();
        promoted.compareAndSet(recordKey, null, replicated);
        withoutReplica.set(0, 5);
        reachesArbiter = index -> index == writer || index > 2;
        for (int newcomer = 0; newcomer < 2; newcomer++) {
            cluster.add();
            run(4);
        }
        assertThat(epochIn(arbiter.read(recordKey).orElseThrow())).isNotEqualTo(epochIn(replicated));
        withPromoted.set(writer);
        run(2);
        assertThat(epochIn(promoted.read(recordKey).orElseThrow())).isNotEqualTo(epochIn(replicated));

        cluster.powerOff(writer);
        withoutReplica.clear();
        withPromoted.set(0, 5);
        run(5);

        assertOwnedWithin(10);
    }

    @Test
    void aJoinWhileTheStoreLacksItsReplicaCostsNoLease() throws IOException {
        useReplicatedStore();
        start(2, 1);
        String before = arbiter.read(recordKey).orElseThrow();
        withoutReplica.set(0, 3);
        cluster.add();
        assertKeepsItsLease(GRACE - 10, 0, 1);
        assertThat(epochIn(arbiter.read(recordKey).orElseThrow())).isNotEqualTo(epochIn(before));
        assertThat(keysOf(2)).isZero();

        withoutReplica.clear();
        cluster.eventually("the newcomer owns keys", Duration.ofSeconds(5), () -> keysOf(2) > 0);
    }

    @Test
    @Tag("slow")
    void aDeletedRecordIsWrittenAgain() {
        start(3, 1);
        cluster.partition(2);
        run(30);
        revocations = 0;
        arbiter.clear();
        run(60);
        assertThat(revocations).isZero();
        assertThat(keysOf(2)).isZero();
    }
}
