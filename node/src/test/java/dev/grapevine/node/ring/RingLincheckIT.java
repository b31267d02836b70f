package dev.grapevine.node.ring;

import static dev.grapevine.runtime.Interleavings.check;
import static dev.grapevine.runtime.Interleavings.share;

import dev.grapevine.RingOptions;
import dev.grapevine.ring.Assignment;
import dev.grapevine.ring.Assignments;
import dev.grapevine.ring.Deadline;
import dev.grapevine.ring.OwnerTable;
import dev.grapevine.ring.RingEvent.Changed;
import dev.grapevine.runtime.Driver;
import dev.grapevine.runtime.Interleavings;
import java.lang.reflect.Proxy;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Model-checks the lock-free check of ownership against a revocation on the event loop. */
@Tag("long")
class RingLincheckIT {
    @Test
    void keysAreReleasedButNeverWhileARequestForThemRuns() {
        Changed assigned = change(Assignments.ALL_SLOTS, 0);
        Changed revoked = change(Assignment.NONE, 1);
        Interleavings.explore(threads -> {
            var released = new AtomicBoolean();
            var ring = share(new LocalRing("ring", RingOptions.DEFAULT, driver(threads, released)));
            ring.onRenewed(Deadline.NEVER);
            ring.onChanged(assigned);
            threads.execute(() -> ring.onChanged(revoked));
            if (ring.beginRequest("key")) {
                check(!released.get(), "released during a request");
                ring.listeners().endRequest("key");
            }
            threads.join();
            check(released.get() && !ring.owns("key"), "not released");
        });
    }

    private static Changed change(Assignment owned, long revocation) {
        return new Changed("ring", OwnerTable.EMPTY, owned, revocation, false, "", "", false, "");
    }

    /** The only command that the ring posts here is the release. */
    private static Driver driver(Executor executor, AtomicBoolean released) {
        var closed = new CompletableFuture<Void>();
        return (Driver) Proxy.newProxyInstance(
                Driver.class.getClassLoader(),
                new Class<?>[] {Driver.class},
                (proxy, method, arguments) -> switch (method.getName()) {
                    case "executor" -> executor;
                    case "equals" -> false; // Lincheck asks
                    case "hashCode" -> 0;
                    case "toString" -> "driver";
                    case "closed" -> closed;
                    case "machineNanos", "epochMillis" -> 0L;
                    case "post" -> !released.getAndSet(true);
                    default -> throw new UnsupportedOperationException(method.getName());
                });
    }
}
