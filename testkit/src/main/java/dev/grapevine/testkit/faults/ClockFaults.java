package dev.grapevine.testkit.faults;

import dev.grapevine.testkit.history.Disturbance.Cause;
import dev.grapevine.testkit.history.Instance;
import java.util.List;

/** Wall clocks that jump, and clocks that drift. */
final class ClockFaults {
    private static final long PERCENT_PPB = 10_000_000;

    /** A clock that is further off is put right in the end. */
    private static final long MAX_LASTING_MILLIS = 600_000;

    private static final long DAYS_MILLIS = 3 * 86_400_000L;

    /** So that the clocks do not part by more than a wrong one does. */
    private static final double MAX_DRIFT_SECONDS = 3_600;
    // Further machines get any rate between, so that timers which began together end up spread, as they do in real
    // uptime.
    private static final int EXTREME_CLOCKS = 3;

    /** Long enough for a job to run by the wrong clock. */
    private static final double MIN_SECONDS_PER_JUMP = 8;

    private ClockFaults() {}

    /** Lets a clock jump up to three times, as when two sources of time disagree. Some jumps come with a reboot. */
    static void jump(Injection fault) {
        Cluster cluster = fault.cluster;
        fault.victim().ifPresent(victim -> {
            long range =
                    fault.pick(List.of(2_000L, 60_000L, MAX_LASTING_MILLIS, DAYS_MILLIS, DAYS_MILLIS, DAYS_MILLIS));
            int jumps = fault.random.nextInt(1, 4);
            double seconds = Math.max(fault.seconds / jumps, Math.min(fault.seconds, MIN_SECONDS_PER_JUMP));
            int sign = fault.random.nextBoolean() ? 1 : -1;
            for (int i = 0; i < jumps; i++, sign = -sign) {
                setOffset(cluster, victim, sign * fault.random.nextLong(range));
                if (fault.oneIn(3)) cluster.inBackground(() -> reboot(fault, victim));
                // So far off, a clock is a fault for as long as it stays so: it may refuse every certificate.
                if (range > MAX_LASTING_MILLIS)
                    cluster.begin(Cause.CLOCK, cluster.topology.machineOf(victim), "that clock stays wrong", seconds);
                cluster.sleep(seconds);
            }
            if (range > MAX_LASTING_MILLIS || fault.random.nextBoolean()) setOffset(cluster, victim, 0);
        });
    }

    private static void reboot(Injection fault, Instance first) {
        for (Instance running : fault.cluster.available())
            if (running.pod().host() == first.pod().host())
                ProcessFaults.restart(fault.lasting(0.1), running, false, fault.random.nextBoolean());
    }

    private static void setOffset(Cluster cluster, Instance victim, long millis) {
        long jump = cluster.clocks.setOffset(victim.pod().machine(), millis);
        cluster.begin(
                Cause.CLOCK,
                cluster.topology.machineOf(victim),
                "the wall clock of the machine of " + victim + " jumps by " + jump + " ms",
                0);
    }

    /** Lets clock rates differ by almost 10 % for a while. */
    static void drift(Injection fault) {
        Cluster cluster = fault.cluster;
        List<Integer> machines = cluster.history.running().stream()
                .map(instance -> instance.pod().machine())
                .distinct()
                .toList();
        long maxPpb = 9 * PERCENT_PPB / 2;
        for (int i = 0; i < machines.size(); i++)
            cluster.clocks.setDrift(
                    machines.get(i),
                    (fault.random.nextBoolean() ? 1 : -1)
                            * (i < EXTREME_CLOCKS ? maxPpb : fault.random.nextLong(maxPpb)));
        fault.lasting(Math.min(fault.seconds, MAX_DRIFT_SECONDS))
                .disturb(
                        Cause.DRIFT,
                        Topology.all(),
                        "clock rates differ by up to 9 %",
                        () -> machines.forEach(machine -> cluster.clocks.setDrift(machine, 0)));
    }
}
