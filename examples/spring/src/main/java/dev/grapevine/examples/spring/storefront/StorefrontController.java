package dev.grapevine.examples.spring.storefront;

import dev.grapevine.examples.spring.shared.Discount;
import dev.grapevine.examples.spring.shared.Order;
import dev.grapevine.examples.spring.shared.Settings;
import org.jspecify.annotations.Nullable;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;
import org.springframework.web.client.RestClient;
import org.springframework.web.client.RestClientResponseException;

@RestController
class StorefrontController {
    private final RestClient orders;
    private final Settings settings;

    StorefrontController(RestClient.Builder loadBalanced, Settings settings) {
        this.orders = loadBalanced.baseUrl("http://orders").build();
        this.settings = settings;
    }

    @GetMapping("/prices/{product}")
    @Nullable
    Long price(@PathVariable String product) {
        return orders.get().uri("/prices/{product}", product).retrieve().body(Long.class);
    }

    @PutMapping("/prices/{product}/{cents}")
    void setPrice(@PathVariable String product, @PathVariable int cents) {
        orders.put().uri("/prices/{product}/{cents}", product, cents).retrieve().toBodilessEntity();
    }

    @PutMapping("/discount")
    void setDiscount(@RequestBody Discount discount) {
        settings.setDiscount(discount);
    }

    @PostMapping("/orders/{product}")
    @Nullable
    Order order(@PathVariable String product) {
        return orders.post().uri("/orders/{product}", product).retrieve().body(Order.class);
    }

    @GetMapping("/orders")
    Order @Nullable [] orders() {
        return orders.get().uri("/orders").retrieve().body(Order[].class);
    }

    /** Passes on the order service's errors, such as an unknown product. */
    @ExceptionHandler
    ResponseEntity<String> onError(RestClientResponseException error) {
        return ResponseEntity.status(error.getStatusCode()).body(error.getResponseBodyAsString());
    }
}
