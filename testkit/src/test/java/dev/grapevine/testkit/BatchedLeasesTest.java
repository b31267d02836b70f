package dev.grapevine.testkit;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.Grapevine;
import dev.grapevine.Ring;
import dev.grapevine.RingOptions;
import java.time.Duration;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A ring with a quorum that is large enough to renew through a tree. A parent's fault must cost nobody else a lease. */
class BatchedLeasesTest {
    private static final int MEMBERS = 40;

    @AutoClose
    private final SimulatedCluster cluster = SimulatedCluster.of(MEMBERS, 1);

    private int voters = 5;
    private boolean reachesArbiter = true;
    private Deployment<Ring> rings;

    private void start(UnaryOperator<Grapevine.Builder> settings) {
        cluster.settings(index ->
                settings.apply(Grapevine.builder("node-" + index).tags(Map.of("zone", "z" + index % 2))));
        rings = cluster.deploy(node -> node.ring("jobs", RingOptions.exclusive(5)));
        awaitStable(ofSeconds(30));
        cluster.runFor(ofSeconds(5));
    }

    private void awaitStable(Duration limit) {
        cluster.eventually(
                "the ring is stable",
                limit,
                () -> cluster.up().stream()
                        .map(rings::on)
                        .allMatch(ring -> ring.isStable()
                                && ring.size().orElse(0) == cluster.up().size()));
    }

    private void assertLeased(Duration during, int except) {
        List<Ring> others = IntStream.range(0, MEMBERS)
                .filter(i -> i != except)
                .mapToObj(i -> rings.on(cluster.node(i)))
                .toList();
        cluster.always(
                "the others have their leases",
                during,
                () -> others.stream().allMatch(ring -> ring.unavailableReason().isEmpty()));
    }

    /**
     * A voter's: two to each other voter, one to each zone and each child of a dead parent, a path ack to each of these
     * every two seconds, a probe, an ack, and gossip to three.
     */
    private int maxPackets() {
        int others = voters - 1;
        return 2 * others + 2 + 8 + (others + 2 + 8) / 2 + 2 + 3;
    }

    private long[] packets() {
        return cluster.simulation().hosts().stream()
                .mapToLong(host -> host.traffic().datagramsSent())
                .toArray();
    }

    /** Returns the members, the busiest first, and checks that none of them answers all others. */
    private List<Integer> byLoad(int except) {
        long[] before = packets();
        assertLeased(ofSeconds(4), except);
        long[] sent = packets();
        Arrays.setAll(sent, i -> sent[i] - before[i]);
        assertThat(Arrays.stream(sent).max().orElseThrow() / 4)
                .as("packets per second")
                .isLessThanOrEqualTo(maxPackets());
        return IntStream.range(0, MEMBERS)
                .boxed()
                .sorted(Comparator.comparingLong(i -> -sent[i]))
                .toList();
    }

    @Test
    @Tag("slow")
    void aParentThatDiesLosesItsKeysAfterOneLease() {
        start(builder -> builder);
        int parent = byLoad(-1).getFirst();
        cluster.powerOff(parent);
        byLoad(parent);
        awaitStable(ofSeconds(1));
    }

    @Test
    @Tag("slow")
    void aParentThatCannotReachTheVotersIsBypassed() {
        start(builder -> builder);
        List<Integer> busiest = byLoad(-1);
        for (int other : busiest.subList(1, 7)) cluster.disconnect(busiest.getFirst(), other);
        assertLeased(ofSeconds(10), busiest.getFirst());
    }

    /** The response to a faster child reaches a slow parent before its own renewal is due, and must not put that off. */
    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    @Tag("slow")
    void clocksThatRunAtDifferentRatesCostNoLease(int slowThird) {
        start(builder -> builder);
        for (int i = 0; i < MEMBERS; i++)
            cluster.simulation().drift(cluster.host(i), i % 3 == slowThird ? -45_000_000 : 45_000_000);
        assertLeased(ofSeconds(30), -1);
    }

    @Test
    @Tag("slow")
    void lossCostsNoLease() {
        start(builder -> builder);
        cluster.loss(0.15);
        assertLeased(ofSeconds(30), -1);
    }

    @Test
    @Tag("slow")
    void anOutageOfTheArbiterCostsNeitherLeasesNorLoad() {
        InMemoryArbiter arbiter = new InMemoryArbiter();
        voters = 25; // with an arbiter, whatever the expected size
        start(builder -> builder.arbiter(arbiter.client(() -> reachesArbiter)));
        reachesArbiter = false;
        assertLeased(ofSeconds(15), -1);
        byLoad(-1);
    }
}
