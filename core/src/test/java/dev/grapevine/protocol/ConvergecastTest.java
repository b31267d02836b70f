package dev.grapevine.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.BitSet;
import org.junit.jupiter.api.Test;

class ConvergecastTest {
    private static final long LINGER = 100;

    private final Convergecast subtree = new Convergecast(members(1, 2, 3), LINGER);

    private static BitSet members(int... positions) {
        BitSet members = new BitSet();
        for (int position : positions) members.set(position);
        return members;
    }

    @Test
    void theLastMemberMakesTheReportDueAtOnceAndOnlyOnce() {
        subtree.add(members(1, 2), 10);
        assertThat(subtree.isComplete()).isFalse();

        subtree.add(members(3), 20);

        assertThat(subtree.isComplete()).isTrue();
        assertThat(subtree.pollDue(20)).isTrue();
        assertThat(subtree.pollDue(20)).isFalse();
    }

    @Test
    void aSilentMemberDelaysTheOthersByOneLingerFromTheFirstNews() {
        assertThat(subtree.nextDeadlineNanos()).isEqualTo(Long.MAX_VALUE);
        subtree.add(members(1), 10);
        subtree.add(members(3), 50);

        assertThat(subtree.pollDue(10 + LINGER - 1)).isFalse();
        assertThat(subtree.pollDue(10 + LINGER)).isTrue();
        assertThat(subtree.reported()).isEqualTo(members(1, 3));
        assertThat(subtree.awaited()).isEqualTo(members(2));
    }

    /** Otherwise two members that report to each other would never stop. */
    @Test
    void aReportWithoutNewsCausesNoOther() {
        subtree.add(members(1), 10);
        subtree.pollDue(10 + LINGER);

        assertThat(subtree.add(members(1, 7), 500)).isFalse();
        assertThat(subtree.nextDeadlineNanos()).isEqualTo(Long.MAX_VALUE);
    }
}
