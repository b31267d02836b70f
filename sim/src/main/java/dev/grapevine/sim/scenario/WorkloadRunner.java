package dev.grapevine.sim.scenario;

import dev.grapevine.sim.Host;
import dev.grapevine.sim.Simulation;
import dev.grapevine.sim.internal.Rng;
import dev.grapevine.state.LocalWrite;
import dev.grapevine.state.Namespaces;
import dev.grapevine.state.StateCommand;
import dev.grapevine.state.StateKey;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.random.RandomGenerator;

/** Issues a scenario's writes to replicated state. Each {@link Workload} has its own generator. */
final class WorkloadRunner {
    private static final long MIN_INTERVAL_NANOS = 1_000_000;

    private final Simulation sim;
    private final StateMetrics metrics;
    private final RandomGenerator waitRandom;
    private final double awaitFraction;

    /** @param awaitFraction fraction of writes that wait for replication to all nodes */
    WorkloadRunner(Simulation sim, StateMetrics metrics, double awaitFraction) {
        this.awaitFraction = awaitFraction;
        this.sim = sim;
        this.metrics = metrics;
        waitRandom = Rng.generator(sim.seed() * 31 + 7);
        metrics.onWritten(this::onWritten);
    }

    void schedule(Workload workload, int index) {
        RandomGenerator random = Rng.generator(sim.seed() * 31 + index * 0x9E37_79B9L + 3);
        sim.at(workload.atNanos(), () -> begin(workload, random));
    }

    private void begin(Workload workload, RandomGenerator random) {
        List<Host> hosts = new ArrayList<>();
        for (Host host : sim.hosts()) if (host.isUp()) hosts.add(host);
        Collections.shuffle(hosts, random);
        hosts = List.copyOf(hosts.subList(0, Math.min(workload.hosts(), hosts.size())));
        if (hosts.isEmpty()) return;
        if (workload.forNanos() == 0) writeAllKeys(workload, hosts, 0, sim.nowNanos(), random);
        else for (Host host : hosts) writeRandomKeys(workload, host, sim.nowNanos() + workload.forNanos(), random);
    }

    /** Writes every key once. Each host writes all of its own node state; shared keys are assigned round-robin. */
    private void writeAllKeys(Workload workload, List<Host> hosts, int next, long startNanos, RandomGenerator random) {
        long total = workload.keys() * (workload.kind().equals("node-state") ? (long) hosts.size() : 1);
        long elapsed = sim.nowNanos() - startNanos;
        long due =
                elapsed >= workload.overNanos() ? total : 1 + (long) ((double) total * elapsed / workload.overNanos());
        int index = next;
        for (; index < due; index++)
            write(workload, hosts.get(index % hosts.size()), index / (int) (total / workload.keys()), random);
        int reached = index;
        if (reached < total)
            after(
                    Math.max(MIN_INTERVAL_NANOS, workload.overNanos() / total),
                    () -> writeAllKeys(workload, hosts, reached, startNanos, random));
    }

    /** Writes random keys as a Poisson process until {@code untilNanos}. */
    private void writeRandomKeys(Workload workload, Host host, long untilNanos, RandomGenerator random) {
        after((long) (workload.everyNanos() * Rng.exponential(random)), () -> {
            if (sim.nowNanos() >= untilNanos) return;
            write(workload, host, random.nextInt(workload.keys()), random);
            writeRandomKeys(workload, host, untilNanos, random);
        });
    }

    private void write(Workload workload, Host host, int index, RandomGenerator random) {
        boolean deletes = random.nextDouble() < workload.deleteFraction();
        if (!host.isUp()) return;
        String name = "k" + index;
        if (workload.kind().equals("counter")) {
            sim.command(host, new StateCommand.Increment(name, deletes ? -1 : 1));
            return;
        }
        StateKey key = switch (workload.kind()) {
            case "node-state" -> StateKey.nodeState(NodeFactory.name(host.index()), name);
            case "lww" -> StateKey.shared(Namespaces.lwwMap("x"), name);
            default -> StateKey.shared(Namespaces.multiValueMap("x"), name);
        };
        byte[] value = new byte[workload.bytes()];
        random.nextBytes(value);
        boolean lww = workload.kind().equals("lww");
        sim.command(host, new StateCommand.Write(key, deletes ? null : value, null, lww));
    }

    private void onWritten(Host host, LocalWrite update) {
        if (awaitFraction == 0 || waitRandom.nextDouble() >= awaitFraction) return;
        after(0, () -> {
            if (!host.isUp()) return;
            var wait = new StateCommand.AwaitReplication(update, -1);
            metrics.trackWait(host, sim.command(host, wait));
        });
    }

    private void after(long nanos, Runnable action) {
        sim.after(Duration.ofNanos(nanos), action);
    }
}
