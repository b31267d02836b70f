package dev.grapevine.examples.spring.orders;

import dev.grapevine.Grapevine;
import dev.grapevine.LwwMap;
import dev.grapevine.WriteResult;
import dev.grapevine.examples.spring.shared.Order;
import dev.grapevine.examples.spring.shared.Settings;
import java.util.List;
import java.util.TreeMap;
import java.util.UUID;
import org.springframework.http.HttpStatus;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.server.ResponseStatusException;

@RestController
class OrdersController {
    private final Grapevine node;
    private final LwwMap<Order> orders;
    private final Prices prices;
    private final Settings settings;

    OrdersController(Grapevine node, LwwMap<Order> orders, Prices prices, Settings settings) {
        this.node = node;
        this.orders = orders;
        this.prices = prices;
        this.settings = settings;
    }

    @GetMapping("/prices/{product}")
    long price(@PathVariable String product) {
        Long cents = prices.centsOf(product);
        if (cents == null) throw new ResponseStatusException(HttpStatus.NOT_FOUND, product + " has no price");
        return settings.discount().applyTo(cents);
    }

    @PutMapping("/prices/{product}/{cents}")
    void setPrice(@PathVariable String product, @PathVariable int cents) {
        if (cents < 0) throw new ResponseStatusException(HttpStatus.BAD_REQUEST, "cents must not be negative");
        prices.set(product, cents);
    }

    /** The order is confirmed only when the others have it, since this instance may crash at any time. */
    @PostMapping("/orders/{product}")
    Order order(@PathVariable String product) {
        Order order = new Order(UUID.randomUUID().toString(), product, price(product), node.name(), null);
        orders.put(order.id(), order).thenCompose(WriteResult::replicatedToAll).join();
        return order;
    }

    @GetMapping("/orders")
    List<Order> orders() {
        return List.copyOf(new TreeMap<>(orders.asMap()).values());
    }
}
