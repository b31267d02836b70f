package dev.grapevine.spring;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.grapevine.Grapevine;
import dev.grapevine.Metric;
import dev.grapevine.RingOptions;
import dev.grapevine.coordination.Coordination;
import dev.grapevine.coordination.DistributedLock;
import dev.grapevine.coordination.Lease;
import dev.grapevine.runtime.ExtensionHost;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import org.junit.jupiter.api.Test;
import org.springframework.dao.CannotAcquireLockException;
import org.springframework.integration.leader.Context;
import org.springframework.integration.leader.DefaultCandidate;
import org.springframework.integration.support.leader.LockRegistryLeaderInitiator;

/** The initiator runs on threads of its own, so it cannot be simulated. */
class LeaderInitiatorIT {
    private static final Duration WAIT = Duration.ofMinutes(1);

    @Test
    void aLeaderThatWasOncePausedCanYieldAndWinAgain() {
        try (Grapevine node = Grapevine.start("a")) {
            Coordination group =
                    Coordination.open(node, "shop", RingOptions.exclusive(1).withLeaseTime(ofSeconds(2)));
            LockRegistryLeaderInitiator first = initiator(group);
            LockRegistryLeaderInitiator second = initiator(group);
            try {
                first.start();
                awaitLeader(first, second);
                ExtensionHost.of(node)
                        .driver()
                        .read(
                                () -> { // holds up the event loop
                                    await().atMost(WAIT)
                                            .until(() -> !first.getContext().isLeader());
                                    return true;
                                });
                awaitLeader(first, second);

                second.start();
                await().atMost(WAIT).pollInterval(ofSeconds(1)).until(() -> {
                    first.getContext().yield();
                    return second.getContext().isLeader();
                });
                first.stop();
                first.start();
                second.stop();
                awaitLeader(first, second);
            } finally {
                first.stop();
                second.stop();
            }
        }
    }

    @Test
    void aLeaderThatIsNotReadyStepsDownForOneThatIs() {
        RingOptions options = RingOptions.exclusive(2).withLeaseTime(ofSeconds(2));
        try (Grapevine a = Grapevine.start("a");
                Grapevine b =
                        Grapevine.builder("b").seeds(a.address().toString()).start()) {
            Coordination sick = Coordination.open(a, "shop", options);
            LockRegistryLeaderInitiator first = initiator(sick);
            LockRegistryLeaderInitiator second = initiator(Coordination.open(b, "shop", options));
            try {
                sick.setReady(false);
                first.start();
                awaitLeader(first, second); // nobody else stands
                second.start();
                awaitLeader(second, first);
                second.stop();
                awaitLeader(first, second);
            } finally {
                first.stop();
                second.stop();
            }
        }
    }

    @Test
    void theSuccessorWaitsUntilTheInitiatorThatStepsDownHasUnlocked() throws InterruptedException {
        RingOptions options = RingOptions.exclusive(2);
        try (Grapevine a = Grapevine.start("a");
                Grapevine b =
                        Grapevine.builder("b").seeds(a.address().toString()).start()) {
            Coordination sick = Coordination.open(a, "shop", options);
            DistributedLock successor = Coordination.open(b, "shop", options).lock("leader");
            sick.setReady(false);
            Lock leader = GrapevineLockRegistry.forLeaderElection(sick).obtain("leader");
            assertThat(leader.tryLock(1, TimeUnit.MINUTES)).isTrue();

            CompletableFuture<Lease> next = successor.acquire(WAIT);
            await().atMost(WAIT)
                    .pollInSameThread()
                    .untilAsserted(() ->
                            assertThatThrownBy(() -> heartbeat(leader)).isInstanceOf(CannotAcquireLockException.class));
            assertThat(next)
                    .as("while the initiator still counts as the leader")
                    .failsWithin(ofSeconds(1));
            leader.unlock();
            assertThat(successor.acquire(ofSeconds(5))).succeedsWithin(WAIT);
        }
    }

    private static void heartbeat(Lock leader) throws InterruptedException {
        if (leader.tryLock(0, TimeUnit.SECONDS)) leader.unlock();
    }

    @Test
    void aCandidateThatThrowsIsCounted() {
        try (Grapevine node = Grapevine.start("a")) {
            List<Metric> counted = new CopyOnWriteArrayList<>();
            node.meters().onSample(sample -> counted.add(sample.metric()));
            var initiator = new LockRegistryLeaderInitiator(
                    GrapevineLockRegistry.forLeaderElection(Coordination.open(
                            node, "shop", RingOptions.exclusive(1).withLeaseTime(ofSeconds(2)))),
                    new DefaultCandidate() {
                        @Override
                        public void onGranted(Context context) {
                            throw new IllegalStateException("this test breaks the leader on purpose");
                        }
                    });
            initiator.start();
            try {
                await().atMost(WAIT).until(() -> counted.contains(Metric.LOCK_WORK_FAILURES));
            } finally {
                initiator.stop();
            }
        }
    }

    private static LockRegistryLeaderInitiator initiator(Coordination group) {
        var initiator = new LockRegistryLeaderInitiator(GrapevineLockRegistry.forLeaderElection(group));
        initiator.setApplicationEventPublisher(event -> {});
        return initiator;
    }

    private static void awaitLeader(LockRegistryLeaderInitiator leader, LockRegistryLeaderInitiator follower) {
        await().atMost(WAIT)
                .until(() ->
                        leader.getContext().isLeader() && !follower.getContext().isLeader());
    }
}
