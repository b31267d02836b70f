package dev.grapevine.sim.scenario;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Address;
import dev.grapevine.core.Effect;
import dev.grapevine.core.Event;
import dev.grapevine.membership.Evidence;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent.Kind;
import dev.grapevine.membership.MembershipEvent.MemberChanged;
import dev.grapevine.membership.Status;
import dev.grapevine.membership.Tags;
import dev.grapevine.rumor.Rumor;
import dev.grapevine.sim.Host;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Violates each invariant on purpose, to show that its check can still fail. */
class RunMetricsTest {
    private static final Address ADDRESS = Address.loopback(7946);

    private static Rumor rumor(int hops) {
        return new Rumor("key", new byte[] {1}, "n1", ADDRESS, hops, 0);
    }

    private static MemberChanged changed(String name, long generation, long incarnation) {
        Member member = new Member(name, generation, incarnation, Status.ALIVE, ADDRESS, Tags.NONE, 1, 1);
        Evidence evidence = new Evidence(0, Status.ALIVE, incarnation, name, List.of(), List.of(), 0, null, 0, "");
        return new MemberChanged(Kind.UPDATED, member, member, evidence);
    }

    static Stream<Arguments> violations() {
        return Stream.of(
                Arguments.of("no-duplicate-delivery", List.of(rumor(0), rumor(0))),
                Arguments.of("no-spurious-delivery", List.of(rumor(1))),
                Arguments.of("monotonic-incarnations", List.of(changed("n2", 9, 5), changed("n2", 9, 4))),
                Arguments.of("monotonic-incarnations", List.of(changed("n2", 9, 5), changed("n2", 8, 6))),
                Arguments.of("cluster-isolation", List.of(changed("n1", 9, 0))),
                Arguments.of("evidence-never-empty", List.of(changed("n4", 9, 0))));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("violations")
    void violationIsDetected(String invariant, List<Event> events) {
        ScenarioRun run = run();
        Host host = run.simulation().hosts().getFirst();
        for (Event event : events) run.runMetrics().performing(run.nowNanos(), host, new Effect.Publish(event));
        run.runMetrics().handled(run.nowNanos(), host);
        assertThat(run.runMetrics().violations).extracting(Violation::invariant).contains(invariant);
    }

    @ParameterizedTest(name = "{0} bytes")
    @org.junit.jupiter.params.provider.CsvSource({"1400, 0", "1401, 1"})
    void oversizedPacketIsAViolation(int bytes, int violations) {
        ScenarioRun run = run();
        Effect packet = new Effect.SendDatagram(ADDRESS, ByteBuffer.allocate(bytes));
        run.runMetrics().performing(run.nowNanos(), run.simulation().hosts().getFirst(), packet);
        assertThat(run.runMetrics().violations).hasSize(violations);
    }

    /** Two clusters of two; the hosts of the first are n0 and n2. */
    private static ScenarioRun run() {
        Map<String, String> settings = Map.of("nodes", "4", "clusters", "2", "faults", "[]", "ramp-up", "0s");
        ScenarioRun run = new ScenarioRun(Scenario.read("two-clusters", 1, settings));
        run.runUntilNanos(100_000_000);
        assertThat(run.runMetrics().violations).isEmpty();
        return run;
    }
}
