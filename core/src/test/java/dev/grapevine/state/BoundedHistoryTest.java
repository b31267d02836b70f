package dev.grapevine.state;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Limits;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/** What a replica remembers of ended processes and collected deletes. */
class BoundedHistoryTest {
    private static final long SECOND = StateCluster.SECOND;
    private static final StateKey KEY = StateKey.shared("m", "k");

    private static RetiredOrigins with(RetiredOrigins history, int first, int last) {
        for (int origin = first; origin <= last; origin++) history = history.with(origin, 1, origin);
        return history;
    }

    @Test
    void historiesThatHaveForkedMergeWithoutCountingTwice() {
        RetiredOrigins common = with(RetiredOrigins.NONE, 1, 600);
        RetiredOrigins left = with(common, 601, 605).withHorizon(205, 0, Limits.DEFAULT);
        RetiredOrigins right = with(common, 605, 607);
        for (RetiredOrigins merged : List.of(
                left.merge(right, Limits.DEFAULT),
                right.merge(left, Limits.DEFAULT),
                left.merge(right, Limits.DEFAULT).merge(left, Limits.DEFAULT))) {
            assertThat(merged.position()).isEqualTo(new RetiredOrigins.Position(607, 502, 205, 205));
            assertThat(LongStream.of(105, 106, 601, 607).map(merged::lastVersion))
                    .containsExactly(0L, 1L, 1L, 1L);
        }
    }

    @Test
    void manyWritersThatEndAtOnceDoNotOutdateAMemberThatIsBrieflyAway() {
        StateCluster cluster = new StateCluster(3, StateCluster.settings(SECOND / 5), 1);
        OriginLogRegistry logs = cluster.nodes[0].store().logs;
        logs.retired = with(logs.retired, 1, 10);
        cluster.runFor(30 * SECOND);
        cluster.partition(0, 0, 1);
        cluster.put(2, KEY, new byte[1]);
        logs.retired = with(logs.retired, 11, 2000);
        cluster.runFor(700 * SECOND);
        assertThat(logs.position().horizon())
                .isLessThanOrEqualTo(cluster.nodes[2].store().logs.position().count());
        cluster.heal();
        cluster.runFor(30 * SECOND);
        assertThat(cluster.nodes[0].store().size()).isOne();
        cluster.runFor(5000 * SECOND);
        for (StateReplica node : cluster.nodes)
            assertThat(node.store().logs.position().size()).isEqualTo(500);
    }

    @Test
    void restartsInAMinorityAreNotCounted() {
        StateCluster cluster = new StateCluster(3, StateCluster.settings(SECOND / 5), 1);
        cluster.partition(0, 0, 1);
        for (int run = 0; run < 5; run++) {
            cluster.restartFromDisk(2);
            cluster.put(2, KEY, new byte[1]);
            cluster.runFor(20 * SECOND);
        }
        assertThat(cluster.nodes[2].store().logs.position().count()).isZero();
        cluster.heal();
        cluster.runFor(60 * SECOND);
        for (StateReplica node : cluster.nodes)
            assertThat(node.store().logs.position().count()).isEqualTo(4);
    }

    @Test
    void theDeletesOfABusyMapDoNotDisplaceThoseOfAnother() {
        CollectedDeletes deletes = new CollectedDeletes(Limits.DEFAULT);
        deletes.add(KEY, 1);
        for (int i = 2; i <= 2000; i++) deletes.add(StateKey.shared("busy", "k" + i), i);
        assertThat(deletes.toArray()).hasSize(2 * CollectedDeletes.CAPACITY);
        assertThat(deletes.since(KEY, 1)).isOne();
        assertThat(deletes.since(KEY, 2)).isZero();
        assertThat(deletes.since(StateKey.shared("busy", "k977"), 1)).isZero();
        assertThat(deletes.since(StateKey.shared("busy", "k978"), 1)).isEqualTo(978);
    }
}
