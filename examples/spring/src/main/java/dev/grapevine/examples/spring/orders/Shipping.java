package dev.grapevine.examples.spring.orders;

import dev.grapevine.Grapevine;
import dev.grapevine.LwwMap;
import dev.grapevine.Ring;
import dev.grapevine.Topic;
import dev.grapevine.examples.spring.shared.Order;
import dev.grapevine.jackson.JacksonCodec;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.stereotype.Component;

/**
 * A job that runs on every instance, each for its own share of the orders. When an instance stops, the others take
 * over its share. An order may then be shipped twice, so a real carrier would get its id as an idempotency key.
 */
@Component
class Shipping {
    private static final Logger LOG = LoggerFactory.getLogger(Shipping.class);

    private final Grapevine node;
    private final LwwMap<Order> orders;
    private final Ring ring;
    private final Topic<Order> shipments;

    Shipping(Grapevine node, LwwMap<Order> orders) {
        this.node = node;
        this.orders = orders;
        ring = node.ring("shipping"); // the storefront does not open it, and so gets no share
        shipments = node.topic(Order.SHIPMENTS, JacksonCodec.of(Order.class));
    }

    @Scheduled(fixedDelay = 500)
    void shipOwnOrders() {
        for (Order order : orders.asMap().values()) {
            if (order.shippedBy() != null || !ring.owns(order.id())) continue;
            Order shipped = new Order(order.id(), order.product(), order.cents(), order.takenBy(), node.name());
            LOG.info("shipping order {}", order.id()); // the storefront logs the message with the same trace id
            shipments.publish(shipped).join();
            orders.put(order.id(), shipped).join(); // last, so that the next run repeats whatever has failed
        }
    }
}
