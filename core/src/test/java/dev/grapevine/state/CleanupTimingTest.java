package dev.grapevine.state;

import static dev.grapevine.state.DrivenReplica.INTERVAL;
import static dev.grapevine.state.StateCluster.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.protocol.Protocol.Input;
import dev.grapevine.swim.Members;
import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** When members that start, pause or miss a message take part in cleaning up. */
@Tag("mutation")
class CleanupTimingTest {

    private final DrivenReplica node = new DrivenReplica(StateSettings.UNLIMITED);

    @Test
    void afterALongPauseACounterAvoidsTheRunThatOthersMayHaveFolded() {
        node.command(new StateCommand.Increment("c", 1));
        node.handle(new Input.MembershipChanged<>(new MembershipEvent.Paused(10 * SECOND, 1)));
        node.command(new StateCommand.Increment("c", 1));
        assertThat(node.replica.store().size()).isEqualTo(2);
    }

    @Test
    void membersThatWereReplacedDuringAPauseDoNotRaiseTheMajority() {
        ReplicaMembers members = new ReplicaMembers();
        members.onLiveCount(3, false, 0);
        members.onResume(60 * SECOND, 60 * SECOND);
        members.onLiveCount(7, false, 61 * SECOND);
        members.onLiveCount(3, false, 65 * SECOND);
        assertThat(members.nextMinLive(7, 65 * SECOND)).isEqualTo(2);
    }

    @Test
    void membersThatMissedACollectionDoNotAllRepeatIt() {
        StateCluster cluster = new StateCluster(30, StateCluster.settings(INTERVAL), 1);
        StateKey key = StateKey.shared("m", "k");
        cluster.put(0, key, new byte[1]);
        cluster.remove(0, key);
        cluster.runFor(SECOND);
        for (int i = 0; i < 5; i++)
            cluster.nodes[i].store().collector.collect(VersionVector.of(cluster.nodes[0].sharedOrigin(), 2));
        Set<Long> watches = new HashSet<>();
        cluster.onSend = message -> {
            if (message instanceof StateMessage.Watch watch) watches.add(watch.id());
        };
        cluster.runFor(60 * SECOND);
        assertThat(watches).hasSize(1);
    }

    @Test
    void peersCannotMakeANodeScanItsCountersMoreThanOnceAnInterval() {
        var context = new ReplicaContext(
                "a", 1, StateCluster.settings(INTERVAL), Members.random(1), Stores.empty(), event -> {});
        context.begin(node);
        var counters = new CounterCompactor(context, new Watches(context, new Outbox(context, effect -> {})));
        long noSteps = 1;
        assertThat(counters.agrees(noSteps)).isTrue();
        assertThat(counters.agrees(noSteps)).isFalse();
        context.nowNanos += INTERVAL;
        assertThat(counters.agrees(noSteps)).isTrue();
    }
}
