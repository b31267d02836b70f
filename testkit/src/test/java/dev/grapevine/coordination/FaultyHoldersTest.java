package dev.grapevine.coordination;

import static dev.grapevine.coordination.Groups.group;
import static dev.grapevine.coordination.Groups.reasons;
import static dev.grapevine.coordination.Groups.start;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.grapevine.Grapevine;
import dev.grapevine.Metric;
import dev.grapevine.NodeHealth.Kind;
import dev.grapevine.management.ManagementRequest;
import dev.grapevine.runtime.ExtensionHost;
import dev.grapevine.testkit.GrapevineTest;
import dev.grapevine.testkit.SimulatedCluster;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Locks whose holders hang, throw, pause or forget their futures. */
@SuppressWarnings("FutureReturnValueIgnored") // as the applications here do
class FaultyHoldersTest {
    private static final Duration WAIT = ofSeconds(30);

    private static DistributedLock lock(SimulatedCluster cluster, int index) {
        return group(cluster, index).lock("l");
    }

    private static boolean isFree(SimulatedCluster cluster) {
        cluster.runFor(ofMillis(100));
        return lock(cluster, 2).holder().join().isEmpty();
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void aLateGrantIsGivenBackIfNobodyWouldGetIt(SimulatedCluster cluster) {
        start(cluster);
        Lease held = lock(cluster, 0).acquire(WAIT).join();
        List<String> ran = new ArrayList<>();
        DistributedLock lock = lock(cluster, 1);
        lock.acquire(WAIT).thenAccept(Lease::close).orTimeout(1, TimeUnit.SECONDS);
        lock.acquire(WAIT)
                .thenApply(Optional::of)
                .thenAcceptAsync(lease -> lease.orElseThrow().close())
                .cancel(false);
        lock.withLock(WAIT, lease -> ran.add("abandoned")).orTimeout(1, TimeUnit.SECONDS);
        assertThatThrownBy(() -> lock.acquire(WAIT).thenApply(Optional::of).get(2, TimeUnit.SECONDS))
                .isInstanceOf(TimeoutException.class);
        CompletableFuture<Lease> shared = lock.acquire(WAIT);
        shared.thenRun(() -> {}).cancel(false);
        shared.thenAccept(lease -> {
            ran.add("still wanted");
            lease.close();
        });

        held.close();

        assertThat(isFree(cluster)).isTrue();
        assertThat(ran).containsExactly("still wanted");
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void scopedWorkReleasesTheLockHoweverItEnds(SimulatedCluster cluster) {
        start(cluster);
        assertThat(lock(cluster, 0).callWithLock(WAIT, Lease::isHeld).join()).isTrue();
        assertThatThrownBy(lock(cluster, 0).withLock(WAIT, lease -> {
                    throw new IOException("no space left");
                })::join)
                .hasCauseInstanceOf(IOException.class);

        lock(cluster, 0).withLock(WAIT, lease -> cluster.runFor(ofSeconds(2))).orTimeout(1, TimeUnit.SECONDS);
        cluster.runFor(ofMillis(1_500));
        assertThat(isFree(cluster)).as("the work goes on").isFalse();
        cluster.runFor(ofSeconds(1));
        assertThat(isFree(cluster)).isTrue();
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void scopedWorkThatLosesItsLeaseIsInterruptedAndFails(SimulatedCluster cluster) {
        start(cluster);
        List<Throwable> seen = new ArrayList<>();

        CompletableFuture<Void> work = lock(cluster, 0).withLock(WAIT, lease -> {
            lease.expireAfter(ofSeconds(1));
            seen.add(catchThrowable(() -> cluster.runFor(ofHours(1))));
            seen.add(catchThrowable(Lease::checkCurrentThread));
        });

        assertThatThrownBy(work::join)
                .hasCauseInstanceOf(LeaseLostException.class)
                .hasMessageContaining("not released within");
        assertThat(seen.getFirst()).hasMessageContaining("interrupted");
        assertThat(seen.getLast()).isInstanceOf(LeaseLostException.class);
        assertThat(isFree(cluster)).isTrue();
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void aListenerOfScopedWorkIsToldAtOnceAndTheNextHolderWaitsForIt(SimulatedCluster cluster) {
        start(cluster);
        List<String> events = new ArrayList<>();
        lock(cluster, 0).withLock(WAIT, lease -> {
            CompletableFuture<Void> statement = cluster.node(0).newFuture();
            lease.onLost(() -> {
                events.add("told");
                statement.complete(null);
                cluster.runFor(ofSeconds(3));
                events.add("listener returned");
            });
            lease.expireAfter(ofSeconds(1));
            try {
                statement.get();
            } catch (InterruptedException | ExecutionException e) {
                statement.join(); // like a JDBC call, it goes on after the interrupt
            }
            events.add("work ended");
        });
        cluster.runFor(ofMillis(500));
        lock(cluster, 1).withLock(WAIT, lease -> events.add("taken"));

        cluster.runFor(ofSeconds(1));
        assertThat(events).containsExactly("told", "work ended");
        cluster.runFor(ofSeconds(3));
        assertThat(events).containsExactly("told", "work ended", "listener returned", "taken");
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void aReleaseAfterALossDoesNotOvertakeTheListeners(SimulatedCluster cluster) {
        start(cluster);
        List<String> events = new ArrayList<>();
        Lease lease = lock(cluster, 0).acquire(WAIT).join();
        lease.onLost(() -> {
            lease.release().join();
            cluster.runFor(ofSeconds(3));
            events.add("listener returned");
        });
        lease.expireAfter(ofSeconds(1));
        lock(cluster, 1).withLock(WAIT, next -> events.add("taken"));

        cluster.runFor(ofSeconds(6));

        assertThat(events).containsExactly("listener returned", "taken");
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void workThatFailsOrNeverBeginsIsCountedUnlessItsCallerIsTold(SimulatedCluster cluster) {
        start(cluster);
        List<Metric> counted = new ArrayList<>();
        cluster.node(0).meters().onSample(sample -> counted.add(sample.metric()));
        DistributedLock.Work failing = lease -> {
            throw new IllegalStateException("this test breaks the work on purpose");
        };
        for (boolean isTaken : new boolean[] {false, true}) {
            if (isTaken) lock(cluster, 1).acquire(WAIT).join();
            var handled = lock(cluster, 0).withLock(ofSeconds(1), failing).handle((none, error) -> error);
            assertThat(handled.join()).isNotNull();
            assertThat(counted).doesNotContain(Metric.LOCK_WORK_FAILURES);

            var unused = lock(cluster, 0).withLock(ofSeconds(1), failing);
            cluster.runFor(ofSeconds(2));
            assertThat(counted).containsOnlyOnce(Metric.LOCK_WORK_FAILURES);
            counted.clear();
        }
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void aHolderThatClosesItsLeaseRightAfterAPauseIsTold(SimulatedCluster cluster) {
        start(cluster);
        Lease lease = lock(cluster, 0).acquire(WAIT).join();
        List<Object> told = new ArrayList<>();
        lease.onLost(() -> told.add("listener"));
        cluster.node(0).meters().onSample(sample -> told.add(sample.metric()));
        cluster.pause(0);
        lock(cluster, 1).acquire(WAIT).join().close();

        cluster.after(ofMillis(1), () -> cluster.resume(0));
        assertThatThrownBy(lease::close).isInstanceOf(LeaseLostException.class);
        lease.close();
        cluster.runFor(ofSeconds(1));

        assertThat(told).containsOnlyOnce("listener", Metric.LOCKS_LOST);
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void onlyAHoldThatIsUnexpectedlyLongAndWantedIsReportedAndAnOperatorEndsIt(SimulatedCluster cluster) {
        cluster.settings(i -> Grapevine.builder("node-" + i).allowManagementWrites());
        start(cluster);
        Coordination holder = group(cluster, 0);
        Lease leaked = lock(cluster, 0).acquire(WAIT).join();
        leaked.onLost(() -> cluster.runFor(ofHours(1)));
        holder.lock("unwanted").acquire(WAIT).join();
        holder.lock("long").acquire(WAIT).join().warnAfter(ofHours(1));
        holder.lock("expiring").acquire(WAIT).join().expireAfter(ofHours(1));
        holder.lock("leader").onElected(term -> {});
        cluster.runFor(ofSeconds(1));
        for (String lock : List.of("l", "long", "expiring", "leader"))
            group(cluster, 1).lock(lock).tryAcquire().join();
        cluster.runFor(ofSeconds(55));
        assertThat(reasons(cluster, Kind.LOCK_STUCK)).isEmpty();
        cluster.runFor(ofSeconds(10));
        assertThat(cluster.node(0)
                        .health()
                        .reason(Kind.LOCK_STUCK)
                        .orElseThrow()
                        .affected())
                .containsExactly("l");

        assertThatThrownBy(() -> release(cluster, leaked.fencingToken() + 1)).hasMessageContaining("with token");
        release(cluster, 0);

        assertThat(leaked.isHeld()).isFalse();
        assertThat(lock(cluster, 1).acquire(ofSeconds(11)).join().fencingToken())
                .as("a listener that hangs delays the next holder by 10 s")
                .isGreaterThan(leaked.fencingToken());
        cluster.runFor(ofSeconds(1));
        assertThat(reasons(cluster, Kind.LOCK_STUCK)).isEmpty();
    }

    private static void release(SimulatedCluster cluster, long token) {
        ExtensionHost.of(cluster.node(2))
                .management("test")
                .ask(new ManagementRequest.ReleaseLock("", "l", token, ManagementRequest.Mode.IF_SAFE));
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void aMemberThatIsNotReadyLeadsOnlyWhileNoReadyOneStands(SimulatedCluster cluster) {
        start(cluster);
        List<Integer> leaders = new ArrayList<>();
        for (int index : new int[] {0, 1, 2}) {
            group(cluster, index).setReady(false);
            lock(cluster, index).onElected(term -> leaders.add(index));
            cluster.runFor(ofSeconds(2));
        }
        assertThat(leaders).containsExactly(0);

        group(cluster, 2).setReady(true);
        cluster.runFor(ofSeconds(3));
        group(cluster, 0).setReady(true);
        cluster.runFor(ofSeconds(3));
        assertThat(leaders).containsExactly(0, 2);

        group(cluster, 2).setReady(false);
        cluster.runFor(ofSeconds(3));
        assertThat(leaders).containsExactly(0, 2, 0);
    }
}
