package dev.grapevine.testkit.guarantees;

import dev.grapevine.testkit.faults.Plan;
import dev.grapevine.testkit.history.Invariant;
import dev.grapevine.testkit.history.Setup;
import dev.grapevine.testkit.history.Workload;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** The list of all workloads, invariants and excuses of this package. */
public final class Guarantees {
    /** The invariant that an exception violates, such as a failed assertion in a machine. */
    public static final String NO_EXCEPTION = "no-exception";

    /** Among real processes, the members that run the workloads have this tag, with itself as its value. Agents lack it. */
    public static final String TAG = "workloads";

    /** All invariants but {@link #NO_EXCEPTION}. */
    public static final List<Invariant> INVARIANTS = Stream.of(
                    RingInvariants.ALL,
                    HandoffInvariants.ALL,
                    LifecycleInvariants.ALL,
                    LedgerInvariants.ALL,
                    SeparationInvariants.ALL,
                    CrdtInvariants.ALL,
                    CounterInvariants.ALL,
                    ExpiryInvariants.ALL,
                    TopicInvariants.ALL,
                    RpcInvariants.ALL,
                    LockInvariants.ALL,
                    JobInvariants.ALL,
                    RateLimitInvariants.ALL,
                    HealthInvariants.ALL)
            .flatMap(List::stream)
            .toList();

    private static final Map<String, Supplier<Workload>> WORKLOADS = new TreeMap<>(Map.ofEntries(
            Map.entry("ledger", LedgerWorkload::new),
            Map.entry("registers", RegisterWorkload::new),
            Map.entry("sessions", SessionWorkload::new),
            Map.entry("counters", CounterWorkload::new),
            Map.entry("sets", SetWorkload::new),
            Map.entry("expiry", ExpiryWorkload::new),
            Map.entry("tombstones", TombstoneWorkload::new),
            Map.entry("services", ServiceWorkload::new),
            Map.entry("topics", TopicWorkload::new),
            Map.entry("rpc", RpcWorkload::new),
            Map.entry(RingWorkload.NAME, RingWorkload::new),
            Map.entry("locks", LockWorkload::new),
            Map.entry("jobs", JobWorkload::new),
            Map.entry("rate-limits", RateLimitWorkload::new)));

    private Guarantees() {}

    /** Returns the names of the workloads, sorted. */
    public static List<String> workloads() {
        return List.copyOf(WORKLOADS.keySet());
    }

    /** Returns the names of the excuses. */
    public static List<String> excuses() {
        return Arrays.stream(Excuse.values()).map(Plan::label).toList();
    }

    /** Creates the workloads of this package that a setup names, after those that watch members and groups for them. */
    public static List<Workload> create(Setup setup) {
        List<Workload> created = new ArrayList<>(List.of(new MemberWorkload()));
        if (GroupWorkload.isNeeded(setup)) created.add(new GroupWorkload());
        WORKLOADS.forEach((name, factory) -> {
            if (setup.workloads().contains(name)) created.add(factory.get());
        });
        return created;
    }

    /** Creates the load that never stops, and that no invariant looks at. */
    public static Workload endlessLoad() {
        return new EndlessLoad();
    }
}
