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

/** Rules that no run has broken for long must still notice a breach. Here each is broken on purpose. */
class MeasuresTest {
    private static final Address HERE = Address.loopback(7946);

    private static Rumor rumor(int hops) {
        return new Rumor("key", new byte[] {1}, "n1", HERE, hops, 0);
    }

    private static MemberChanged changed(String name, long generation, long incarnation) {
        Member member = new Member(name, generation, incarnation, Status.ALIVE, HERE, Tags.NONE, 1, 1);
        Evidence evidence = new Evidence(0, Status.ALIVE, incarnation, name, List.of(), List.of(), 0, null, 0, "");
        return new MemberChanged(Kind.UPDATED, member, member, evidence);
    }

    static Stream<Arguments> breaches() {
        return Stream.of(
                Arguments.of("no-duplicate-delivery", List.of(rumor(0), rumor(0))),
                Arguments.of("no-spurious-delivery", List.of(rumor(1))),
                Arguments.of("monotonic-incarnations", List.of(changed("n2", 9, 5), changed("n2", 9, 4))),
                Arguments.of("monotonic-incarnations", List.of(changed("n2", 9, 5), changed("n2", 8, 6))),
                Arguments.of("cluster-isolation", List.of(changed("n1", 9, 0))),
                Arguments.of("evidence-never-empty", List.of(changed("n4", 9, 0))));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("breaches")
    void aRuleFindsItsBreaches(String rule, List<Event> events) {
        ScenarioRun run = run();
        Host host = run.simulation().hosts().getFirst();
        for (Event event : events) run.measures().performing(run.nowNanos(), host, new Effect.Publish(event));
        run.measures().handled(run.nowNanos(), host);
        assertThat(run.measures().breaches).extracting(Violation::invariant).contains(rule);
    }

    @ParameterizedTest(name = "{0} bytes")
    @org.junit.jupiter.params.provider.CsvSource({"1400, 0", "1401, 1"})
    void aPacketAboveTheBudgetIsABreach(int bytes, int breaches) {
        ScenarioRun run = run();
        Effect packet = new Effect.SendDatagram(HERE, ByteBuffer.allocate(bytes));
        run.measures().performing(run.nowNanos(), run.simulation().hosts().getFirst(), packet);
        assertThat(run.measures().breaches).hasSize(breaches);
    }

    /** Two clusters of two; the hosts of the first are n0 and n2. */
    private static ScenarioRun run() {
        Map<String, String> settings = Map.of("nodes", "4", "clusters", "2", "faults", "[]", "ramp-up", "0s");
        ScenarioRun run = new ScenarioRun(Scenario.read("two-clusters", 1, settings));
        run.runUntilNanos(100_000_000);
        assertThat(run.measures().breaches).isEmpty();
        return run;
    }
}
