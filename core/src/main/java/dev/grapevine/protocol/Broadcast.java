package dev.grapevine.protocol;

import dev.grapevine.membership.Member;
import java.util.ArrayList;
import java.util.List;

/**
 * Decides to whom a member forwards a message for all, down a {@link SpanningTree}. Each child is told which {@link Subtree} to
 * cover, so sender and receiver need no common member list. Each hop narrows the zones or, within a zone, the arc; so
 * forwarding ends even if members disagree about a name or a zone.
 */
public record Broadcast(int fanout, long salt) {
    /**
     * A child and what it covers.
     *
     * @param isLeaf whether its parent knows of no member below it
     */
    public record Branch(Member child, Subtree subtree, boolean isLeaf) {}

    /**
     * Divides the subtree of {@code top}.
     *
     * @param start the position after which the arc begins
     * @param arc the members in it, in the order of the ring
     */
    public List<Branch> branches(Member top, long start, Subtree subtree, List<Member> arc) {
        List<Member> below = new ArrayList<>(arc.size());
        for (Member member : arc) if (zoneDistance(top, member) <= subtree.zones()) below.add(member);
        List<List<Member>> parts = new SpanningTree<Member>(member -> member, fanout, salt)
                .branches(top.zone().hashCode(), below);
        List<Branch> branches = new ArrayList<>(parts.size());
        for (int i = 0; i < parts.size(); i++) {
            Member child = parts.get(i).getFirst();
            Subtree part;
            if (zoneDistance(top, child) != 0) {
                part = new Subtree(zoneDistance(child, parts.get(i).getLast()), Subtree.WHOLE.length());
            } else {
                long first = MemberHashes.hash(child.name()) - start;
                long last = i + 1 < parts.size()
                        ? MemberHashes.hash(parts.get(i + 1).getFirst().name()) - start - 1
                        : subtree.length();
                if (Long.compareUnsigned(last, first) < 0) continue; // the next child has the same position
                part = new Subtree(0, last - first);
            }
            branches.add(new Branch(child, part, parts.get(i).size() == 1));
        }
        return branches;
    }

    private static long zoneDistance(Member from, Member to) {
        return SpanningTree.zoneDistance(from.zone().hashCode(), to.zone().hashCode());
    }
}
