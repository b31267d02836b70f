package dev.grapevine.examples.spring.orders;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.LwwMap;
import dev.grapevine.RejectedException;
import dev.grapevine.examples.spring.shared.Order;
import dev.grapevine.testkit.GrapevineTest;
import dev.grapevine.testkit.SimulatedCluster;
import java.time.Duration;

class ShippingTest {
    @GrapevineTest(nodes = 1, seeds = 1)
    void anOrderWhoseAnnouncementFailsStaysOpen(SimulatedCluster cluster) {
        Grapevine node = cluster.node(0);
        // The map keeps only whether the order was shipped, so only the topic finds it too large.
        String product = "x".repeat(1 << 20);
        Codec<Order> statusOnly = Codec.of(
                order -> new byte[order.shippedBy() == null ? 0 : 1],
                bytes -> new Order("1", product, 400, "ann", bytes.length == 0 ? null : node.name()));
        LwwMap<Order> orders = node.state().lwwMap("orders", statusOnly);
        orders.put("1", new Order("1", product, 400, "ann", null)).join();
        Shipping shipping = new Shipping(node, orders);
        cluster.eventually(
                "it owns the order",
                Duration.ofMinutes(1),
                () -> node.ring("shipping").owns("1"));

        assertThatThrownBy(shipping::shipOwnOrders).hasCauseInstanceOf(RejectedException.class);

        assertThat(orders.get("1").orElseThrow().shippedBy()).isNull();
    }
}
