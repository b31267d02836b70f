package dev.grapevine.sim;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.grapevine.core.Effects;
import dev.grapevine.core.Input;
import dev.grapevine.core.Machine;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class SimulationTest {
    private static final Duration TEN_SECONDS = Duration.ofSeconds(10);

    static LongStream seeds() {
        return TestRuns.seeds(1, 20, 20);
    }

    @ParameterizedTest(name = "-Dgrapevine.seed={0}")
    @MethodSource("seeds")
    void nearlyAllNodesReceiveARumor(long seed) {
        Simulation sim = ToyMachine.cluster(64, seed);
        sim.network()
                .link(Link.LAN
                        .loss(0.1)
                        .duplicate(0.05)
                        .reorder(0.1, 50_000_000)
                        .jitter(5_000_000));
        EventLog log = EventLog.of(sim);
        CommandResult reply = sim.command(sim.hosts().getFirst(), new ToyMachine.Publish(7));
        sim.runFor(TEN_SECONDS);
        assertThat(reply.result()).isEqualTo(7L);
        // The residue of feedback and counter 3 is below 2 % (theory §1.7); fan-out 2 and loss move it little.
        assertThat(log.count("Received")).isBetween(58L, 64L);
    }

    @ParameterizedTest(name = "-Dgrapevine.seed={0}")
    @MethodSource("seeds")
    @Tag("slow")
    void theSameSeedIsTheSameRun(long seed) {
        assertThat(runWithFaults(seed).traceHash())
                .isEqualTo(runWithFaults(seed).traceHash());
        assertThat(runWithFaults(seed).traceHash())
                .isNotEqualTo(runWithFaults(seed + 1).traceHash());
    }

    /** Runs a cluster under most kinds of fault. */
    static Simulation runWithFaults(long seed) {
        Simulation sim = ToyMachine.cluster(40, seed);
        sim.network()
                .link(Link.LAN
                        .latency(new Latency.LogNormal(2_000_000, 0.5))
                        .loss(new Loss.Bursty(0.05, 0.3, 0.01, 0.5))
                        .duplicate(0.02)
                        .corrupt(0.02));
        Partition halves = Partition.split(40, 2);
        sim.after(Duration.ofMillis(150), () -> sim.network().partition(halves));
        sim.after(Duration.ofMillis(900), () -> sim.network().heal(halves));
        sim.drift(sim.hosts().get(3), 200_000);
        sim.slow(sim.hosts().get(4), Duration.ofMillis(20));
        sim.after(Duration.ofMillis(200), () -> sim.pause(sim.hosts().get(5)));
        sim.after(Duration.ofMillis(800), () -> sim.resume(sim.hosts().get(5)));
        sim.after(Duration.ofMillis(300), () -> sim.crash(sim.hosts().get(6)));
        sim.after(Duration.ofMillis(700), () -> sim.restart(sim.hosts().get(6)));
        for (int i = 0; i < 10; i++) {
            int host = sim.random().nextInt(40);
            long rumor = i;
            sim.after(
                    Duration.ofMillis(100L * i),
                    () -> sim.command(sim.hosts().get(host), new ToyMachine.Publish(rumor)));
        }
        sim.runFor(Duration.ofSeconds(3));
        return sim;
    }

    @Test
    void addingAHostKeepsTheRandomNumbersOfTheOthers() {
        Simulation few = ToyMachine.cluster(3, 5);
        Simulation more = ToyMachine.cluster(3, 5);
        more.add(start -> new ToyMachine(java.util.List.of(), start.random()));
        for (int i = 0; i < 3; i++)
            assertThat(more.hosts().get(i).linkRandom.nextLong())
                    .isEqualTo(few.hosts().get(i).linkRandom.nextLong());
    }

    @Test
    void aPartitionKeepsARumorOnItsSideUntilItHeals() {
        Simulation sim = ToyMachine.cluster(20, 1);
        EventLog log = EventLog.of(sim);
        Partition halves = Partition.split(20, 2);
        sim.network().partition(halves);
        sim.command(sim.hosts().getFirst(), new ToyMachine.Publish(1));
        sim.runFor(TEN_SECONDS);
        assertThat(log.lines).allMatch(line -> Integer.parseInt(line.split(" ")[0]) < 10);
        assertThat(log.drops[DropReason.PARTITION.ordinal()]).isPositive();
        sim.network().heal(halves);
        sim.command(sim.hosts().getFirst(), new ToyMachine.Publish(2));
        sim.runFor(TEN_SECONDS);
        assertThat(log.count("id=2")).isGreaterThan(15);
    }

    @Test
    void oneWayPartitionAllowsTheReverseDirection() {
        Simulation sim = ToyMachine.cluster(2, 1);
        EventLog log = EventLog.of(sim);
        BitSet first = new BitSet();
        first.set(0);
        BitSet second = new BitSet();
        second.set(1);
        sim.network().partition(new Partition.OneWay(first, second));
        sim.command(sim.hosts().get(0), new ToyMachine.Publish(1));
        sim.command(sim.hosts().get(1), new ToyMachine.Publish(2));
        sim.runFor(Duration.ofSeconds(2));
        assertThat(log.lines).anyMatch(line -> line.startsWith("0 Received[id=2"));
        assertThat(log.lines).noneMatch(line -> line.startsWith("1 Received[id=1"));
    }

    @Test
    void pauseIsReportedBeforeQueuedInputs() {
        Simulation sim = ToyMachine.cluster(2, 1);
        EventLog log = EventLog.of(sim);
        sim.command(sim.hosts().get(0), new ToyMachine.Publish(1));
        sim.command(sim.hosts().get(1), new ToyMachine.Publish(5));
        sim.runFor(Duration.ofMillis(50));
        sim.pause(sim.hosts().get(1));
        sim.runFor(Duration.ofSeconds(2));
        assertThat(log.lines).noneMatch(line -> line.startsWith("1 Received[id=1"));
        sim.resume(sim.hosts().get(1));
        sim.runFor(Duration.ofMillis(1));
        assertThat(log.lines.stream().filter(line -> line.startsWith("1 ")))
                .anyMatch(line -> line.startsWith("1 Paused[nanos=19"));
        int pauseIndex = log.lines.indexOf(log.lines.stream()
                .filter(line -> line.contains("Paused"))
                .findFirst()
                .orElseThrow());
        int receiptIndex = log.lines.indexOf(log.lines.stream()
                .filter(line -> line.startsWith("1 Received[id=1"))
                .findFirst()
                .orElseThrow());
        assertThat(pauseIndex).isLessThan(receiptIndex);
    }

    @Test
    void blockedTrafficIsDeliveredAfterUnblock() {
        Simulation sim = ToyMachine.cluster(2, 1);
        EventLog log = EventLog.of(sim);
        sim.block(sim.hosts().get(1));
        sim.command(sim.hosts().get(0), new ToyMachine.Publish(1));
        sim.command(sim.hosts().get(1), new ToyMachine.Publish(2));
        sim.runFor(Duration.ofSeconds(1));
        assertThat(log.lines).hasSize(2);
        sim.unblock(sim.hosts().get(1));
        sim.runFor(Duration.ofMillis(5));
        assertThat(log.lines).hasSize(4);
    }

    @Test
    void aMovedHostIsNotReachedAtItsOldAddress() {
        Simulation sim = ToyMachine.cluster(2, 1);
        EventLog log = EventLog.of(sim);
        sim.move(sim.hosts().get(1), sim.hosts().get(1).address().withPort(1));
        sim.command(sim.hosts().get(0), new ToyMachine.Publish(1));
        sim.runFor(Duration.ofSeconds(1));
        assertThat(log.count("Received")).isEqualTo(1);
        assertThat(log.drops[DropReason.NO_SUCH_HOST.ordinal()]).isPositive();
    }

    @Test
    void aDriftingClockTicksAtItsOwnPace() {
        Simulation sim = Simulation.of(1);
        long[] ticks = new long[1];
        Host host = sim.add(start -> new Machine() {
            private long next;

            @Override
            public void handle(Input input, long nowNanos, Effects effects) {
                if (!(input instanceof Input.Tick)) return;
                assertThat(nowNanos).isBetween(next, next + 2);
                ticks[0]++;
                next += 1_000_000;
            }

            @Override
            public long nextDeadlineNanos() {
                return next;
            }
        });
        sim.drift(host, 100_000_000); // 10 % fast
        sim.runFor(Duration.ofSeconds(10));
        assertThat(ticks[0]).isBetween(10_999L, 11_001L);
    }

    @Test
    void aTimerFollowsAClockThatSpeedsUpMeanwhile() {
        Simulation sim = ToyMachine.cluster(1, 1);
        Host host = sim.hosts().getFirst();
        sim.runFor(Duration.ofSeconds(1));
        sim.drift(host, -100_000_000);
        long dueNanos = sim.machineNanos(host) + 1_000_000_000;
        List<Long> fired = new ArrayList<>();
        sim.after(host, Duration.ofSeconds(1), () -> fired.add(sim.machineNanos(host)));
        sim.runFor(Duration.ofMillis(500));

        sim.drift(host, 0);
        sim.runFor(Duration.ofSeconds(2));

        assertThat(fired).containsExactly(dueNanos);
    }

    @Test
    void aMachineThatKeepsItsBufferReadsOverwrittenBytes() {
        Packet.Pool pool = new Packet.Pool();
        var address = ToyMachine.cluster(1, 1).hosts().getFirst().address();
        Packet packet = pool.copyOf(java.nio.ByteBuffer.wrap(new byte[] {1, 2}), address, 0, address);
        pool.release(packet);
        assertThat(packet.bytes.get(0)).isEqualTo((byte) 0xDD);
    }

    @Test
    void livelockedMachineFailsTheRun() {
        Simulation sim = Simulation.of(1);
        sim.add(start -> new Machine() {
            @Override
            public void handle(Input input, long nowNanos, Effects effects) {}

            @Override
            public long nextDeadlineNanos() {
                return 0;
            }
        });
        assertThatThrownBy(() -> sim.runFor(TEN_SECONDS)).hasMessageContaining("ticked");
    }

    @Test
    void aMachineThatThrowsFailsTheRunWithSeedAndHost() {
        Simulation sim = Simulation.of(42);
        sim.add(start -> new Machine() {
            @Override
            public void handle(Input input, long nowNanos, Effects effects) {
                if (input instanceof Input.Tick) throw new IllegalStateException("boom");
            }

            @Override
            public long nextDeadlineNanos() {
                return 0;
            }
        });
        assertThatThrownBy(() -> sim.runFor(TEN_SECONDS))
                .isInstanceOf(MachineFailureException.class)
                .hasMessageContaining("seed 42")
                .hasMessageContaining("boom");
    }

    @Test
    void bytesAreCountedWithTheirHeaders() {
        Simulation sim = ToyMachine.cluster(2, 1);
        sim.command(sim.hosts().get(0), new ToyMachine.Publish(1));
        sim.runFor(Duration.ofSeconds(1));
        Traffic traffic = sim.hosts().get(0).traffic();
        assertThat(traffic.datagramsSent()).isPositive();
        assertThat(traffic.bytesSent()).isEqualTo(traffic.datagramsSent() * (28 + 13));
    }
}
