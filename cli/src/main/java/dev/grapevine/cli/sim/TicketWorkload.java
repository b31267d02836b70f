package dev.grapevine.cli.sim;

import dev.grapevine.PNCounter;
import dev.grapevine.testkit.history.Event;
import dev.grapevine.testkit.history.Instance;
import dev.grapevine.testkit.history.Invariant;
import dev.grapevine.testkit.history.Workload;
import java.util.HashSet;
import java.util.Set;

/** An application with a bug, which shows what a failure looks like: it takes ticket numbers from a counter, which is no sequence. */
final class TicketWorkload implements Workload {
    static final String NAME = "tickets";

    static final Invariant SOLD_ONCE = new Invariant("sold-once", (history, checks) -> {
        Set<Sold> seen = new HashSet<>();
        for (Event<Sold> sale : history.events(Sold.class))
            checks.require(seen.add(sale.fact()), sale, () -> "this ticket was sold before");
    });

    record Sold(long ticket) {}

    @Override
    @SuppressWarnings("FutureReturnValueIgnored") // the counter is never full
    public void step(Instance instance) {
        PNCounter sold = instance.node().state().counter("sold");
        instance.record(new Sold(sold.value()));
        sold.add(1);
    }
}
