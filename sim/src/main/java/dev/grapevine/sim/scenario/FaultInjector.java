package dev.grapevine.sim.scenario;

import dev.grapevine.core.Address;
import dev.grapevine.core.Guarantee;
import dev.grapevine.rumor.PublishRumor;
import dev.grapevine.sim.Disk;
import dev.grapevine.sim.Host;
import dev.grapevine.sim.IpStack;
import dev.grapevine.sim.Loss;
import dev.grapevine.sim.Partition;
import dev.grapevine.sim.Simulation;
import dev.grapevine.sim.internal.Rng;
import dev.grapevine.swim.MemberCommand;
import dev.grapevine.topic.TopicCommand;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.random.RandomGenerator;

/** Injects a scenario's faults. Each fault has its own generator, so that removing one does not change the others. */
final class FaultInjector {
    private static final long STARVED_RUN_NANOS = 50_000_000;
    private static final int RETENTION_MILLIS = 600_000;
    /** The number of the first address that a host moves to; in IPv4, 11.0.0.1. */
    private static final int MOVED_ADDRESSES = 1 << 24;

    private final ScenarioRun run;
    private final Simulation sim;
    private final RunMetrics metrics;
    private final Map<Integer, Long> clockOffsets =
            new HashMap<>(); // the intended wall-clock offset of each host, in milliseconds
    private long published;
    private int nextSpareAddress = 1 << 23; // above all host indexes

    FaultInjector(ScenarioRun run, Simulation sim, RunMetrics metrics) {
        this.run = run;
        this.sim = sim;
        this.metrics = metrics;
    }

    void schedule(Fault fault, int index) {
        RandomGenerator random = Rng.generator(sim.seed() * 31 + index * 0x9E37_79B9L + SeedSalts.of(fault.kind()));
        sim.at(fault.atNanos(), () -> begin(fault, random));
    }

    private void begin(Fault fault, RandomGenerator random) {
        if (fault.kind().equals("join")) {
            for (int i = 0; i < fault.hosts(); i++) run.addNode(i * fault.overNanos() / fault.hosts());
            return;
        }
        if (fault.kind().equals("publish")) {
            publish(fault, random, sim.nowNanos() + fault.forNanos());
            return;
        }
        if (fault.kind().equals("churn")) {
            churn(fault, random, sim.nowNanos() + fault.forNanos());
            return;
        }
        if (fault.kind().equals("starve")) {
            for (Host host : pick(fault.hosts(), random))
                starve(host, (long) (fault.amount() * random.nextDouble()), random, sim.nowNanos() + fault.forNanos());
            return;
        }
        // Whoever answers at a seed's address is joined on purpose, so seeds keep their addresses.
        List<Host> hosts = fault.kind().equals("reuse-address")
                ? pick(sim.hosts().size(), random).stream()
                        .filter(host -> !run.isSeed(host) && !run.isSeed(next(host)))
                        .limit(fault.hosts())
                        .toList()
                : pick(fault.hosts(), random);
        if (!fault.isHarmless() && !isPartition(fault.kind())) for (Host host : hosts) metrics.faulty.set(host.index());
        if (isPartition(fault.kind())) {
            partition(fault, hosts);
            return;
        }
        for (int i = 0; i < hosts.size(); i++) {
            Host host = hosts.get(i);
            long delay = i * fault.overNanos() / hosts.size();
            long endDelay = delay + fault.forNanos();
            long endNanos = fault.forNanos() == 0 ? Long.MAX_VALUE : sim.nowNanos() + endDelay;
            after(delay, () -> {
                apply(fault, host);
                if (fault.onNanos() > 0) flap(fault, host, endNanos);
            });
        }
        if (fault.forNanos() == 0) return;
        // In reverse order, so that two swaps that share a host are undone correctly.
        for (int i = hosts.size() - 1; i >= 0; i--) {
            Host host = hosts.get(i);
            after(i * fault.overNanos() / hosts.size() + fault.forNanos(), () -> revert(fault, host));
        }
    }

    /** Picks up to {@code count} running hosts at random. */
    private List<Host> pick(int count, RandomGenerator random) {
        List<Host> running = new ArrayList<>();
        for (Host host : sim.hosts()) if (host.isUp() && !run.nodes().isClone(host)) running.add(host);
        Collections.shuffle(running, random);
        return running.subList(0, Math.min(count, running.size()));
    }

    /** Publishes rumors and topic messages, most of them small, as a Poisson process with the fault's mean interval. */
    private void publish(Fault fault, RandomGenerator random, long endNanos) {
        after((long) (fault.amount() * Rng.exponential(random)), () -> {
            if (sim.nowNanos() >= endNanos) return;
            for (Host host : pick(fault.hosts(), random)) {
                int size = random.nextInt(50) == 0 ? random.nextInt(50_000) : 8 + random.nextInt(200);
                byte[] bytes =
                        ByteBuffer.allocate(8 + size).putLong(++published).array();
                if (random.nextInt(4) == 0 && size < 1_000) sim.command(host, new PublishRumor(bytes));
                else {
                    Guarantee guarantee = random.nextBoolean() ? Guarantee.RELIABLE : Guarantee.FIFO;
                    String topic = "t" + random.nextInt(3);
                    sim.command(host, new TopicCommand.Publish(topic, guarantee, RETENTION_MILLIS, bytes));
                }
            }
            publish(fault, random, endNanos);
        });
    }

    /** Starts a second process with this host's node name and a copy of its disk. */
    private void startClone(Fault fault, Host host) {
        int index = sim.hosts().size();
        run.nodes().cloned(index, host.index());
        Disk disk = sim.backup(host);
        Host clone = run.addNode(0);
        after(1, () -> {
            sim.crash(clone);
            sim.restart(clone, disk);
            run.join(clone);
        });
        after(fault.forNanos() - 1, () -> {
            if (clone.isUp()) sim.crash(clone);
        });
    }

    /**
     * Crashes random hosts as a Poisson process with the fault's mean interval, and restarts them after their downtime.
     */
    private void churn(Fault fault, RandomGenerator random, long endNanos) {
        after((long) (fault.amount() * Rng.exponential(random)), () -> {
            if (sim.nowNanos() >= endNanos) return;
            for (Host host : pick(fault.hosts(), random)) {
                metrics.faulty.set(host.index());
                stop(host, false);
                after(fault.downNanos(), () -> start(host, fault.flag()));
            }
            churn(fault, random, endNanos);
        });
    }

    /**
     * Simulates CPU starvation: the process runs for a few milliseconds, then stalls for up to {@code maxPauseNanos}.
     */
    private void starve(Host host, long maxPauseNanos, RandomGenerator random, long endNanos) {
        after(random.nextLong(STARVED_RUN_NANOS), () -> {
            if (sim.nowNanos() >= endNanos) return;
            sim.pause(host);
            after(random.nextLong(Math.max(1, maxPauseNanos)), () -> {
                sim.resume(host);
                starve(host, maxPauseNanos, random, endNanos);
            });
        });
    }

    /** Toggles an active fault off and on until it ends. */
    private void flap(Fault fault, Host host, long endNanos) {
        after(fault.onNanos(), () -> {
            if (sim.nowNanos() >= endNanos) return;
            revert(fault, host);
            after(fault.offNanos(), () -> {
                if (sim.nowNanos() >= endNanos) return;
                apply(fault, host);
                flap(fault, host, endNanos);
            });
        });
    }

    private void apply(Fault fault, Host host) {
        if (silences(fault.kind())) metrics.silenced(host);
        switch (fault.kind()) {
            case "crash" -> stop(host, false);
            case "power-off" -> stop(host, true);
            case "restart" -> {
                if (!host.isUp()) return;
                sim.crash(host);
                after(fault.downNanos(), () -> start(host, fault.flag()));
            }
            case "backup" -> {
                Disk backup = sim.backup(host);
                after(fault.forNanos(), () -> {
                    if (host.isUp()) sim.crash(host);
                    after(fault.downNanos(), () -> start(host, backup));
                });
            }
            case "pause" -> sim.pause(host);
            case "suspend" -> sim.suspend(host);
            case "clock" -> setClock(host, (long) (fault.amount() * 1_000));
            case "clone" -> startClone(fault, host);
            case "block" -> sim.block(host);
            case "slow" -> sim.slow(host, Duration.ofNanos((long) fault.amount()));
            case "drift" -> sim.drift(host, (long) (fault.amount() * 1_000));
            case "drop-inbound" -> sim.setInboundLoss(host, new Loss.Independent(1));
            case "drop-outbound" -> sim.setOutboundLoss(host, new Loss.Independent(1));
            case "lose-sent" -> sim.setOutboundLoss(host, new Loss.Independent(fault.amount()));
            case "lose-received" -> sim.setInboundLoss(host, new Loss.Independent(fault.amount()));
            case "move" -> move(host);
            case "swap" -> swap(host);
            case "reuse-address" -> reuseAddress(host);
            case "sidecar" -> sim.addSidecar(host);
            case "port-mapping" -> sim.addPortMapping(host);
            case "wrong-seed" -> run.joinWrongCluster(host);
            case "leave" -> run.leave(host);
            case "gossip" -> {
                byte[] payload = ("rumor of " + host.index()).getBytes(StandardCharsets.UTF_8);
                sim.command(host, new PublishRumor(payload));
            }
            default -> throw new IllegalStateException(fault.kind());
        }
    }

    private void revert(Fault fault, Host host) {
        if (silences(fault.kind())) metrics.unsilenced(host);
        switch (fault.kind()) {
            case "sidecar" -> sim.removeSidecar(host);
            case "port-mapping" -> sim.removePortMapping(host);
            case "crash", "power-off", "reuse-address" -> start(host, false);
            case "pause", "suspend" -> sim.resume(host);
            case "clock" -> setClock(host, 0);
            case "block" -> sim.unblock(host);
            case "slow" -> sim.slow(host, Duration.ZERO);
            case "drift" -> sim.drift(host, 0);
            case "drop-inbound", "lose-received" -> sim.setInboundLoss(host, Loss.NONE);
            case "drop-outbound", "lose-sent" -> sim.setOutboundLoss(host, Loss.NONE);
            case "swap" -> swap(host);
            default -> {} // the other faults need no undoing
        }
    }

    /**
     * Sets the wall-clock offset, deferred while the host is paused: a node can detect a suspend only if its wall clock
     * advances.
     */
    private void setClock(Host host, long offsetMillis) {
        clockOffsets.put(host.index(), offsetMillis);
        setClock(host);
    }

    private void setClock(Host host) {
        if (host.state() == Host.State.PAUSED) after(1_000_000_000L, () -> setClock(host));
        else sim.setWallOffset(host, clockOffsets.getOrDefault(host.index(), 0L));
    }

    private void stop(Host host, boolean powerOff) {
        if (!host.isUp()) return;
        if (powerOff) sim.powerOff(host);
        else sim.crash(host);
        metrics.crashed(host);
    }

    private void start(Host host, boolean wipe) {
        if (host.isUp()) return;
        metrics.restarted(host);
        if (wipe) sim.restartWithoutDisk(host);
        else sim.restart(host);
        run.join(host);
    }

    private void start(Host host, Disk backup) {
        if (host.isUp()) return;
        metrics.restarted(host);
        sim.restart(host, backup);
        run.join(host);
    }

    private void move(Host host) {
        sim.move(host, IpStack.of(host).addresses(MOVED_ADDRESSES + host.index()));
        sim.command(host, new MemberCommand.SetAddress(host.address()));
        run.announceBothFamilies(host);
    }

    /** Kills a host's process, and restarts the next host at its address. */
    private void reuseAddress(Host host) {
        Host successor = next(host);
        metrics.faulty.set(successor.index());
        stop(host, false);
        stop(successor, false);
        List<Address> addresses = host.addresses();
        sim.move(host, IpStack.of(host).addresses(nextSpareAddress++));
        sim.move(successor, addresses);
        start(successor, false);
    }

    /** Returns the host with the next index, which is in another cluster if there are several. */
    private Host next(Host host) {
        return sim.hosts().get((host.index() + 1) % sim.hosts().size());
    }

    private void swap(Host host) {
        Host other = next(host);
        if (other == host) return;
        metrics.faulty.set(other.index());
        sim.swapAddresses(host, other);
    }

    /** Returns whether the fault makes a host appear dead to the others. */
    private static boolean silences(String kind) {
        return kind.equals("pause")
                || kind.equals("suspend")
                || kind.equals("block")
                || kind.equals("drop-outbound")
                || kind.equals("drop-inbound");
    }

    static boolean isPartition(String kind) {
        return switch (kind) {
            case "partition", "ring", "pair", "block-udp", "block-tcp", "reject-tcp", "mtu" -> true;
            default -> false;
        };
    }

    private void partition(Fault fault, List<Host> hosts) {
        int hostCount = sim.hosts().size();
        BitSet chosen = new BitSet();
        for (Host host : hosts) chosen.set(host.index());
        Partition partition = switch (fault.kind()) {
            case "ring" -> new Partition.Ring(hostCount, (int) fault.amount());
            case "pair" -> new Partition.Pair(chosen.nextSetBit(0), chosen.length() - 1);
            case "block-udp", "block-tcp", "reject-tcp", "mtu" -> new Partition.Around(chosen);
            default ->
                fault.flag()
                        ? oneWay(chosen, hostCount)
                        : chosen.cardinality() == hostCount
                                ? Partition.split(hostCount, (int) fault.amount())
                                : Partition.isolate(chosen);
        };
        Partition effective = fault.onNanos() > 0
                ? new Partition.FlipFlop(partition, sim.nowNanos(), fault.onNanos(), fault.offNanos())
                : partition;
        switch (fault.kind()) {
            case "block-udp" -> sim.network().partition(effective, Partition.Scope.UDP);
            case "block-tcp" -> sim.network().partition(effective, Partition.Scope.TCP);
            case "reject-tcp" -> sim.network().partition(effective, Partition.Scope.TCP_REJECTED);
            case "mtu" -> sim.network().limitMtu(effective, (int) fault.amount());
            default -> sim.network().partition(effective);
        }
        if (fault.forNanos() > 0) after(fault.forNanos(), () -> sim.network().heal(effective));
    }

    /** Blocks packets from the chosen hosts to the others. If all hosts are chosen, the first half are the senders. */
    private static Partition oneWay(BitSet chosen, int hostCount) {
        BitSet senders = (BitSet) chosen.clone();
        if (senders.cardinality() == hostCount) senders.clear(hostCount / 2, hostCount);
        BitSet receivers = new BitSet();
        receivers.set(0, hostCount);
        receivers.andNot(senders);
        return new Partition.OneWay(senders, receivers);
    }

    private void after(long nanos, Runnable action) {
        sim.after(Duration.ofNanos(nanos), action);
    }
}
