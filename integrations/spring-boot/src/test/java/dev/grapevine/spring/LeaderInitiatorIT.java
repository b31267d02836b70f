package dev.grapevine.spring;

import static java.time.Duration.ofSeconds;
import static org.awaitility.Awaitility.await;

import dev.grapevine.Grapevine;
import dev.grapevine.Metric;
import dev.grapevine.RingOptions;
import dev.grapevine.coordination.Coordination;
import dev.grapevine.runtime.ExtensionHost;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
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
