package dev.grapevine.examples.spring.orders;

import dev.grapevine.spring.CallRefusedException;
import dev.grapevine.spring.GrapevineRateLimit;
import java.util.UUID;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatus;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;

/** A rate limit for each customer, across all instances. {@code application.yaml} sets it. */
@RestController
class Coupons {
    @PostMapping("/coupons/{customer}")
    @GrapevineRateLimit(name = "coupons", key = "#customer")
    String issue(@PathVariable String customer) {
        return "coupon " + UUID.randomUUID() + "\n";
    }

    /** Without this method, a refusal would have no body. */
    @ExceptionHandler
    ResponseEntity<String> onRefusal(CallRefusedException refusal) {
        if (refusal.reason() == CallRefusedException.Reason.LIMIT_UNAVAILABLE)
            return ResponseEntity.status(HttpStatus.SERVICE_UNAVAILABLE).body("try again\n");
        return ResponseEntity.status(HttpStatus.TOO_MANY_REQUESTS)
                .header(
                        HttpHeaders.RETRY_AFTER,
                        String.valueOf(refusal.retryAfter().toSeconds() + 1))
                .body("no more coupons for now\n");
    }
}
