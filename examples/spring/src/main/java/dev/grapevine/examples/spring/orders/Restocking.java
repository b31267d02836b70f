package dev.grapevine.examples.spring.orders;

import dev.grapevine.ClusterTimeoutException;
import dev.grapevine.coordination.Coordination;
import java.time.Duration;
import org.springframework.http.HttpStatus;
import org.springframework.http.MediaType;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;

/** A lock: the back office can restock a product only once at a time, whichever instance asks. */
@RestController
class Restocking {
    private final Coordination group;
    private final BackOffice backOffice;

    Restocking(Coordination group, BackOffice backOffice) {
        this.group = group;
        this.backOffice = backOffice;
    }

    @PostMapping("/restock/{product}")
    void restock(@PathVariable String product) {
        group.lock("restock/" + product)
                .withLock(
                        Duration.ofSeconds(10),
                        lease -> backOffice.perform("restocking for " + product, lease.fencingToken()))
                .join();
    }

    /** The message names the holder, or what the group is missing. */
    @ExceptionHandler
    ResponseEntity<String> onTimeout(ClusterTimeoutException timeout) {
        return ResponseEntity.status(HttpStatus.SERVICE_UNAVAILABLE)
                .contentType(MediaType.TEXT_PLAIN)
                .body(timeout.getMessage() + "\n");
    }
}
