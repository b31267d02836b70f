package dev.grapevine.sim.scenario;

import dev.grapevine.core.Address;
import dev.grapevine.core.Guarantee;
import dev.grapevine.rumor.PublishRumor;
import dev.grapevine.sim.Disk;
import dev.grapevine.sim.Host;
import dev.grapevine.sim.Loss;
import dev.grapevine.sim.PacketCapture;
import dev.grapevine.sim.Partition;
import dev.grapevine.sim.Rng;
import dev.grapevine.sim.Simulation;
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

/** Causes a scenario's faults. Each has its own random numbers, so that leaving one out changes no other. */
final class FaultInjector {
    private static final long STARVED_RUN_NANOS = 50_000_000;

    private final ScenarioRun run;
    private final Simulation sim;
    private final RunMetrics measures;
    private final Map<Integer, Long> clocks = new HashMap<>(); // how far each host's clock shall be off, milliseconds
    private long published;

    FaultInjector(ScenarioRun run, Simulation sim, RunMetrics measures) {
        this.run = run;
        this.sim = sim;
        this.measures = measures;
    }

    void arrange(Fault fault, int number) {
        RandomGenerator random = Rng.generator(sim.seed() * 31 + number * 0x9E37_79B9L + SeedSalts.of(fault.kind()));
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
        PacketCapture tap = run.tap();
        if (tap != null && fault.kind().equals("replay")) {
            // Sent to their receivers, and to another host. Without encryption nodes cannot tell a replayed packet from
            // a new one.
            if (!run.isSealed()) return;
            tap.replayAll(null, null);
            for (Host other : pick(1, random)) tap.replayAll(null, other.address());
            return;
        }
        if (tap != null && fault.kind().equals("extreme-values")) {
            // Only members of an encrypted cluster could send such packets.
            if (run.isSealed()) return;
            measures.forged(sim.nowNanos());
            tap.replayMutated((int) fault.amount(), random, new ExtremeValueMutator("sim0", random));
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
        List<Host> hosts = pick(fault.hosts(), random);
        if (!fault.isHarmless() && !network(fault.kind())) for (Host host : hosts) measures.afflicted.set(host.index());
        if (network(fault.kind())) {
            cut(fault, hosts);
            return;
        }
        for (int i = 0; i < hosts.size(); i++) {
            Host host = hosts.get(i);
            long delay = i * fault.overNanos() / hosts.size();
            long ends = delay + fault.forNanos();
            long last = fault.forNanos() == 0 ? Long.MAX_VALUE : sim.nowNanos() + ends;
            after(delay, () -> {
                on(fault, host);
                if (fault.onNanos() > 0) blink(fault, host, last);
            });
        }
        if (fault.forNanos() == 0) return;
        // In reverse order, so that two swaps that share a host are undone correctly.
        for (int i = hosts.size() - 1; i >= 0; i--) {
            Host host = hosts.get(i);
            after(i * fault.overNanos() / hosts.size() + fault.forNanos(), () -> off(fault, host));
        }
    }

    /** Running hosts, in random order. */
    private List<Host> pick(int count, RandomGenerator random) {
        List<Host> running = new ArrayList<>();
        for (Host host : sim.hosts()) if (host.isUp() && !run.nodes().isClone(host)) running.add(host);
        Collections.shuffle(running, random);
        return running.subList(0, Math.min(count, running.size()));
    }

    /** Hosts publish at random, at the fault's mean interval: rumors and messages on topics, most of them small. */
    private void publish(Fault fault, RandomGenerator random, long lastNanos) {
        after((long) (fault.amount() * Rng.exponential(random)), () -> {
            if (sim.nowNanos() >= lastNanos) return;
            for (Host host : pick(fault.hosts(), random)) {
                int size = random.nextInt(50) == 0 ? random.nextInt(50_000) : 8 + random.nextInt(200);
                byte[] bytes =
                        ByteBuffer.allocate(8 + size).putLong(++published).array();
                if (random.nextInt(4) == 0 && size < 1_000) sim.command(host, new PublishRumor(bytes));
                else {
                    Guarantee guarantee = random.nextBoolean() ? Guarantee.RELIABLE : Guarantee.FIFO;
                    sim.command(
                            host,
                            new TopicCommand.Publish(
                                    "t" + random.nextInt(3), guarantee, run.scenario().retentionMillis, bytes));
                }
            }
            publish(fault, random, lastNanos);
        });
    }

    /** Starts another machine with the name and the disk of this one. */
    private void copy(Fault fault, Host host) {
        int index = sim.hosts().size();
        run.nodes().cloned(index, host.index());
        Disk disk = sim.backup(host);
        Host copy = run.addNode(0);
        after(1, () -> {
            sim.crash(copy);
            sim.restart(copy, disk);
            run.join(copy);
        });
        after(fault.forNanos() - 1, () -> {
            if (copy.isUp()) sim.crash(copy);
        });
    }

    /** Hosts crash at random, at the fault's mean interval, and come back after a while. */
    private void churn(Fault fault, RandomGenerator random, long lastNanos) {
        after((long) (fault.amount() * Rng.exponential(random)), () -> {
            if (sim.nowNanos() >= lastNanos) return;
            for (Host host : pick(fault.hosts(), random)) {
                measures.afflicted.set(host.index());
                stop(host, false);
                after(fault.downNanos(), () -> start(host, fault.flag()));
            }
            churn(fault, random, lastNanos);
        });
    }

    /** An overloaded machine lets the process run for some milliseconds, and then wait for up to {@code longest}. */
    private void starve(Host host, long longest, RandomGenerator random, long lastNanos) {
        after(random.nextLong(STARVED_RUN_NANOS), () -> {
            if (sim.nowNanos() >= lastNanos) return;
            sim.pause(host);
            after(random.nextLong(Math.max(1, longest)), () -> {
                sim.resume(host);
                starve(host, longest, random, lastNanos);
            });
        });
    }

    /** Turns the fault off and on again until the end. It starts turned on. */
    private void blink(Fault fault, Host host, long lastNanos) {
        after(fault.onNanos(), () -> {
            if (sim.nowNanos() >= lastNanos) return;
            off(fault, host);
            after(fault.offNanos(), () -> {
                if (sim.nowNanos() >= lastNanos) return;
                on(fault, host);
                blink(fault, host, lastNanos);
            });
        });
    }

    private void on(Fault fault, Host host) {
        if (silences(fault.kind())) measures.silenced(host);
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
            case "clone" -> copy(fault, host);
            case "block" -> sim.block(host);
            case "slow" -> sim.slow(host, Duration.ofNanos((long) fault.amount()));
            case "drift" -> sim.drift(host, (long) (fault.amount() * 1_000));
            case "drop-inbound" -> sim.setInboundLoss(host, new Loss.Independent(1));
            case "drop-outbound" -> sim.setOutboundLoss(host, new Loss.Independent(1));
            case "lose-sent" -> sim.setOutboundLoss(host, new Loss.Independent(fault.amount()));
            case "lose-received" -> sim.setInboundLoss(host, new Loss.Independent(fault.amount()));
            case "move" -> move(host);
            case "swap" -> swap(host);
            case "wrong-seed" -> run.joinStrangers(host);
            case "leave" -> sim.command(host, new MemberCommand.Leave());
            case "gossip" -> {
                byte[] payload = ("rumor of " + host.index()).getBytes(StandardCharsets.UTF_8);
                sim.command(host, new PublishRumor(payload));
            }
            default -> throw new IllegalStateException(fault.kind());
        }
    }

    private void off(Fault fault, Host host) {
        if (silences(fault.kind())) measures.unsilenced(host);
        switch (fault.kind()) {
            case "crash", "power-off" -> start(host, false);
            case "pause", "suspend" -> sim.resume(host);
            case "clock" -> setClock(host, 0);
            case "block" -> sim.unblock(host);
            case "slow" -> sim.slow(host, Duration.ZERO);
            case "drift" -> sim.drift(host, 0);
            case "drop-inbound", "lose-received" -> sim.setInboundLoss(host, Loss.NONE);
            case "drop-outbound", "lose-sent" -> sim.setOutboundLoss(host, Loss.NONE);
            case "swap" -> swap(host);
            default -> {} // the others have no end
        }
    }

    /** Nobody sets the clock of a sleeping machine. A node could not know that it slept if no clock of its own went on. */
    private void setClock(Host host, long offsetMillis) {
        clocks.put(host.index(), offsetMillis);
        setClock(host);
    }

    private void setClock(Host host) {
        if (host.state() == Host.State.PAUSED) after(1_000_000_000L, () -> setClock(host));
        else sim.setWallOffset(host, clocks.getOrDefault(host.index(), 0L));
    }

    private void stop(Host host, boolean silently) {
        if (!host.isUp()) return;
        if (silently) sim.powerOff(host);
        else sim.crash(host);
        measures.crashed(host);
    }

    private void start(Host host, boolean wipe) {
        if (host.isUp()) return;
        measures.returned(host);
        if (wipe) sim.restartWithoutDisk(host);
        else sim.restart(host);
        run.join(host);
    }

    private void start(Host host, Disk backup) {
        if (host.isUp()) return;
        measures.returned(host);
        sim.restart(host, backup);
        run.join(host);
    }

    private void move(Host host) {
        Address address =
                Address.ipv4(0x0B00_0001 + host.index(), host.address().port());
        sim.move(host, address);
        sim.command(host, new MemberCommand.SetAddress(address));
    }

    private void swap(Host host) {
        Host other = sim.hosts().get((host.index() + 1) % sim.hosts().size());
        if (other == host) return;
        measures.afflicted.set(other.index());
        sim.swapAddresses(host, other);
    }

    /** Whether such a host seems dead to the others. */
    private static boolean silences(String kind) {
        return kind.equals("pause")
                || kind.equals("suspend")
                || kind.equals("block")
                || kind.equals("drop-outbound")
                || kind.equals("drop-inbound");
    }

    private static boolean network(String kind) {
        return kind.equals("partition") || kind.equals("ring") || kind.equals("block-udp");
    }

    private void cut(Fault fault, List<Host> hosts) {
        int all = sim.hosts().size();
        BitSet chosen = new BitSet();
        for (Host host : hosts) chosen.set(host.index());
        Partition cut = switch (fault.kind()) {
            case "ring" -> new Partition.Ring(all, (int) fault.amount());
            case "block-udp" -> new Partition.OneWay(chosen, chosen);
            default ->
                fault.flag()
                        ? oneWay(chosen, all)
                        : chosen.cardinality() == all
                                ? Partition.split(all, (int) fault.amount())
                                : Partition.isolate(chosen);
        };
        Partition inForce = fault.onNanos() > 0
                ? new Partition.FlipFlop(cut, sim.nowNanos(), fault.onNanos(), fault.offNanos())
                : cut;
        sim.network().partition(inForce, fault.kind().equals("block-udp") ? Partition.Scope.UDP : Partition.Scope.ALL);
        if (fault.forNanos() > 0) after(fault.forNanos(), () -> sim.network().heal(inForce));
    }

    /** Stops what the chosen hosts send to the others. If all are chosen, the first half counts. */
    private static Partition oneWay(BitSet chosen, int all) {
        BitSet senders = (BitSet) chosen.clone();
        if (senders.cardinality() == all) senders.clear(all / 2, all);
        BitSet receivers = new BitSet();
        receivers.set(0, all);
        receivers.andNot(senders);
        return new Partition.OneWay(senders, receivers);
    }

    private void after(long nanos, Runnable action) {
        sim.after(Duration.ofNanos(nanos), action);
    }
}
