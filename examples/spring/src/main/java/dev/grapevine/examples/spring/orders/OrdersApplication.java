package dev.grapevine.examples.spring.orders;

import dev.grapevine.Grapevine;
import dev.grapevine.LwwMap;
import dev.grapevine.examples.spring.shared.Order;
import dev.grapevine.examples.spring.shared.Settings;
import dev.grapevine.jackson.JacksonCodec;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.scheduling.annotation.EnableScheduling;

/** The order service: it knows the prices, takes orders and ships them. */
@SpringBootApplication
@EnableCaching
@EnableScheduling
@Import(Settings.class)
public class OrdersApplication {
    /** The orders by id. A replicated map stands in for the database that a real shop would keep them in. */
    @Bean
    LwwMap<Order> orders(Grapevine node) {
        return node.state().lwwMap("orders", JacksonCodec.of(Order.class));
    }
}
