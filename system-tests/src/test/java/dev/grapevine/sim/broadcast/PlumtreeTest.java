package dev.grapevine.sim.broadcast;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Plumtree's cost over the links of a HyParView overlay, as in its paper. */
class PlumtreeTest {
    private static final int SIZE = 1000;

    private final PartialViews views = new PartialViews(SIZE, 23);
    private final Plumtree tree;

    PlumtreeTest() {
        for (int i = 0; i < 20; i++) views.cycle();
        tree = new Plumtree(views, 17);
    }

    @Test
    void theFirstMessageFloodsAndTheNextOnesCostOnePayloadPerDelivery() {
        BroadcastResult flood = tree.broadcast(0);
        assertThat(flood.coverage()).isEqualTo(1);
        assertThat(flood.payloadsPerDelivery()).isBetween(3.9, 4.05); // degree - 1: a flood
        for (int i = 0; i < 5; i++) tree.broadcast(0);
        for (int i = 0; i < 20; i++) {
            BroadcastResult result = tree.broadcast(0);
            assertThat(result.coverage()).isEqualTo(1);
            assertThat(result.payloads()).isEqualTo(SIZE - 1);
            assertThat(result.controlPerDelivery()).isBetween(2.8, 3.2); // the paper has 29,987 for 10,000 nodes
            assertThat(result.lastHop()).isLessThanOrEqualTo(flood.lastHop() + 1);
        }
    }

    @Test
    void manySendersDoNotDegradeIt() {
        for (int round = 0; round < 6; round++) for (int sender = 0; sender < 20; sender++) tree.broadcast(sender * 50);
        double payloads = 0;
        for (int sender = 0; sender < 20; sender++) {
            BroadcastResult result = tree.broadcast(sender * 50);
            assertThat(result.coverage()).isEqualTo(1);
            payloads += result.payloadsPerDelivery() / 20;
        }
        assertThat(payloads).isBetween(1.0, 1.01);
    }

    @Test
    void theTreeHealsAfterATenthOfTheNodesCrash() {
        for (int i = 0; i < 10; i++) tree.broadcast(0);
        views.crash(IntStream.iterate(7, i -> i < SIZE, i -> i + 10).toArray());
        views.repairLinks();
        tree.relink();
        BroadcastResult first = tree.broadcast(0);
        assertThat(first.coverage()).isEqualTo(1);
        assertThat(first.payloadsPerDelivery()).isLessThan(1.5);
        for (int i = 0; i < 10; i++) tree.broadcast(0);
        assertThat(tree.broadcast(0).payloads()).isEqualTo(899);
    }
}
