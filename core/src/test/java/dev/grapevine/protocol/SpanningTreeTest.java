package dev.grapevine.protocol;

import static java.util.stream.IntStream.range;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Status;
import dev.grapevine.membership.Tags;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SpanningTreeTest {
    private record Edge(Member parent, Member child, int depth) {}

    private final List<Edge> edges = new ArrayList<>();

    /** Returns members in zones of uneven sizes, the largest of which has no name. */
    private static List<Member> members(int count, int zones) {
        return range(0, count)
                .mapToObj(i -> {
                    int zone = zones * i * i / count / count;
                    Tags tags = zone == 0 ? Tags.NONE : Tags.of(Map.of("zone", "z" + zone));
                    return new Member("n" + i, 1, 0, Status.ALIVE, Address.loopback(i + 1), tags, 1, 1);
                })
                .toList();
    }

    private static SpanningTree<Member> tree(long salt) {
        return new SpanningTree<>(member -> member, SpanningTree.FANOUT, salt);
    }

    private void forward(Member top, Subtree subtree, List<Member> all, int depth) {
        long start = MemberHashes.hash(top.name());
        List<Member> arc = ProtocolNet.inArc(all, start, subtree.length());
        var branches = new Broadcast(SpanningTree.FANOUT, 1).branches(top, start, subtree, arc);
        assertThat(branches).hasSizeLessThanOrEqualTo(2 * SpanningTree.FANOUT);
        for (Broadcast.Branch branch : branches) {
            edges.add(new Edge(top, branch.child(), depth));
            forward(branch.child(), branch.subtree(), all, depth + 1);
        }
    }

    private void assertSpans(List<Member> all) {
        assertThat(edges.stream().map(Edge::child))
                .hasSize(all.size() - 1)
                .doesNotHaveDuplicates()
                .doesNotContain(all.getFirst());
        assertThat(edges.stream()
                        .filter(edge -> !edge.parent.zone().equals(edge.child.zone()))
                        .count())
                .isEqualTo(all.stream().map(Member::zone).distinct().count() - 1);
    }

    @ParameterizedTest
    @CsvSource({"1,1", "2,4", "90,1", "90,3", "300,20", "200,5000"})
    void rangesReachEachMemberOnceAndEnterEachZoneOnce(int count, int zones) {
        List<Member> all = members(count, zones);
        forward(all.getFirst(), Subtree.WHOLE, all, 1);
        assertSpans(all);
        assertThat(edges).allMatch(edge -> edge.depth <= 4);
    }

    @ParameterizedTest
    @CsvSource({"90,1", "90,3", "100,20"})
    void parentsAndChildrenAgree(int count, int zones) {
        List<Member> all = members(count, zones);
        for (Member parent : all)
            for (Member child : tree(1).linksOf(parent.name(), all).children()) {
                assertThat(tree(1).linksOf(child.name(), all).parent()).isEqualTo(parent);
                edges.add(new Edge(parent, child, 0));
            }
        assertSpans(all);
    }

    @Test
    void rootsSpreadOverTheGateways() {
        List<Member> zone = members(30, 1);
        assertThat(range(0, 60).map(salt -> tree(salt).gatewayIndex(zone)).distinct())
                .hasSizeGreaterThan(20);
    }
}
