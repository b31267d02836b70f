package dev.grapevine.protocol;

import dev.grapevine.core.Limit;
import dev.grapevine.core.Limits;
import dev.grapevine.internal.Invariant;
import dev.grapevine.internal.Recordable;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The {@link SpanningTree} of one configuration, which is therefore the same on all members. Its root is outside of it: the
 * voters, or whoever asks. Members have their <em>positions</em> in preorder, so a subtree is a range of positions, and
 * takes a few bytes on the wire whatever its size. Immutable.
 */
public final class MemberTree implements Recordable {
    /** The tree without members. */
    public static final MemberTree EMPTY = new MemberTree(List.of(), 0, Limits.DEFAULT);

    private static final int ROOT_ZONE = -1;

    /** A member of a configuration. */
    public interface Peer {
        String name();

        /** Returns the random id of its process. */
        long id();

        /** Returns a hash of its zone, at least 0. */
        int zone();

        /** Returns the epoch in which it entered or last raised its weight. */
        long since();
    }

    /** One member's place. At the top, the depth is 0 and the parent empty. */
    public record Node(int position, BitSet subtree, int depth, String parent, List<String> children) {}

    private final List<? extends Peer> peers;
    private final boolean isFlat;
    private final char[] positions; // by index in peers
    private final char[] indexes; // by position
    private final char[] ends; // by position

    /**
     * Creates the tree.
     *
     * @param peers sorted by name, fewer than 65,535
     * @param salt gives different trees different gateways
     */
    public MemberTree(List<? extends Peer> peers, long salt, Limits limits) {
        this.peers = peers;
        // In a small tree a second level would add a hop, and at best halve the busiest member's load.
        isFlat = !limits.isExceeded(Limit.FLAT_TREE_MEMBERS, size());
        positions = new char[size()];
        indexes = new char[size()];
        ends = new char[size()];
        List<Integer> all = IntStream.range(0, size()).boxed().toList();
        SpanningTree<Integer> tree = new SpanningTree<>(
                i -> peers.get(i).name(), i -> peers.get(i).zone(), limits.get(Limit.TREE_FANOUT), salt);
        place(tree, isFlat() ? all.stream().map(List::of).toList() : tree.branches(ROOT_ZONE, all), 0);
    }

    private void place(SpanningTree<Integer> tree, List<List<Integer>> branches, int first) {
        int position = first;
        for (List<Integer> branch : branches) {
            int index = branch.getFirst();
            Invariant.check(
                    position + branch.size() <= size() && ends[position] == 0,
                    "each member has its own position in a tree");
            positions[index] = (char) position;
            indexes[position] = (char) index;
            ends[position] = (char) (position + branch.size());
            if (branch.size() > 1)
                place(tree, tree.branches(peers.get(index).zone(), branch.subList(1, branch.size())), position + 1);
            position += branch.size();
        }
    }

    public int size() {
        return peers.size();
    }

    /** Returns whether all members are at the top. */
    public boolean isFlat() {
        return isFlat;
    }

    /** Returns the positions of all members. */
    public BitSet all() {
        BitSet all = new BitSet();
        all.set(0, size());
        return all;
    }

    public Peer peer(int position) {
        return peers.get(indexes[position]);
    }

    /** Returns the positions of a member and of all below it. */
    public BitSet subtree(int position) {
        BitSet subtree = new BitSet();
        subtree.set(position, ends[position]);
        return subtree;
    }

    /** Returns a member's position; -1 if it is not in the tree. */
    public int position(String name) {
        for (int low = 0, high = size() - 1; low <= high; ) {
            int middle = low + high >>> 1;
            int order = peers.get(middle).name().compareTo(name);
            if (order == 0) return positions[middle];
            if (order < 0) low = middle + 1;
            else high = middle - 1;
        }
        return -1;
    }

    /** Returns a member's place; null if it is not in the tree. */
    public @Nullable Node node(String name) {
        int position = position(name);
        if (position < 0) return null;
        int depth = 0;
        String parent = "";
        for (int at = 0; at < position; ) {
            if (ends[at] <= position) at = ends[at];
            else {
                parent = peer(at++).name();
                depth++;
            }
        }
        return new Node(position, subtree(position), depth, parent, siblings(position + 1, ends[position]));
    }

    /** Returns the members without a parent. */
    public List<String> top() {
        return siblings(0, size());
    }

    private List<String> siblings(int first, int end) {
        List<String> names = new ArrayList<>();
        for (int position = first; position < end; position = ends[position])
            names.add(peer(position).name());
        return names;
    }

    /** Returns the members at all other positions, sorted. */
    public List<String> namesExcept(BitSet excluded) {
        return IntStream.range(0, size())
                .filter(index -> !excluded.get(positions[index]))
                .mapToObj(index -> peers.get(index).name())
                .toList();
    }

    @Override
    public List<String> components() {
        return IntStream.range(0, size())
                .mapToObj(position -> peer(position).name())
                .toList();
    }

    @Override
    public String toString() {
        return "tree of " + size();
    }
}
