package dev.grapevine.sim.scenario;

import dev.grapevine.sim.Host;
import dev.grapevine.sim.Rng;
import dev.grapevine.sim.Simulation;
import dev.grapevine.state.LocalWrite;
import dev.grapevine.state.Namespaces;
import dev.grapevine.state.StateCommand;
import dev.grapevine.state.StateKey;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.random.RandomGenerator;

/** Makes hosts write to replicated state, as a scenario says. Each {@link Workload} has its own random numbers. */
final class WorkloadRunner {
    private static final long LEAST_PAUSE_NANOS = 1_000_000;

    private final Simulation sim;
    private final StateMetrics measures;
    private final RandomGenerator waitRandom;
    private final double awaits;

    /** @param awaits share of the writes whose author waits until all nodes have them */
    WorkloadRunner(Simulation sim, StateMetrics measures, double awaits) {
        this.awaits = awaits;
        this.sim = sim;
        this.measures = measures;
        waitRandom = Rng.generator(sim.seed() * 31 + 7);
        measures.onWritten(this::written);
    }

    void arrange(Workload writing, int number) {
        RandomGenerator random = Rng.generator(sim.seed() * 31 + number * 0x9E37_79B9L + 3);
        sim.at(writing.atNanos(), () -> begin(writing, random));
    }

    private void begin(Workload writing, RandomGenerator random) {
        List<Host> hosts = new ArrayList<>();
        for (Host host : sim.hosts()) if (host.isUp()) hosts.add(host);
        Collections.shuffle(hosts, random);
        hosts = List.copyOf(hosts.subList(0, Math.min(writing.hosts(), hosts.size())));
        if (hosts.isEmpty()) return;
        if (writing.forNanos() == 0) each(writing, hosts, 0, sim.nowNanos(), random);
        else for (Host host : hosts) again(writing, host, sim.nowNanos() + writing.forNanos(), random);
    }

    /** Writes every key once: each host writes its own facts, and the hosts take turns with shared keys. */
    private void each(Workload writing, List<Host> hosts, int next, long began, RandomGenerator random) {
        long all = writing.keys() * (writing.kind().equals("node-state") ? (long) hosts.size() : 1);
        long passed = sim.nowNanos() - began;
        long due = passed >= writing.overNanos() ? all : 1 + (long) ((double) all * passed / writing.overNanos());
        int at = next;
        for (; at < due; at++) write(writing, hosts.get(at % hosts.size()), at / (int) (all / writing.keys()), random);
        int reached = at;
        if (reached < all)
            after(
                    Math.max(LEAST_PAUSE_NANOS, writing.overNanos() / all),
                    () -> each(writing, hosts, reached, began, random));
    }

    /** Writes random keys with random pauses until the end. */
    private void again(Workload writing, Host host, long untilNanos, RandomGenerator random) {
        after((long) (writing.everyNanos() * Rng.exponential(random)), () -> {
            if (sim.nowNanos() >= untilNanos) return;
            write(writing, host, random.nextInt(writing.keys()), random);
            again(writing, host, untilNanos, random);
        });
    }

    private void write(Workload writing, Host host, int number, RandomGenerator random) {
        boolean removes = random.nextDouble() < writing.removals();
        if (!host.isUp()) return;
        String name = "k" + number;
        if (writing.kind().equals("counter")) {
            sim.command(host, new StateCommand.Increment(name, removes ? -1 : 1));
            return;
        }
        StateKey key = switch (writing.kind()) {
            case "node-state" -> StateKey.nodeState(NodeFactory.name(host.index()), name);
            case "lww" -> StateKey.shared(Namespaces.lwwMap("x"), name);
            default -> StateKey.shared(Namespaces.multiValueMap("x"), name);
        };
        byte[] value = new byte[writing.bytes()];
        random.nextBytes(value);
        boolean stamped = writing.kind().equals("lww");
        sim.command(host, new StateCommand.Write(key, removes ? null : value, null, stamped));
    }

    private void written(Host host, LocalWrite update) {
        if (awaits == 0 || waitRandom.nextDouble() >= awaits) return;
        after(0, () -> {
            if (!host.isUp()) return;
            var wait = new StateCommand.AwaitReplication(update, -1);
            measures.awaits(host, update, sim.command(host, wait));
        });
    }

    private void after(long nanos, Runnable action) {
        sim.after(Duration.ofNanos(nanos), action);
    }
}
