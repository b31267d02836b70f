package dev.grapevine.testkit.guarantees;

import dev.grapevine.RingOptions;
import dev.grapevine.core.Limit;
import dev.grapevine.testkit.history.Checks;
import dev.grapevine.testkit.history.History;
import dev.grapevine.testkit.history.Invariant;
import dev.grapevine.testkit.history.Setup;
import dev.grapevine.testkit.history.Setup.Option;
import java.util.function.BiConsumer;

/** Invariants about times, which are promised only for the default settings and limits, with any number of voters. */
final class Timed {
    private Timed() {}

    static Invariant invariant(String name, BiConsumer<History, Checks> check) {
        return new Invariant(name, (history, checks) -> {
            Setup setup = history.setup();
            boolean hasDefaults = !setup.has(Option.CUSTOM_TIMES)
                    && !setup.has(Option.REAL_PROCESSES)
                    && !setup.has(Option.REORDERING)
                    && setup.limits().keySet().stream().allMatch(Limit.VOTERS::equals)
                    && history.instances().stream()
                            .allMatch(instance ->
                                    instance.pod().ringOptions().leaseTime().equals(RingOptions.DEFAULT.leaseTime()));
            if (hasDefaults) check.accept(history, checks);
        });
    }
}
