package dev.grapevine.serf;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import dev.grapevine.core.Effect;
import dev.grapevine.core.Event;
import dev.grapevine.serf.types.Bytes;
import dev.grapevine.serf.types.NodeAddress;
import dev.grapevine.sim.CommandResult;
import dev.grapevine.sim.Host;
import dev.grapevine.sim.Latency;
import dev.grapevine.sim.Link;
import dev.grapevine.sim.Observer;
import dev.grapevine.sim.Partition;
import dev.grapevine.sim.Simulation;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs a large encrypted cluster through joins under loss, churn, key rotation under load, and a partition, checking
 * invariants after every effect. 100 nodes by default; set {@code -Dserf.nodes=1000} for more.
 */
@Tag("nightly")
class LargeClusterTest {
    private static final int NODES = Integer.getInteger("serf.nodes", 100);
    private static final Bytes FIRST = Bytes.hex("000102030405060708090a0b0c0d0e0f");
    private static final Bytes SECOND = Bytes.hex("000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f");

    private Simulation sim = Simulation.of(0);
    private InvariantChecker checker = new InvariantChecker();

    static LongStream seeds() {
        return Seeds.of(1, 3);
    }

    /** Checks the invariants on every published event. */
    private static final class InvariantChecker implements Observer {
        /** Members that may currently be reported as failed. */
        final Set<String> mayFail = new TreeSet<>();
        /** The nodes that received each user event. */
        final Map<String, Set<String>> receivers = new TreeMap<>();
        /** The last Lamport time per node and event, which must not decrease before a restart. */
        final Map<String, Long> clocks = new HashMap<>();

        final List<String> violations = new ArrayList<>();

        @Override
        public void performing(long atNanos, Host host, Effect effect) {
            if (!(effect instanceof Effect.Publish(Event event))) return;
            String self = "n" + host.index();
            if (event instanceof SerfEvent.MembersChanged(SerfEvent.MemberEventType change, var members)
                    && change == SerfEvent.MemberEventType.FAILED)
                for (SerfEvent.MemberChange entry : members)
                    if (!mayFail.contains(entry.member().name()) && !mayFail.contains(self))
                        violations.add(atNanos / 1_000_000 + " ms: " + self + " reports "
                                + entry.member().name() + " failed: " + entry.evidence());
            if (event instanceof SerfEvent.UserEventReceived user) {
                if (!receivers
                        .computeIfAbsent(user.name(), name -> new TreeSet<>())
                        .add(self)) violations.add(self + " received " + user.name() + " twice");
                Long before = clocks.put(self + " " + user.name(), user.lTime());
                if (before != null && before > user.lTime()) violations.add(self + ": a clock went back");
            }
        }
    }

    private void grow(long seed) {
        sim = Simulation.of(seed);
        checker = new InvariantChecker();
        sim.onEvent(checker);
        sim.network()
                .link(Link.LAN.latency(new Latency.LogNormal(1_000_000, 0.5)).loss(0.01));
        for (int i = 0; i < NODES; i++)
            sim.add(start -> new SerfMachine(
                    SerfSettings.of("n" + start.host(), NodeAddress.of(start.address()))
                            .keys(List.of(FIRST)),
                    start.random()));
        List<Host> hosts = sim.hosts();
        for (Host host : hosts.subList(1, NODES))
            sim.after(Duration.ofMillis(10L * host.index()), () -> join(host, hosts.getFirst()));
    }

    private void join(Host host, Host to) {
        sim.command(host, new SerfCommand.Join(List.of(to.address().toString()), false));
    }

    /** Returns the sorted names of the members that {@code host} sees in this status. */
    private Set<String> seen(Host host, MemberStatus status) {
        CommandResult reply = sim.command(host, new SerfCommand.Members());
        sim.runFor(Duration.ofNanos(1));
        Set<String> names = new TreeSet<>();
        for (Object element : (List<?>) reply.result())
            if (element instanceof SerfMember member && member.status() == status) names.add(member.name());
        return names;
    }

    private static Set<String> names(List<Host> hosts) {
        Set<String> names = new TreeSet<>();
        for (Host host : hosts) names.add("n" + host.index());
        return names;
    }

    /** Returns whether every viewer sees exactly the members in {@code alive} as alive. */
    private boolean agreed(List<Host> viewers, Set<String> alive) {
        for (Host viewer : viewers) if (!seen(viewer, MemberStatus.ALIVE).equals(alive)) return false;
        return true;
    }

    private void awaitAgreed(String what, List<Host> viewers, List<Host> alive, Duration limit) {
        Set<String> expected = names(alive);
        long end = sim.nowNanos() + limit.toNanos();
        while (!agreed(viewers, expected)) {
            if (sim.nowNanos() >= end)
                fail("%s within %s; of those who disagree: %s", what, limit, missing(viewers, expected));
            sim.runFor(Duration.ofSeconds(1));
        }
        assertThat(checker.violations).as(what).isEmpty();
    }

    private String missing(List<Host> viewers, Set<String> expected) {
        Map<String, String> wrong = new LinkedHashMap<>();
        for (Host viewer : viewers) {
            Set<String> alive = seen(viewer, MemberStatus.ALIVE);
            Set<String> lacks = new TreeSet<>(expected);
            lacks.removeAll(alive);
            alive.removeAll(expected);
            Map<String, MemberStatus> statuses = new TreeMap<>();
            for (MemberStatus status : MemberStatus.values())
                for (String name : seen(viewer, status)) if (lacks.contains(name)) statuses.put(name, status);
            if (!lacks.isEmpty() || !alive.isEmpty())
                wrong.put("n" + viewer.index(), "lacks " + lacks + " " + statuses + ", has " + alive);
            if (wrong.size() == 3) break;
        }
        return wrong.toString();
    }

    private void sendEvent(Host from, String event) {
        sim.command(from, new SerfCommand.SendUserEvent(event, Bytes.utf8("payload"), false));
    }

    private void awaitReceived(String event, List<Host> by, Duration limit) {
        Set<String> expected = names(by);
        boolean all = sim.runUntil(
                () -> {
                    Set<String> receivers = checker.receivers.getOrDefault(event, Set.of());
                    return receivers.size() >= expected.size()
                            && receivers.containsAll(
                                    expected); // the size check keeps this cheap; it runs after every event
                },
                limit);
        Set<String> missed = new TreeSet<>(expected);
        missed.removeAll(checker.receivers.getOrDefault(event, Set.of()));
        assertThat(all)
                .as("%s is received by all within %s; not by %s", event, limit, missed)
                .isTrue();
        assertThat(checker.violations).as(event).isEmpty();
    }

    @ParameterizedTest(name = "-Dgrapevine.seed={0}")
    @MethodSource("seeds")
    void aLargeClusterSurvivesLossChurnRotationAndPartition(long seed) {
        grow(seed);
        List<Host> all = List.copyOf(sim.hosts());
        awaitAgreed("all nodes joined", all, all, Duration.ofSeconds(60));
        sendEvent(all.get(NODES / 3), "under-loss");
        awaitReceived("under-loss", all, Duration.ofSeconds(10));

        churn(all);
        rotate(all);
        partition(all);

        CommandResult stats = sim.command(all.getFirst(), new SerfCommand.Stats());
        sim.runFor(Duration.ofSeconds(60));
        assertThat(((SerfStats) stats.result()).members()).isEqualTo(NODES);
        CommandResult quiet = sim.command(all.getFirst(), new SerfCommand.Stats());
        sim.runFor(Duration.ofMillis(1));
        SerfStats idleStats = (SerfStats) quiet.result();
        assertThat(idleStats.intentQueue() + idleStats.eventQueue() + idleStats.queryQueue())
                .isZero();
        assertThat(idleStats.metrics().get("member_queue")).isZero();
        assertThat(checker.violations).isEmpty();
    }

    /** Crashes 5% of the nodes and lets another 5% leave, then restarts them all under their old names. */
    private void churn(List<Host> all) {
        int count = NODES / 20;
        List<Host> crashing = all.subList(1, 1 + count);
        List<Host> leaving = all.subList(1 + count, 1 + 2 * count);
        List<Host> staying = new ArrayList<>(all);
        staying.removeAll(crashing);
        staying.removeAll(leaving);
        checker.mayFail.addAll(names(crashing));
        crashing.forEach(sim::crash);
        for (Host host : leaving) sim.command(host, new SerfCommand.Leave());
        sim.runFor(Duration.ofSeconds(15));
        // These nodes left gracefully, so stopping them must not be reported as a failure.
        leaving.forEach(sim::crash);
        awaitAgreed("the crashes are detected", staying, staying, Duration.ofSeconds(120));
        for (Host viewer : List.of(staying.getFirst(), staying.getLast())) {
            assertThat(seen(viewer, MemberStatus.FAILED)).isEqualTo(names(crashing));
            assertThat(seen(viewer, MemberStatus.LEFT)).isEqualTo(names(leaving));
        }
        List<Host> returning = new ArrayList<>(crashing);
        returning.addAll(leaving);
        for (Host host : returning) {
            // A restarted node has lost its event buffer and receives old events again.
            checker.receivers.values().forEach(by -> by.remove("n" + host.index()));
            sim.restart(host);
            join(host, all.getFirst());
        }
        awaitAgreed("all nodes rejoined", all, all, Duration.ofSeconds(60));
        checker.mayFail.clear();
    }

    /** Rotates the key while events are sent. No member may fail, and every event must arrive. */
    private void rotate(List<Host> all) {
        sim.network().link(Link.LAN.latency(new Latency.LogNormal(1_000_000, 0.5)));
        Host operator = all.get(NODES / 2);
        List<SerfCommand> steps = List.of(
                new SerfCommand.InstallKey(SECOND), new SerfCommand.UseKey(SECOND), new SerfCommand.RemoveKey(FIRST));
        for (int step = 0; step < steps.size(); step++) {
            CommandResult reply = sim.command(operator, steps.get(step));
            for (int i = 0; i < 5; i++) {
                sendEvent(all.get((step * 17 + i * 5) % NODES), "during-" + step + "-" + i);
                sim.runFor(Duration.ofMillis(200));
            }
            assertThat(sim.runUntil(reply::isDone, Duration.ofSeconds(30))).isTrue();
            SerfCommand.KeyResult result = (SerfCommand.KeyResult) reply.result();
            assertThat(result.numErr()).as("%s", result.messages()).isZero();
            assertThat(result.numResp()).isEqualTo(NODES);
        }
        for (int step = 0; step < steps.size(); step++)
            for (int i = 0; i < 5; i++) awaitReceived("during-" + step + "-" + i, all, Duration.ofSeconds(10));
        assertThat(agreed(all, names(all))).isTrue();
    }

    /** Partitions the cluster in half for over a minute. Both sides keep running and must merge again on their own. */
    private void partition(List<Host> all) {
        Partition halves = Partition.split(NODES, 2);
        checker.mayFail.addAll(names(all));
        sim.network().partition(halves);
        sendEvent(all.get(0), "from-one-side");
        sim.runFor(Duration.ofSeconds(60));
        sendEvent(all.get(NODES - 1), "from-another-side");
        sim.runFor(Duration.ofSeconds(20));
        assertThat(seen(all.getFirst(), MemberStatus.ALIVE).size()).isLessThan(NODES);
        sim.network().heal(halves);
        // Gossip reaches nearly all nodes at once; the rest catch up in the push/pull that follows high churn.
        awaitAgreed("one cluster again", all, all, Duration.ofSeconds(60));
        awaitReceived("from-one-side", all, Duration.ofSeconds(60));
        awaitReceived("from-another-side", all, Duration.ofSeconds(60));
        checker.mayFail.clear();
    }
}
