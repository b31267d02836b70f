package dev.grapevine.examples.spring.storefront;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.grapevine.Grapevine;
import dev.grapevine.Topic;
import dev.grapevine.examples.spring.shared.Order;
import dev.grapevine.jackson.JacksonCodec;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.reactivestreams.Subscription;
import org.springframework.http.codec.ServerSentEvent;
import reactor.core.publisher.BaseSubscriber;

/** {@code ThreeInstancesIT} reads the feed through a web server. */
class ShipmentFeedIT {
    private static final int ORDERS = 4 * ShipmentFeed.MAX_BACKLOG;

    /** Reads nothing until it is told to. */
    private static final class Client extends BaseSubscriber<ServerSentEvent<Order>> {
        private final List<Order> received = new CopyOnWriteArrayList<>();
        private volatile boolean isDisconnected;

        @Override
        protected void hookOnSubscribe(Subscription subscription) {}

        @Override
        protected void hookOnNext(ServerSentEvent<Order> event) {
            Order order = event.data();
            if (order != null) received.add(order);
        }

        @Override
        protected void hookOnComplete() {
            isDisconnected = true;
        }
    }

    @Test
    void theClientsOfAllInstancesGetEachShipmentAndOneThatIsTooSlowIsDisconnected() {
        try (Grapevine one = Grapevine.start("one");
                Grapevine two = Grapevine.start("two", "127.0.0.1:" + one.port())) {
            ShipmentFeed feed = new ShipmentFeed(two);
            Client near = new ShipmentFeed(one).follow().subscribeWith(new Client());
            Client far = feed.follow().subscribeWith(new Client());
            Client slow = feed.follow().subscribeWith(new Client());
            near.requestUnbounded();
            far.requestUnbounded();
            one.awaitMembers(2);

            Topic<Order> topic = one.topic(Order.SHIPMENTS, JacksonCodec.of(Order.class));
            for (int i = 0; i < ORDERS; i++)
                topic.publish(new Order("order-" + i, "tea", 400, "one", "one")).join();

            await().until(() -> near.received.size() == ORDERS && far.received.size() == ORDERS);
            slow.requestUnbounded();
            await().until(() -> slow.isDisconnected);
            assertThat(slow.received).hasSizeLessThan(ORDERS);
            assertThat(far.isDisconnected).isFalse();
            feed.disconnectAll();
            await().until(() -> far.isDisconnected);
            near.dispose();
        }
    }
}
