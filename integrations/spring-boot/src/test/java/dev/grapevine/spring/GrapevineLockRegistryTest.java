package dev.grapevine.spring;

import static dev.grapevine.spring.Groups.group;
import static dev.grapevine.spring.Groups.start;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.testkit.GrapevineTest;
import dev.grapevine.testkit.SimulatedCluster;
import java.time.Duration;
import java.util.ConcurrentModificationException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.springframework.dao.CannotAcquireLockException;
import org.springframework.integration.support.locks.LockRegistry;

class GrapevineLockRegistryTest {
    private static LockRegistry<Lock> registry(SimulatedCluster cluster, int index) {
        return GrapevineLockRegistry.of(group(cluster.node(index)));
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void aLockIsReentrantAndHeldUntilItsLastUnlock(SimulatedCluster cluster) throws Exception {
        start(cluster);
        LockRegistry<Lock> registry = registry(cluster, 0);
        Lock other = registry(cluster, 1).obtain("a");
        registry.obtain("a").lock();
        assertThat(registry.executeLocked("a", ofSeconds(1), () -> "inner")).isEqualTo("inner");
        assertThat(other.tryLock(1, TimeUnit.MINUTES)).isFalse();
        assertThat(group(cluster.node(2)).lock("a").tryAcquire().join()).isEmpty();
        registry.obtain("a").unlock();
        assertThat(other.tryLock()).isTrue();
        assertThatThrownBy(registry.obtain("a")::unlock).isInstanceOf(IllegalMonitorStateException.class);
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void aFreeLockIsGrantedHoweverShortTheTime(SimulatedCluster cluster) throws Exception {
        start(cluster);
        for (int node = 0; node < 3; node++)
            for (long nanos : new long[] {-1, 0, 1, Long.MAX_VALUE}) {
                Lock lock = registry(cluster, node).obtain("a");
                assertThat(lock.tryLock(nanos, TimeUnit.NANOSECONDS)).isTrue();
                lock.unlock();
            }
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void aLeaderIsReportedAsStuckOnlyOnceItsHeartbeatEnds(SimulatedCluster cluster) {
        start(cluster);
        Lock leader = registry(cluster, 0).obtain("leader");
        BooleanSupplier isStuck = () -> IntStream.range(0, 3)
                .anyMatch(index -> cluster.node(index).health().toString().contains("LOCK_STUCK"));
        leader.lock();
        group(cluster.node(1)).lock("leader").acquire(ofSeconds(999));
        for (int beat = 0; beat < 4; beat++) {
            cluster.runFor(ofSeconds(25));
            assertThat(isStuck.getAsBoolean()).isFalse();
            assertThat(leader.tryLock()).isTrue();
            leader.unlock();
        }
        cluster.eventually("a report", ofSeconds(70), isStuck);
        leader.unlock();
    }

    @GrapevineTest(nodes = 3, seeds = 1)
    void aLossIsReportedAndLeavesNoHoldBehind(SimulatedCluster cluster) {
        start(cluster);
        Lock lock = registry(cluster, 0).obtain("a");
        lock.lock();
        cluster.after(ofSeconds(60), cluster.partition(0)::heal);
        cluster.runFor(ofSeconds(10));
        assertThatThrownBy(lock::tryLock).isInstanceOf(CannotAcquireLockException.class);
        assertThatThrownBy(lock::unlock).isInstanceOf(ConcurrentModificationException.class);
        Duration before = cluster.now();
        assertThat(lock.tryLock()).isFalse();
        assertThat(cluster.now()).isLessThan(before.plusMillis(1_010));
        lock.lock();
        lock.unlock();
        assertThat(registry(cluster, 1).obtain("a").tryLock()).isTrue();
        cluster.node(0).close();
        assertThatThrownBy(lock::lock).isInstanceOf(CannotAcquireLockException.class);
    }
}
