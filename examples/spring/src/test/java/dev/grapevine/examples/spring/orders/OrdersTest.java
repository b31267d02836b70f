package dev.grapevine.examples.spring.orders;

import static org.assertj.core.api.Assertions.assertThat;
import static org.springframework.test.web.servlet.request.MockMvcRequestBuilders.post;
import static org.springframework.test.web.servlet.request.MockMvcRequestBuilders.put;

import dev.grapevine.spring.test.SimulatedApplication;
import dev.grapevine.spring.test.SimulatedBrowser;
import dev.grapevine.spring.test.SimulatedClusterTest;
import dev.grapevine.testkit.SimulatedCluster;
import java.time.Duration;
import org.junit.jupiter.api.Tag;

/** Three order services in one JVM, on a virtual network and in virtual time. */
@Tag("nightly")
class OrdersTest {
    /** Invoices are off, since the back office sleeps in real time. */
    @SimulatedClusterTest(properties = {"spring.application.name=orders", "shop.invoice-interval=-"})
    void theInstancesShareALimitAndShipTheOrdersOfOneThatCrashes(SimulatedApplication shop, SimulatedCluster cluster) {
        SimulatedBrowser ann = shop.newBrowser();
        assertThat(ann.send(0, put("/prices/tea/400")).join().getStatus()).isEqualTo(200);
        for (int instance = 0; instance < 3; instance++)
            assertThat(ann.send(instance, post("/coupons/ann")).join().getStatus())
                    .isEqualTo(200);
        assertThat(ann.send(1, post("/coupons/ann")).join().getStatus()).isEqualTo(429);

        cluster.crash(cluster.random().nextBoolean() ? 0 : 2);
        for (int order = 0; order < 10; order++)
            assertThat(ann.send(1, post("/orders/tea")).join().getStatus()).isEqualTo(200);
        cluster.runFor(Duration.ofMinutes(1));

        assertThat(shop.bean(1, OrdersController.class).orders())
                .hasSize(10)
                .allMatch(order -> order.cents() == 400 && order.shippedBy() != null);
        // The instance that counted Ann's coupons may be the one that has crashed. Then she gets her three once more.
        for (int coupon = 0; coupon < 3; coupon++)
            ann.send(1, post("/coupons/ann")).join();
        assertThat(ann.send(1, post("/coupons/ann")).join().getStatus()).isEqualTo(429);
    }

    @SimulatedClusterTest(
            seeds = 1,
            properties = {"spring.application.name=orders", "shop.invoice-interval=-"})
    void aConfirmedOrderSurvivesTheInstanceThatTookIt(SimulatedApplication shop, SimulatedCluster cluster) {
        SimulatedBrowser ann = shop.newBrowser();
        assertThat(ann.send(0, put("/prices/tea/400")).join().getStatus()).isEqualTo(200);
        cluster.after(Duration.ofSeconds(1), cluster.partition(0)::heal);
        assertThat(ann.send(0, post("/orders/tea")).join().getStatus()).isEqualTo(200);

        cluster.crash(0);
        cluster.runFor(Duration.ofMinutes(1));

        assertThat(shop.bean(1, OrdersController.class).orders()).hasSize(1);
    }
}
