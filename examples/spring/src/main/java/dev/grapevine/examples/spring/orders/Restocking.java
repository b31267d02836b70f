package dev.grapevine.examples.spring.orders;

import dev.grapevine.spring.CurrentLock;
import dev.grapevine.spring.GrapevineLock;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RestController;

/** A lock: the back office can restock a product only once at a time, whichever instance asks. */
@RestController
class Restocking {
    private final BackOffice backOffice;

    Restocking(BackOffice backOffice) {
        this.backOffice = backOffice;
    }

    /** A request that has not got the lock within its wait time is answered with 429. */
    @PostMapping("/restock/{product}")
    @GrapevineLock(name = "restock", key = "#product", waitTime = "10s")
    void restock(@PathVariable String product) throws InterruptedException {
        backOffice.perform("restocking for " + product, CurrentLock.lease().fencingToken());
    }
}
