package dev.grapevine.system.soak;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.testkit.check.Checker;
import dev.grapevine.testkit.history.History;
import dev.grapevine.testkit.history.Invariant;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class FailedCallsTest {
    /** Otherwise a new workload whose calls fail on purpose would show only at the end of a soak. */
    @Test
    void whatTheWorkloadsFailOnPurposeDoesNotCount() {
        AtomicReference<History> recorded = new AtomicReference<>();
        // The checker runs the load around faults, so there is one that harms nothing: a pause of a millisecond.
        new Checker()
                .invariant(new Invariant("recorded", (history, checks) -> recorded.set(history)))
                .replay("seed=1 members=5 " + String.join(" ", SoakSetup.SETUP.workloads()) + " pause(90,0.001,1)");
        History history = recorded.get();

        assertThat(history.calls(Object.class))
                .anyMatch(call -> call.invokedAt() > call.caller().readyAt()
                        && call.failure().isPresent());
        assertThat(FailedCalls.byCause(history)).isEqualTo(Map.of(FailedCalls.ROLLOUT, 0L));
    }
}
