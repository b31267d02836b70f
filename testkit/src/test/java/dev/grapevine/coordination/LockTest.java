package dev.grapevine.coordination;

import static dev.grapevine.coordination.Groups.group;
import static dev.grapevine.coordination.Groups.rollOut;
import static dev.grapevine.coordination.Groups.start;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.ClusterTimeoutException;
import dev.grapevine.RejectedException;
import dev.grapevine.RingOptions;
import dev.grapevine.testkit.Fault;
import dev.grapevine.testkit.GrapevineTest;
import dev.grapevine.testkit.SimulatedCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;

class LockTest {
    private static DistributedLock lock(SimulatedCluster cluster, int index) {
        return group(cluster, index).lock("l");
    }

    private static Lease take(SimulatedCluster cluster, int index) {
        return lock(cluster, index).tryAcquire().join().orElseThrow();
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void aLockBelongsToItsAcquisitionAndNotToAThread(SimulatedCluster cluster) {
        start(cluster);
        Lease first = take(cluster, 0);
        assertThat(lock(cluster, 0).tryAcquire().join()).isEmpty();
        assertThatThrownBy(lock(cluster, 0).acquire(ofSeconds(60))::join)
                .hasCauseInstanceOf(ClusterTimeoutException.class)
                .hasMessageContaining("held by node-0");
        assertThat(first.isHeld())
                .as("an inner attempt does not end the outer hold")
                .isTrue();
        assertThat(lock(cluster, 1).holder().join())
                .contains(new DistributedLock.Holder("node-0", first.fencingToken()));
        first.close();
        assertThat(lock(cluster, 1).holder().join()).isEmpty();
        Lease second = take(cluster, 0);
        first.close();
        assertThat(lock(cluster, 2).tryAcquire().join()).isEmpty();
        assertThat(second.fencingToken()).isGreaterThan(first.fencingToken());
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void aHoldExpiresAtTheTimeThatWasSetLastAndOnlyThatHold(SimulatedCluster cluster) {
        start(cluster);
        try (Lease released = take(cluster, 0)) {
            released.expireAfter(ofSeconds(1));
        }
        Lease lease = take(cluster, 0);
        AtomicInteger losses = new AtomicInteger();
        lease.onLost(losses::incrementAndGet);
        lease.expireAfter(ofSeconds(2));
        assertThat(lease.expireAfter(ofSeconds(10))).isTrue();
        Duration until = cluster.now().plusSeconds(10);
        rollOut(cluster, 2);
        lock(cluster, 1).acquire(ofSeconds(60)).join();
        assertThat(cluster.now()).isBetween(until, until.plusMillis(100));
        assertThat(losses).hasValue(1);
        assertThat(lease.expireAfter(ofSeconds(10))).isFalse();
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void waitersAreServedInOrderAndACancelledOneIsPassedOver(SimulatedCluster cluster) {
        start(cluster);
        Lease first = take(cluster, 0);
        lock(cluster, 1).acquire(ofSeconds(9)).cancel(false);
        List<Integer> served = new ArrayList<>();
        for (int index : new int[] {2, 0, 1, 2}) {
            lock(cluster, index).acquire(ofSeconds(9)).thenAccept(lease -> {
                served.add(index);
                lease.close();
            });
            cluster.runFor(ofMillis(50));
        }
        first.close();
        cluster.runFor(ofMillis(100));
        assertThat(served).containsExactly(2, 0, 1, 2);
    }

    @GrapevineTest(nodes = 4, seeds = 2)
    @Tag("slow")
    void locksSurviveTheirOwnersAndLostRenewals(SimulatedCluster cluster) {
        start(cluster);
        List<Lease> leases = IntStream.range(0, 20)
                .mapToObj(i ->
                        group(cluster, 0).lock("l" + i).acquire(ofSeconds(1)).join())
                .toList();
        Fault partition = cluster.partition(0);
        cluster.runFor(ofSeconds(2));
        partition.heal();
        rollOut(cluster, 1, 2, 3);
        cluster.powerOff(1);
        for (int i = 0; i < 20; i++)
            assertThat(group(cluster, 2).lock("l" + i).tryAcquire().join()).isEmpty();
        assertThat(leases).allMatch(Lease::isHeld);
    }

    @GrapevineTest(nodes = 3, seeds = 3)
    @Tag("slow")
    void aHolderThatIsCutOffIsToldBeforeTheNextGetsTheLock(SimulatedCluster cluster) {
        start(cluster);
        Lease first = take(cluster, 0);
        AtomicInteger losses = new AtomicInteger();
        first.onLost(losses::incrementAndGet);
        Fault partition = cluster.partition(0);
        Lease second = lock(cluster, 1).acquire(ofMillis(4_700)).join(); // 1.1 lease times, and the voters' agreement
        assertThat(losses).hasValue(1);
        assertThat(second.fencingToken()).isGreaterThan(first.fencingToken());
        assertThatThrownBy(lock(cluster, 0).tryAcquire()::join).hasMessageContaining("quorum");
        partition.heal();
        assertThat(lock(cluster, 0).tryAcquire().join()).isEmpty();
        assertThat(first.isHeld()).isFalse();
    }

    @GrapevineTest(nodes = 3, seeds = 2)
    @Tag("slow")
    void aReservationOutlastsItsHolderAndARolloutAndIsNeverShortened(SimulatedCluster cluster) {
        start(cluster);
        Lease lease = take(cluster, 0);
        Duration until = cluster.now().plusSeconds(60);
        lease.reserve(ofSeconds(60)).join();
        lease.reserve(ofSeconds(1)).join();
        cluster.restart(0);
        cluster.runFor(ofSeconds(10));
        rollOut(cluster, 1, 2, 0);
        assertThat(lock(cluster, 1).tryAcquire().join()).isEmpty();
        lock(cluster, 2).acquire(ofSeconds(60)).join();
        assertThat(cluster.now()).isBetween(until, until.plusSeconds(1));
    }

    @GrapevineTest(nodes = 3, seeds = 2)
    void aLeaderThatWasOncePausedCanLeadAndStepDownAgain(SimulatedCluster cluster) {
        start(cluster);
        List<Lease> terms = new ArrayList<>();
        List<Lease> others = new ArrayList<>();
        lock(cluster, 0).onElected(terms::add);
        cluster.runFor(ofSeconds(1));
        lock(cluster, 1).onElected(others::add);
        cluster.pause(0);
        cluster.runFor(ofSeconds(8));
        cluster.resume(0);
        assertThat(terms.getFirst().isHeld()).isFalse();
        cluster.runFor(ofSeconds(5));
        others.getFirst().close();
        cluster.runFor(ofSeconds(2));
        terms.get(1).close();
        cluster.runFor(ofSeconds(2));
        assertThat(others.get(1).isHeld()).isTrue();
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void theNextLeaderWaitsForTheListenersOfOneThatLeaves(SimulatedCluster cluster) {
        start(cluster);
        List<String> events = new ArrayList<>();
        lock(cluster, 0)
                .onElected(term -> term.onLost(() -> {
                    cluster.runFor(ofSeconds(1));
                    events.add("stopped");
                }));
        cluster.runFor(ofSeconds(1));
        lock(cluster, 1).onElected(term -> events.add("elected"));
        cluster.node(0).close();
        assertThat(events).containsExactly("stopped", "elected");
        assertThatThrownBy(lock(cluster, 0).tryAcquire()::join).hasCauseInstanceOf(RejectedException.class);
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void aMemberThatLeavesGivesItsHoldersAsLongToStopAsAnyLossDoes(SimulatedCluster cluster) {
        start(cluster);
        List<String> events = new ArrayList<>();
        lock(cluster, 0)
                .onElected(term -> term.onLost(() -> {
                    cluster.runFor(ofSeconds(9));
                    events.add("stopped");
                }));
        group(cluster, 0).lock("other").acquire(ofSeconds(1)).join().onLost(() -> {
            cluster.runFor(ofSeconds(9));
            events.add("other stopped");
        });
        cluster.runFor(ofSeconds(1));
        lock(cluster, 1).onElected(term -> events.add("elected"));
        group(cluster, 1).lock("other").withLock(ofSeconds(60), lease -> events.add("other taken"));
        cluster.node(0).leave();
        cluster.runFor(ofSeconds(14));
        assertThat(events).containsExactly("stopped", "elected", "other stopped", "other taken");
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void aMemberThatLeavesWaitsForAThreadThatItHasInterrupted(SimulatedCluster cluster) {
        start(cluster);
        List<String> events = new ArrayList<>();
        Lease lease = take(cluster, 0);
        lock(cluster, 1).withLock(ofSeconds(60), next -> events.add("taken"));
        cluster.after(ofSeconds(1), () -> cluster.node(0).leave());

        Lease.Binding binding = lease.interruptCurrentThreadIfLost();
        try (binding) {
            assertThatThrownBy(cluster.node(0).newFuture()::get).isInstanceOf(InterruptedException.class);
            cluster.runFor(ofSeconds(5));
            events.add("stopped");
        }
        cluster.runFor(ofSeconds(1));

        assertThat(events).containsExactly("stopped", "taken");
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void aLeaseCanBeReleasedAfterItsNodeHasStopped(SimulatedCluster cluster) {
        start(cluster);
        Lease lease = take(cluster, 0);
        cluster.node(0).kill();
        assertThatThrownBy(lease::close).isInstanceOf(LeaseLostException.class);
    }

    @GrapevineTest(nodes = 1, seeds = 1)
    @Tag("slow")
    void tokensKeepGrowingBeyondThoseOfOneEpoch(SimulatedCluster cluster) {
        DistributedLock lock = Coordination.open(cluster.node(0), "alone", RingOptions.exclusive(1))
                .lock("l");
        long last = 0;
        for (int i = 0; i < 1_100_000; i++)
            try (Lease lease = lock.tryAcquire().join().orElseThrow()) {
                if (lease.fencingToken() <= last) throw new AssertionError(lease + " after " + last);
                last = lease.fencingToken();
            }
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void aCallerThatStopsWaitingDoesNotKeepTheLock(SimulatedCluster cluster) {
        start(cluster);
        Lease held = take(cluster, 0);
        assertThatThrownBy(() -> lock(cluster, 1).acquire(ofSeconds(60)).get(1, TimeUnit.SECONDS))
                .isInstanceOf(TimeoutException.class);
        Job job = group(cluster, 2)
                .jobs()
                .schedule(
                        "j",
                        Schedule.fixedRate(ofSeconds(1)),
                        run -> lock(cluster, 2).acquire(ofSeconds(60)).get().close());
        cluster.runFor(ofSeconds(2));
        job.stop(ofSeconds(1)).join();
        held.close();
        assertThat(lock(cluster, 0).acquire(ofSeconds(1)).join().isHeld()).isTrue();
    }
}
