package dev.grapevine.testkit.faults;

import dev.grapevine.core.Address;
import dev.grapevine.testkit.Fault;
import dev.grapevine.testkit.history.Disturbance.Cause;
import dev.grapevine.testkit.history.Instance;
import dev.grapevine.testkit.history.Setup.Option;
import java.time.Duration;
import java.util.BitSet;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/** Faults of what a node depends on: the arbiter, the seed provider, its disk and its certificate. */
final class ServiceFaults {
    /** Just below the timeout of ten seconds. */
    private static final double MAX_CALL_SECONDS = 9.9;

    private static final List<RemoteService.Mode> FAILURES = List.of(
            RemoteService.Mode.REFUSES,
            RemoteService.Mode.LOSES_REPLIES,
            RemoteService.Mode.HANGS,
            RemoteService.Mode.APPLIES_LATE);

    private ServiceFaults() {}

    static void slowArbiter(Injection fault) {
        double write = fault.random.nextDouble(MAX_CALL_SECONDS);
        double read = fault.random.nextBoolean() ? 0.002 : fault.random.nextDouble(write + 0.001);
        fault.cluster.platform.arbiter.add(trouble(fault, Topology.all(), RemoteService.Mode.SLOW, read, write));
        fault.cluster.begin(
                Cause.SLOW_ARBITER,
                Topology.all(),
                String.format(Locale.ROOT, "the arbiter takes %.3f s for a read and %.3f s for a write", read, write),
                fault.seconds);
    }

    static void failArbiter(Injection fault) {
        List<Instance> some = fault.someOf(fault.cluster.history.running());
        boolean isForAll = !fault.oneIn(3);
        failArbiter(fault, isForAll ? Topology.all() : Topology.hosts(some), isForAll ? "all" : some.toString());
    }

    private static void failArbiter(Injection fault, BitSet hosts, String who) {
        RemoteService.Mode mode = fault.pick(FAILURES);
        fault.cluster.platform.arbiter.add(trouble(fault, hosts, mode, 0, 0));
        fault.cluster.begin(
                Cause.ARBITER_OUTAGE, hosts, "the arbiter " + Plan.label(mode) + " for " + who, fault.seconds);
    }

    static void failSeeds(Injection fault) {
        RemoteService.Mode mode =
                fault.pick(List.of(RemoteService.Mode.SLOW, RemoteService.Mode.REFUSES, RemoteService.Mode.HANGS));
        fault.cluster.platform.seeds.add(
                trouble(fault, Topology.all(), mode, fault.random.nextDouble(MAX_CALL_SECONDS), 0));
        fault.cluster.begin(
                Cause.SEEDS_OUTAGE,
                Topology.all(),
                "the seed provider " + (mode == RemoteService.Mode.SLOW ? "is " : "") + Plan.label(mode),
                fault.seconds);
    }

    /** Lets one side of a partition lose the platform too. An operator may force-delete its pods, which run on. */
    static void cutOff(Injection fault, BitSet side, String who) {
        Cluster cluster = fault.cluster;
        if (cluster.revision.hasArbiter()) failArbiter(fault, side, who);
        if (!cluster.setup.hasSeedProvider()) return;
        cluster.platform.seeds.add(trouble(fault, side, RemoteService.Mode.REFUSES, 0, 0));
        cluster.begin(Cause.SEEDS_OUTAGE, side, "the seed provider fails for " + who, fault.seconds);
        cluster.platform.expireRows(side, fault.seconds);
        if (!cluster.setup.has(Option.KUBERNETES) || fault.random.nextBoolean()) return;
        double delay = fault.random.nextDouble() * Math.min(fault.seconds, 30);
        cluster.inBackground(() -> {
            cluster.sleep(delay);
            cluster.begin(
                    Cause.UNLISTED_PODS, side, "the pods of " + who + " are force-deleted", fault.seconds - delay);
        });
    }

    static void partitionFromArbiter(Injection fault) {
        List<Instance> members = fault.someOf(fault.cluster.history.running());
        if (members.isEmpty()) return;
        BitSet side = Topology.hosts(members);
        NetworkFaults.isolate(fault, members);
        if (fault.random.nextBoolean()) cutOff(fault, side, "that side");
        else cutOff(fault, Topology.allBut(side), "the other side");
    }

    /** Lists pods that never start, as with a wrong image name. */
    static void listStuckPods(Injection fault) {
        Cluster cluster = fault.cluster;
        List<Address> addresses = Stream.generate(
                        () -> cluster.newAddresses(cluster.topology.stack(1)).getFirst())
                .limit(fault.random.nextInt(1, 4))
                .toList();
        cluster.platform.stuck.addAll(addresses);
        fault.disturb(
                Cause.STUCK_PODS,
                new BitSet(),
                addresses.size() + " pods are listed, but never start",
                () -> cluster.platform.stuck.removeAll(addresses));
    }

    static void fillDisk(Injection fault) {
        fault.victim()
                .ifPresent(victim -> fault.disturb(
                        Cause.DISK,
                        Topology.hosts(List.of(victim)),
                        "the disk of " + victim + " is full",
                        fault.cluster.simulated.fillDisk(fault.cluster.index(victim))::heal));
    }

    static void slowDisk(Injection fault) {
        fault.victim().ifPresent(victim -> {
            double seconds = Math.min(fault.seconds, fault.between(0.01, 30));
            Fault slow =
                    fault.cluster.simulated.slowDisk(fault.cluster.index(victim), Cluster.duration(seconds + 0.001));
            fault.cluster.after(fault.seconds, slow::heal);
            fault.cluster.begin(
                    Cause.DISK,
                    victim,
                    String.format(Locale.ROOT, "takes %.3f s for an fsync", seconds),
                    fault.seconds + seconds);
        });
    }

    static void expireCertificate(Injection fault) {
        fault.victim().ifPresent(victim -> {
            int index = fault.cluster.index(victim);
            fault.cluster.simulated.issueCertificate(index, Duration.ofSeconds(1));
            fault.disturb(
                    Cause.CREDENTIALS,
                    Topology.hosts(List.of(victim)),
                    "the certificate of " + victim + " expires",
                    () -> fault.cluster.simulated.issueCertificate(index, Duration.ofDays(365)));
        });
    }

    private static RemoteService.Trouble trouble(
            Injection fault, BitSet hosts, RemoteService.Mode mode, double read, double write) {
        return new RemoteService.Trouble(hosts, fault.cluster.history.now() + fault.seconds, mode, read, write);
    }
}
