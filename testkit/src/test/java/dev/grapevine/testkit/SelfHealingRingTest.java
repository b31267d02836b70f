package dev.grapevine.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.NodeHealth;
import dev.grapevine.RingOptions;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A ring through the accidents of Kubernetes. {@link ArbiterRingTest} has those that take an arbiter. */
class SelfHealingRingTest extends RingOnPods {
    @ParameterizedTest
    @CsvSource({"true", "false"})
    @Tag("slow")
    void theRingSaysThatItHasStoppedAndResumesWhenOthersHaveTheAddresses(boolean areUnlisted) {
        hasArbiter = index -> false;
        start(3, 1);
        cluster.crash(1);
        run(3);
        cluster.crash(2);
        deleted.set(1, 3, areUnlisted);
        run(15);
        assertThat(reason(0, NodeHealth.Kind.RING_UNAVAILABLE)).contains("no quorum");
        deleted.clear();
        cluster.start(1);
        cluster.start(2);
        assertOwnedWithin(30);
    }

    @Test
    @Tag("slow")
    void aDeletedPodIsNoProofOfDeath() {
        hasArbiter = index -> false;
        start(3, 1);
        cluster.partition(1, 2);
        deleted.set(1, 3);
        cluster.add();
        cluster.add();
        run(120);
        assertThat(keysOf(1) + keysOf(2)).isEqualTo(KEYS.size());
    }

    @ParameterizedTest
    @CsvSource({"zone,3,1", "zone,3,2", "zone,5,1", "zone,5,2", "host,3,1", "host,3,2"})
    @Tag("slow")
    void votersMoveBackAfterAFault(String tag, int voters, int second) {
        hasArbiter = index -> false;
        options = RingOptions.exclusive(voters);
        tags = index -> Map.of(tag, "domain-" + (index < 9 ? index % 3 : 0));
        start(9, 1);
        for (int lost : new int[] {0, second}) {
            for (int i = lost; i < 9; i += 3) cluster.powerOff(i);
            assertOwnedWithin(6);
            run(30);
            for (int i = 0; i < 3; i++) cluster.add();
            run(30);
        }
    }

    @ParameterizedTest
    @CsvSource({"0,1", "1,2", "2,3", "3,0", "0,2", "1,3"})
    @Tag("slow")
    void aDrainRightAfterALossStopsNothing(int lost, int drained) {
        hasArbiter = index -> false;
        start(4, 1);
        cluster.powerOff(lost);
        run(2);
        cluster.node(drained).close();
        assertOwnedWithin(10);
    }

    @Test
    void aLongerLeaseOutlastsAPauseAndDelaysTheFailover() {
        hasArbiter = index -> false;
        start(3, 1);
        options = THREE.withLeaseTime(Duration.ofSeconds(30));
        cluster.add();
        run(10);
        revocations = 0;
        cluster.pause(3);
        run(15);
        cluster.resume(3);
        run(10);
        assertThat(revocations).isZero();
        cluster.partition(3);
        run(31);
        assertOwnedWithin(3);
    }

    @ParameterizedTest
    @CsvSource({"true,5", "true,70", "false,5"})
    @Tag("slow")
    void aPodThatKeepsPausingGetsNoKeysUntilItIsSteady(boolean isExclusive, int runSeconds) {
        hasArbiter = index -> false;
        options = isExclusive ? THREE : RingOptions.DEFAULT;
        start(4, 1);
        for (int pause = 0; pause < 12; pause++) {
            if (pause == 3) revocations = 0;
            cluster.pause(0);
            run(7);
            cluster.resume(0);
            run(runSeconds);
        }
        assertThat(revocations).isZero();
        assertOwnedWithin(0);
        run(180);
        assertThat(keysOf(0)).isPositive();
    }

    @Test
    void membersThatAllPauseKeepTheirKeys() {
        hasArbiter = index -> false;
        options = RingOptions.DEFAULT;
        start(3, 1);
        for (int pause = 0; pause < 5; pause++) {
            for (int i = 0; i < 3; i++) cluster.pause(i);
            run(3);
            for (int i = 0; i < 3; i++) cluster.resume(i);
            run(5);
            assertOwnedWithin(0);
        }
    }

    @ParameterizedTest
    @CsvSource({"2,0", "2,1", "3,0"})
    @Tag("slow")
    void aPodThatWakesUpDoesNotBlameTheOthers(int pods, int paused) {
        start(pods, 1);
        for (int pause = 0; pause < 6; pause++) {
            cluster.pause(paused);
            run(5);
            cluster.resume(paused);
            run(8);
        }
        assertThat(keysOf(1 - paused)).isPositive();
    }

    @Test
    void aNewcomerWhoseSizeWouldStopTheRingStaysOut() {
        hasArbiter = index -> false;
        start(3, 1);
        options = RingOptions.exclusive(30);
        cluster.add();
        run(30);
        assertThat(revocations).isZero();
        assertThat(reason(3, NodeHealth.Kind.RING_UNAVAILABLE)).contains("exclusive(30) would stop a ring of 4");
        cluster.crash(0);
        assertOwnedWithin(6);
    }
}
