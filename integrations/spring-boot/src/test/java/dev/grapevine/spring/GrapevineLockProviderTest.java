package dev.grapevine.spring;

import static dev.grapevine.spring.Groups.group;
import static dev.grapevine.spring.Groups.start;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.testkit.Fault;
import dev.grapevine.testkit.GrapevineTest;
import dev.grapevine.testkit.SimulatedCluster;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import net.javacrumbs.shedlock.core.DefaultLockingTaskExecutor;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockExtender;
import net.javacrumbs.shedlock.core.SimpleLock;
import net.javacrumbs.shedlock.support.KeepAliveLockProvider;
import net.javacrumbs.shedlock.support.LockException;

class GrapevineLockProviderTest {
    private static GrapevineLockProvider provider(SimulatedCluster cluster, int index) {
        return new GrapevineLockProvider(group(cluster.node(index)));
    }

    private static LockConfiguration seconds(int atMost, int atLeast) {
        return new LockConfiguration(Instant.now(), "task", ofSeconds(atMost), ofSeconds(atLeast));
    }

    private static void assertFreeAt(SimulatedCluster cluster, Duration time) {
        group(cluster.node(1)).lock("task").acquire(ofSeconds(999)).join().close();
        assertThat(cluster.now()).isBetween(time, time.plusSeconds(1));
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void aHeldLockIsNotGrantedAgainEvenToItsThread(SimulatedCluster cluster) {
        start(cluster);
        GrapevineLockProvider provider = provider(cluster, 0);
        SimpleLock lock = provider.lock(seconds(60, 0)).orElseThrow();
        assertThat(provider.lock(seconds(1, 0))).isEmpty();
        cluster.runFor(ofSeconds(5));
        assertThat(provider(cluster, 1).lock(seconds(60, 0)))
                .as("the inner time does not end the outer hold")
                .isEmpty();
        lock.unlock();
        assertFreeAt(cluster, cluster.now());
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void aTaskThatHangsLosesItsLockAndCannotTouchTheNextHold(SimulatedCluster cluster) {
        start(cluster);
        Duration until = cluster.now().plusSeconds(10);
        SimpleLock hanging = provider(cluster, 0).lock(seconds(10, 0)).orElseThrow();
        assertFreeAt(cluster, until);
        assertThat(provider(cluster, 0).lock(seconds(60, 0))).isPresent();
        assertThat(hanging.extend(ofSeconds(60), ofSeconds(0))).isEmpty();
        hanging.unlock();
        assertThat(provider(cluster, 2).lock(seconds(60, 0))).isEmpty();
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void afterACrashOnlyTheMinimumHoldRemains(SimulatedCluster cluster) {
        start(cluster);
        Duration until = cluster.now().plusSeconds(20);
        assertThat(provider(cluster, 0).lock(seconds(600, 20))).isPresent();
        cluster.powerOff(0);
        assertFreeAt(cluster, until);
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void aTaskCanExtendBothTimes(SimulatedCluster cluster) {
        start(cluster);
        Duration until = cluster.now().plusSeconds(20);
        Runnable task = () -> {
            LockExtender.extendActiveLock(ofSeconds(30), ofSeconds(20));
            cluster.runFor(ofSeconds(10));
            LockExtender.extendActiveLock(ofSeconds(30), ofSeconds(1));
        };
        new DefaultLockingTaskExecutor(provider(cluster, 0)).executeWithLock(task, seconds(5, 1));
        assertFreeAt(cluster, until);
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void keepAliveDoesNotShortenTheMinimumHold(SimulatedCluster cluster) {
        start(cluster);
        Duration until = cluster.now().plusSeconds(30);
        SimpleLock lock = keepAlive(cluster);
        cluster.runFor(ofSeconds(18));
        lock.unlock();
        assertFreeAt(cluster, until);
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void keepAliveGoesOnAfterAnOutageDuringARenewal(SimulatedCluster cluster) {
        start(cluster);
        SimpleLock lock = keepAlive(cluster);
        cluster.runFor(ofSeconds(14));
        Fault outage = cluster.partition(0);
        cluster.runFor(ofSeconds(2));
        outage.heal();
        cluster.after(ofSeconds(90), lock::unlock);
        assertFreeAt(cluster, cluster.now().plusSeconds(90));
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void anInstanceThatWasCutOffDoesNotRepeatTheTaskAfterTheMinimumHold(SimulatedCluster cluster) {
        start(cluster);
        cluster.after(ofSeconds(20), cluster.partition(0)::heal);
        cluster.runFor(ofSeconds(10));
        provider(cluster, 1).lock(seconds(60, 5)).orElseThrow().unlock();
        assertThatThrownBy(() -> provider(cluster, 0).lock(seconds(60, 5)))
                .isInstanceOf(LockException.class)
                .hasMessageContaining("quorum");
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void aTaskThatLosesItsLockIsInterruptedAndTheNextTaskOfItsThreadIsNot(SimulatedCluster cluster) {
        start(cluster);
        DefaultLockingTaskExecutor executor = new DefaultLockingTaskExecutor(provider(cluster, 0));
        for (boolean isCutOff : new boolean[] {false, true}) {
            Duration begin = cluster.now();
            Runnable task = () -> {
                if (isCutOff) cluster.partition(0);
                assertThatThrownBy(() -> cluster.node(0).newFuture().get(1, TimeUnit.MINUTES))
                        .isInstanceOf(InterruptedException.class);
                assertThat(cluster.now().minus(begin)).isLessThan(ofSeconds(6));
                Thread.currentThread().interrupt(); // as well-behaved code does
            };
            executor.executeWithLock(task, seconds(isCutOff ? 600 : 5, 0));
            assertThat(Thread.interrupted()).isFalse();
        }
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void aTaskThatIgnoresItsInterruptDelaysTheNextHolderByTenSeconds(SimulatedCluster cluster) {
        start(cluster);
        Duration until = cluster.now().plusSeconds(5 + 10);
        Runnable task = () -> {
            assertThatThrownBy(cluster.node(0).newFuture()::get).isInstanceOf(InterruptedException.class);
            assertFreeAt(cluster, until);
        };
        new DefaultLockingTaskExecutor(provider(cluster, 0)).executeWithLock(task, seconds(5, 0));
    }

    /** Returns a lock that ShedLock renews every 15 s of virtual time. */
    private static SimpleLock keepAlive(SimulatedCluster cluster) {
        try (var virtualTime = new ScheduledThreadPoolExecutor(0) {
            @Override
            public ScheduledFuture<?> scheduleAtFixedRate(Runnable task, long delay, long period, TimeUnit unit) {
                for (int i = 0; i < 10; i++) cluster.after(Duration.ofNanos(unit.toNanos(delay + i * period)), task);
                return schedule(() -> {}, 0, unit);
            }
        }) {
            return new KeepAliveLockProvider(provider(cluster, 0), virtualTime)
                    .lock(seconds(30, 30))
                    .orElseThrow();
        }
    }
}
