package dev.grapevine.node.health;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.NodeHealth.Kind;
import dev.grapevine.NodeHealth.Reason;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class FailingOperationsTest {
    @Test
    void theOverloadOfAStalledEventLoopIsReportedWithoutItsHelp() {
        AtomicLong nanos = new AtomicLong();
        FailingOperations operations = new FailingOperations(nanos::get, member -> {
            throw new AssertionError("only the event loop knows the members, and it has stalled");
        });
        FailingOperations.Operation request = new FailingOperations.Operation(Kind.RPC_FAILING, "price", "b");

        operations.onOverload(request, "the queue is full");
        nanos.set(SECONDS.toNanos(HealthMonitor.STALL_SECONDS));
        operations.onOverload(request, "the queue is full");

        assertThat(operations.reasons()).extracting(Reason::kind).containsExactly(Kind.RPC_FAILING);
    }
}
