package dev.grapevine.testkit;

import static java.time.Duration.ofHours;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.ORSet;
import dev.grapevine.PNCounter;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A running member takes a new generation when it hears of another process of its name with a higher one. */
class NewGenerationTest {
    private final SimulatedCluster cluster = SimulatedCluster.of(4, 1);

    @AfterEach
    void close() {
        cluster.close();
    }

    private ORSet<String> admins(int node) {
        return cluster.node(node).state().set("admins", Codec.STRING);
    }

    private PNCounter visits(int node) {
        return cluster.node(node).state().counter("visits");
    }

    private long generation(int node) {
        return cluster.node(node).member("n" + node).orElseThrow().generation();
    }

    /** Returns the partition around node 3, which alone has met that process. */
    private Fault runNodeOneWithItsClockAheadForAWhile() {
        cluster.node(1).close();
        Fault both = cluster.partition(1, 3);
        cluster.simulation().setWallOffset(cluster.host(1), ofHours(2).toMillis());
        cluster.start(1);
        cluster.runFor(ofSeconds(5));
        cluster.crash(1);
        Fault witness = cluster.partition(3);
        both.heal();
        cluster.simulation().setWallOffset(cluster.host(1), 0);
        cluster.runFor(ofSeconds(1));
        cluster.start(1);
        cluster.runFor(ofSeconds(5));
        return witness;
    }

    @Test
    void itsWritesStayButDoNotUndoDeletesThatItHasYetToHearOf() {
        cluster.settings(i -> Grapevine.builder("n" + i));
        cluster.seedProvider(self ->
                cluster.up().stream().map(node -> node.address().toString()).toList());
        cluster.awaitJoined();
        Fault witness = runNodeOneWithItsClockAheadForAWhile();
        admins(1).add("alice");
        admins(1).add("mallory");
        visits(1).add(7);
        cluster.eventually("node 0 has them", ofSeconds(5), () -> visits(0).value() == 7);

        Fault deleter = cluster.partition(0);
        admins(0).remove("mallory");
        visits(0).delete();
        long before = generation(1);
        witness.heal();
        cluster.eventually("node 1 takes a new generation", ofSeconds(60), () -> generation(1) > before);
        cluster.runFor(ofSeconds(1));
        visits(1).add(100);
        deleter.heal();
        cluster.runFor(ofSeconds(60));

        for (int node = 0; node < 4; node++) {
            assertThat(admins(node).elements()).containsExactly("alice");
            assertThat(visits(node).value()).isEqualTo(100);
        }
    }
}
