package dev.grapevine.swim;

import static dev.grapevine.swim.Members.member;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.membership.Status;
import dev.grapevine.swim.Message.Update;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class UpdateQueueTest {
    private final UpdateQueue queue = new UpdateQueue();

    private static Update alive(int id, long incarnation) {
        return new Update.Alive(member(id, 1000, incarnation, Status.ALIVE), 0);
    }

    private List<String> drain(int maxUpdates, int retransmitLimit) {
        List<String> drained = new ArrayList<>();
        int count = queue.drain(
                update -> {
                    if (drained.size() == maxUpdates) return false;
                    drained.add(update.name());
                    return true;
                },
                retransmitLimit);
        assertThat(count).isEqualTo(drained.size());
        return drained;
    }

    @Test
    void theLeastSentUpdatesGoFirstAndThenTheOldest() {
        for (int i = 1; i <= 3; i++) queue.add(alive(i, 0));
        assertThat(drain(2, 9)).containsExactly("n1", "n2");
        assertThat(drain(2, 9)).containsExactly("n3", "n1");
        queue.add(alive(4, 0));
        assertThat(drain(9, 9)).containsExactly("n4", "n2", "n3", "n1");
    }

    @Test
    void anUpdateIsSentOncePerPacketAndDroppedAtTheRetransmitLimit() {
        queue.add(alive(1, 0));
        assertThat(drain(9, 3)).containsExactly("n1");
        assertThat(drain(9, 3)).containsExactly("n1");
        assertThat(queue.size()).isOne();
        assertThat(drain(9, 3)).containsExactly("n1");
        assertThat(queue.size()).isZero();
        assertThat(drain(9, 3)).isEmpty();
    }

    @Test
    void aNewerUpdateAboutAMemberReplacesTheOlderAndCountsAsUnsent() {
        queue.add(alive(1, 0));
        queue.add(alive(2, 0));
        drain(2, 9);
        queue.add(alive(1, 7));
        assertThat(queue.size()).isEqualTo(2);
        List<Update> drained = new ArrayList<>();
        queue.drain(drained::add, 9);
        assertThat(drained).containsExactly(alive(1, 7), alive(2, 0));
    }

    @Test
    void aRemovedUpdateIsNotSent() {
        queue.add(alive(1, 0));
        queue.remove("n1");
        queue.remove("n2");
        assertThat(drain(9, 9)).isEmpty();
        assertThat(queue.isEmpty()).isTrue();
    }

    @Test
    void aSmallerUpdateFitsBehindOneThatDoesNot() {
        for (int i = 1; i <= 3; i++) queue.add(alive(i, 0));
        List<String> drained = new ArrayList<>();
        queue.drain(update -> !update.name().equals("n2") && drained.add(update.name()), 9);
        assertThat(drained).containsExactly("n1", "n3");
    }

    @Test
    void packingEndsAfterAFewUpdatesThatDoNotFit() {
        for (int i = 0; i < 1_000; i++) queue.add(alive(i, 0));
        int[] tries = {0};
        queue.drain(update -> tries[0]++ < 0, 9);
        assertThat(tries[0]).isEqualTo(8);
        assertThat(queue.size()).isEqualTo(1_000);
    }
}
