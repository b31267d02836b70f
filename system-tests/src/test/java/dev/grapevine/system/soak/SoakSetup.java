package dev.grapevine.system.soak;

import dev.grapevine.RingOptions;
import dev.grapevine.testkit.guarantees.Guarantees;
import dev.grapevine.testkit.history.Pod;
import dev.grapevine.testkit.history.Setup;
import dev.grapevine.testkit.history.Setup.Option;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** What the members and the test agree on. Both read it from the system properties that {@link SoakIT} lists. */
final class SoakSetup {
    /** How many messages, writes and locks of its {@link TrafficLoad} each member makes per second. */
    static final int RATE = Integer.getInteger("grapevine.rate", 10);

    static final int AGENTS = 2;

    /**
     * Each expired key of the load is remembered for this long. With the default of four days, the heap would rightly grow for the whole
     * run, and no node would ever forget anything. A long time shows instead whether remembered deletes cost CPU.
     */
    static final Duration MAX_SEPARATION = Duration.ofMinutes(Long.getLong("grapevine.separationMinutes", 10));

    /** The first must know when its clock jumps, and the second has only an invariant about a short time. */
    private static final List<String> SIMULATED_ONLY = List.of("expiry", "tombstones");

    static final Setup SETUP = new Setup(
            Long.getLong("grapevine.seed", 1),
            Integer.getInteger("grapevine.members", 5),
            Guarantees.workloads().stream()
                    .filter(name -> !SIMULATED_ONLY.contains(name))
                    .toList(),
            Set.of(Option.REAL_PROCESSES, Option.DISKS, Option.TLS, Option.ZONES),
            Map.of());

    private SoakSetup() {}

    static Pod pod(Journal.Started process) {
        RingOptions options = RingOptions.exclusive(SETUP.members());
        return new Pod(process.name(), process.host(), process.host(), process.disk(), true, 1, options, false);
    }
}
