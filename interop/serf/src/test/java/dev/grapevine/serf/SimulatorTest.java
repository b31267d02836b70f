package dev.grapevine.serf;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Effect;
import dev.grapevine.core.Event;
import dev.grapevine.serf.types.Bytes;
import dev.grapevine.serf.types.NodeAddress;
import dev.grapevine.sim.CommandResult;
import dev.grapevine.sim.Host;
import dev.grapevine.sim.Latency;
import dev.grapevine.sim.Link;
import dev.grapevine.sim.Loss;
import dev.grapevine.sim.Observer;
import dev.grapevine.sim.Partition;
import dev.grapevine.sim.Simulation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Runs the machine under those faults of the simulator that {@link TestCluster} does not offer. */
class SimulatorTest {
    static LongStream seeds() {
        return Seeds.of(2, 20);
    }

    /** Uses encryption, since a flipped bit in plaintext may produce another valid message. */
    private static Simulation cluster(int count, long seed) {
        Simulation sim = Simulation.of(seed);
        Bytes key = Bytes.hex("000102030405060708090a0b0c0d0e0f");
        for (int i = 0; i < count; i++)
            sim.add(start -> new SerfMachine(
                    SerfSettings.of("n" + start.host(), NodeAddress.of(start.address()))
                            .keys(List.of(key)),
                    start.random()));
        Host first = sim.hosts().getFirst();
        for (Host host : sim.hosts()) {
            if (host == first) continue;
            Duration later = Duration.ofMillis(10L * host.index());
            sim.after(later, () -> join(sim, host, first));
        }
        return sim;
    }

    /** Retries, as {@code -retry-join} does: a join is one attempt, and nobody looks for a node that never joined. */
    private static void join(Simulation sim, Host host, Host to) {
        CommandResult attempt =
                sim.command(host, new SerfCommand.Join(List.of(to.address().toString()), false));
        sim.after(Duration.ofSeconds(30), () -> {
            boolean hasJoined = attempt.isDone()
                    && attempt.rejectionReason() == null
                    && ((SerfCommand.Joined) attempt.result()).reached() > 0;
            if (!hasJoined && host.isUp()) join(sim, host, to);
        });
    }

    private static long seenAlive(Simulation sim, Host host) {
        CommandResult reply = sim.command(host, new SerfCommand.Members());
        sim.runFor(Duration.ofMillis(1));
        return ((List<?>) reply.result())
                .stream()
                        .filter(member -> ((SerfMember) member).status() == MemberStatus.ALIVE)
                        .count();
    }

    private static boolean allSee(Simulation sim, int count) {
        for (Host host : sim.hosts()) if (seenAlive(sim, host) != count) return false;
        return true;
    }

    /** Returns the seconds until every node sees {@code count} members alive, or -1 after {@code limit}. */
    private static long secondsUntilAllSee(Simulation sim, int count, Duration limit) {
        long start = sim.nowNanos();
        while (sim.nowNanos() - start < limit.toNanos()) {
            if (allSee(sim, count)) return (sim.nowNanos() - start) / 1_000_000_000L;
            sim.runFor(Duration.ofMillis(500));
        }
        return -1;
    }

    private static Simulation runWithFaults(long seed) {
        Simulation sim = cluster(20, seed);
        sim.network()
                .link(Link.LAN
                        .latency(new Latency.LogNormal(2_000_000, 0.5))
                        .loss(new Loss.Bursty(0.02, 0.3, 0.01, 0.5))
                        .duplicate(0.02)
                        .reorder(0.05, 20_000_000)
                        .corrupt(0.02));
        Partition halves = Partition.split(20, 2);
        sim.after(Duration.ofSeconds(20), () -> sim.network().partition(halves));
        sim.after(Duration.ofSeconds(80), () -> sim.network().heal(halves));
        List<Host> hosts = sim.hosts();
        sim.drift(hosts.get(3), 200_000);
        sim.after(Duration.ofSeconds(30), () -> sim.pause(hosts.get(5)));
        sim.after(Duration.ofSeconds(50), () -> sim.resume(hosts.get(5)));
        sim.after(Duration.ofSeconds(35), () -> sim.crash(hosts.get(6)));
        sim.after(Duration.ofSeconds(70), () -> {
            sim.restart(hosts.get(6));
            join(sim, hosts.get(6), hosts.get(7));
        });
        sim.runFor(Duration.ofSeconds(90));
        return sim;
    }

    @ParameterizedTest(name = "-Dgrapevine.seed={0}")
    @MethodSource("seeds")
    @Tag("slow")
    void afterManyFaultsAllNodesAreAliveAgain(long seed) {
        Simulation sim = runWithFaults(seed);
        assertThat(secondsUntilAllSee(sim, 20, Duration.ofSeconds(240))).isNotNegative();
    }

    @Test
    @Tag("slow")
    void theSameSeedIsTheSameRun() {
        assertThat(runWithFaults(3).traceHash()).isEqualTo(runWithFaults(3).traceHash());
        assertThat(runWithFaults(3).traceHash()).isNotEqualTo(runWithFaults(4).traceHash());
    }

    @Test
    @Tag("nightly")
    void aHundredNodesJoinReceiveAnEventAndDetectACrash() {
        Simulation sim = cluster(100, 9);
        sim.network().link(Link.LAN.loss(0.01));
        List<String> failed = new ArrayList<>();
        List<Integer> receivers = new ArrayList<>();
        sim.onEvent(new Observer() {
            @Override
            public void performing(long atNanos, Host host, Effect effect) {
                if (!(effect instanceof Effect.Publish(Event event))) return;
                if (event instanceof SerfEvent.UserEventReceived) receivers.add(host.index());
                if (event instanceof SerfEvent.MembersChanged(SerfEvent.MemberEventType change, var members)
                        && change == SerfEvent.MemberEventType.FAILED)
                    failed.add(members.get(0).member().name());
            }
        });
        assertThat(secondsUntilAllSee(sim, 100, Duration.ofSeconds(60))).isNotNegative();
        assertThat(failed).isEmpty();
        sim.command(sim.hosts().get(17), new SerfCommand.SendUserEvent("deploy", null, false));
        sim.runFor(Duration.ofSeconds(5));
        assertThat(receivers).hasSize(100).doesNotHaveDuplicates();
        sim.crash(sim.hosts().get(42));
        sim.runFor(Duration.ofSeconds(90));
        assertThat(failed).hasSize(99).containsOnly("n42");
    }
}
