package dev.grapevine.testkit;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Codec;
import dev.grapevine.Topic;
import dev.grapevine.TopicOptions;
import dev.grapevine.core.Guarantee;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What arrives just after a pause may have waited for all of it, so a node drops what could have expired meanwhile. */
class TopicPauseTest {
    @AutoClose
    private final SimulatedCluster cluster = SimulatedCluster.of(2, 1);

    private Topic<byte[]> topic(int node) {
        return cluster.node(node).topic("t", Codec.BYTES, new TopicOptions(Guarantee.FIFO, ofSeconds(5)));
    }

    /** The second message looks as old as the pause plus its own age, which is from before the node joined. */
    @Test
    void aNodeThatPausesJustAfterItsJoinMissesNothingSilently() {
        cluster.awaitJoined();
        List<Long> accounted = new ArrayList<>();
        topic(1).onMessage(message -> accounted.add(message.sequence()));
        topic(1).onLost(loss -> accounted.add(1L));
        cluster.runFor(ofMillis(100));

        cluster.pause(1);
        Fault partition = cluster.partition(1);
        topic(0).publish(new byte[1]);
        cluster.runFor(ofMillis(1_700));
        topic(0).publish(new byte[2]);
        cluster.runFor(ofMillis(1_500));
        partition.heal();
        cluster.resume(1);
        cluster.runFor(ofSeconds(30));

        assertThat(accounted).containsExactly(1L, 2L);
    }

    /** The paused node cannot tell how long a message has waited, and is the only one from which the newcomer hears of it. */
    @ParameterizedTest(name = "it resumes {0} ms after the second message")
    @ValueSource(ints = {100, 1_000, 2_000})
    void aNewcomerMissesNothingSilentlyBehindANodeThatHasPaused(int millis) {
        cluster.awaitJoined();
        topic(1).onMessage(message -> {});
        cluster.runFor(ofSeconds(5));
        cluster.pause(1);
        cluster.runFor(ofMillis(500));
        cluster.add();
        List<Long> accounted = new ArrayList<>();
        topic(2).onMessage(message -> accounted.add(message.sequence()));
        topic(2).onLost(loss -> accounted.add(1L));
        cluster.runFor(ofMillis(300));

        Fault partition = cluster.partition(0);
        topic(0).publish(new byte[1]);
        cluster.runFor(ofMillis(100));
        partition.heal();
        Fault cut = cluster.partition(2);
        topic(0).publish(new byte[2]);
        cluster.runFor(ofMillis(20));
        Fault away = cluster.partition(0);
        cut.heal();
        cluster.runFor(ofMillis(millis));
        cluster.resume(1);
        cluster.runFor(ofSeconds(15));
        away.heal();
        cluster.runFor(ofSeconds(40));

        assertThat(accounted).containsExactlyInAnyOrder(1L, 2L);
    }

    @ParameterizedTest(name = "it knows the publisher: {0}")
    @ValueSource(booleans = {false, true})
    void aLargeMessageThatWasDroppedIsFetchedAgainAndHoldsUpNoOther(boolean isKnown) {
        cluster.awaitJoined();
        List<Integer> sizes = new ArrayList<>();
        topic(1).onMessage(message -> sizes.add(message.value().length));
        if (isKnown) topic(0).publish(new byte[1]);
        cluster.runFor(ofSeconds(5));
        sizes.clear();

        cluster.pause(1);
        cluster.runFor(ofSeconds(6));
        topic(0).publish(new byte[700_000]);
        cluster.runFor(ofSeconds(1));
        cluster.resume(1);
        topic(0).publish(new byte[2]);

        cluster.eventually("both arrive before they expire", ofSeconds(4), () -> sizes.equals(List.of(700_000, 2)));
    }
}
