package dev.grapevine.swim;

import static dev.grapevine.swim.Members.member;
import static dev.grapevine.swim.Members.random;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.membership.Status;
import dev.grapevine.membership.Tags;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ProbeOrderTest {
    private static final int SELF = 0;
    private static final long START_PERIOD = 1_800_000_000;

    /** One member's table, with its own row first. */
    private static final class Node {
        final MemberTable table = new MemberTable();
        final ProbeOrder order;
        long period = START_PERIOD;

        Node(int id) {
            order = new ProbeOrder(table, table.add(member(id), Members.NO_PROVENANCE));
        }

        void addMember(int id) {
            order.add(table.add(member(id), Members.NO_PROVENANCE));
        }

        int nextRow() {
            return order.next(++period);
        }

        String next() {
            return table.member(nextRow()).name();
        }
    }

    private final Node node = new Node(SELF);

    /** Adds members 1 to {@code count}, each in the row of its number. */
    private void addMembers(int count) {
        for (int i = 1; i <= count; i++) node.addMember(i);
    }

    private void setStatus(int id, Status status, long incarnation) {
        node.table.update(node.table.state(id), member(id, 1000, incarnation, status));
    }

    /** Returns nodes that learned of each other in different orders, and probed in between. */
    private static List<Node> cluster(int size, RandomGenerator random) {
        List<Node> nodes = new ArrayList<>();
        List<Integer> ids = new ArrayList<>(IntStream.range(0, size).boxed().toList());
        for (int id = 0; id < size; id++) {
            Node member = new Node(id);
            Collections.shuffle(ids, random);
            for (int other : ids) {
                if (other != id) member.addMember(other);
                if (random.nextInt(10) == 0) member.nextRow();
            }
            member.period = START_PERIOD + size;
            member.nextRow();
            nodes.add(member);
        }
        return nodes;
    }

    private static int distinctTargetsInOnePeriod(List<Node> nodes) {
        return (int) nodes.stream().map(Node::next).distinct().count();
    }

    @Test
    void aLoneNodeHasNoProbeTarget() {
        assertThat(node.nextRow()).isEqualTo(-1);
    }

    @ParameterizedTest(name = "{0} members")
    @ValueSource(ints = {2, 3, 4, 17, 100})
    void everyMemberIsProbedInEachPeriod(int size) {
        List<Node> nodes = cluster(size, random(size));
        for (int i = 0; i < 3 * size; i++)
            assertThat(distinctTargetsInOnePeriod(nodes)).isEqualTo(size);
    }

    @ParameterizedTest(name = "-Dgrapevine.seed={0}")
    @ValueSource(longs = {1, 2, 3})
    void coverageWithSkewedClocksIsNoWorseThanRandom(long seed) {
        RandomGenerator random = random(seed);
        List<Node> nodes = cluster(100, random);
        for (Node member : nodes) member.period += random.nextInt(-3_600, 3_600);
        int probed = 0;
        for (int i = 0; i < 100; i++) probed += distinctTargetsInOnePeriod(nodes);
        assertThat(probed)
                .isGreaterThan(6_200); // random targets would cover 1 - 1/e of 10,000, with a standard deviation of 31
    }

    @Test
    void piggybackedDataReachesAllMembersInLogarithmicTime() {
        List<Node> nodes = cluster(512, random(1));
        for (int trial = 0; trial < 10; trial++) {
            Set<String> informed = new HashSet<>(Set.of("n0"));
            for (int i = 0; i < 16; i++) {
                Set<String> before = Set.copyOf(informed);
                for (Node member : nodes) {
                    String target = member.next();
                    if (before.contains(member.table.member(SELF).name())) informed.add(target);
                }
            }
            assertThat(informed).hasSize(512);
        }
    }

    @ParameterizedTest(name = "{0} periods between probes")
    @ValueSource(ints = {1, 0, 2, 5, -1})
    void eachMemberIsProbedWithinTwoRoundsAtAnyProbeRate(int periodsPerProbe) {
        int n = 20;
        addMembers(n);
        int[] lastProbed = new int[n + 1];
        int maxGap = 0;
        node.nextRow();
        for (int probe = 1; probe <= 200 * n; probe++) {
            int row = node.order.next(node.period + (long) probe * periodsPerProbe);
            maxGap = Math.max(maxGap, probe - lastProbed[row]);
            lastProbed[row] = probe;
        }
        for (int row = 1; row <= n; row++) assertThat(lastProbed[row]).isGreaterThan(198 * n);
        // Randomized round-robin probes each member at least every 2n-1 periods. Over this many rounds, the longest gap
        // comes close to that.
        if (periodsPerProbe == 1) assertThat(maxGap).isBetween(n + n / 2, 2 * n - 1);
        else assertThat(maxGap).isEqualTo(n);
    }

    @Test
    void roundRobinRepeatsNoMemberWhileOthersFail() {
        addMembers(20);
        Set<Integer> probed = new HashSet<>();
        for (int i = 0; i < 20; i++) {
            int row = node.order.nextOnRing();
            probed.add(row);
            if (i % 2 == 0) setStatus(row, Status.FAILED, 0);
        }
        assertThat(probed).hasSize(20);
    }

    @Test
    void failedMembersAreSkippedUntilTheyReturn() {
        addMembers(6);
        node.nextRow();
        for (int i = 1; i <= 3; i++) setStatus(i, Status.FAILED, 0);
        setStatus(4, Status.SUSPECT, 0);
        Set<Integer> probed = new HashSet<>();
        for (int i = 0; i < 30; i++) probed.add(node.nextRow());
        assertThat(probed).containsExactlyInAnyOrder(4, 5, 6);
        setStatus(1, Status.ALIVE, 1);
        node.order.add(1);
        node.order.add(1); // the second call changes nothing
        int hits = 0;
        for (int i = 0; i < 40; i++) if (node.nextRow() == 1) hits++;
        assertThat(hits).isBetween(9, 11);
    }

    @ParameterizedTest(name = "-Dgrapevine.seed={0}")
    @ValueSource(longs = {1, 2, 3, 4, 5})
    void removingAMemberKeepsAllOthersInTheOrder(long seed) {
        RandomGenerator random = random(seed);
        addMembers(30);
        Set<String> remaining = new HashSet<>();
        for (int i = 1; i <= 30; i++) remaining.add("n" + i);
        for (int i = 0; i < 25; i++) {
            for (int probed = random.nextInt(9); probed > 0; probed--) node.nextRow();
            MemberState removed = node.table.state(1 + random.nextInt(node.table.size() - 1));
            remaining.remove(removed.member.name());
            node.order.remove(removed.row);
            node.table.remove(removed);
            if (i % 5 == 0) {
                node.addMember(100 + i);
                remaining.add("n" + (100 + i));
            }
        }
        Set<String> probed = new HashSet<>();
        for (int i = 0; i < 2 * remaining.size(); i++) probed.add(node.next()); // the rest of this round, and the next
        assertThat(probed).isEqualTo(remaining);
    }

    @Test
    void probesIgnoreZonesWhileAMemberIsSuspect() {
        addMembers(40);
        Tags west = Tags.of(Map.of("zone", "west"));
        for (int id = 41; id <= 80; id++)
            node.order.add(node.table.add(member(id).withTags(west, 0), Members.NO_PROVENANCE));
        assertThat(IntStream.generate(node::nextRow).limit(80).filter(row -> row > 40))
                .hasSizeLessThan(15);
        setStatus(1, Status.SUSPECT, 0);
        assertThat(IntStream.generate(node::nextRow).limit(80).filter(row -> row > 40))
                .hasSizeGreaterThan(30);
    }

    @Test
    void everyMemberOfAnotherZoneIsProbedWithinEightRounds() {
        addMembers(40);
        Tags west = Tags.of(Map.of("zone", "west"));
        for (int id = 41; id <= 80; id++)
            node.order.add(node.table.add(member(id).withTags(west, 0), Members.NO_PROVENANCE));
        for (int i = 1; i < 80; i++) node.nextRow(); // to the end of the first round

        assertThat(IntStream.generate(node::nextRow).limit(8 * 80).distinct()).hasSize(80);
    }
}
