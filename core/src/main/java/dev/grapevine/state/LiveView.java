package dev.grapevine.state;

import dev.grapevine.core.Address;
import dev.grapevine.membership.Member;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;

/** The live members in name order. A set of members is a bitmap over this order. */
final class LiveView {
    static final LiveView EMPTY = new LiveView(List.of(), 0, 0);

    private final List<Member> members;
    private final int selfIndex;
    private final long hash;

    /** Creates the view from the live members, ascending by name, and a hash of their names and generations. */
    LiveView(List<Member> live, int selfIndex, long hash) {
        this.members = new ArrayList<>(live);
        this.selfIndex = selfIndex;
        this.hash = hash;
    }

    int size() {
        return members.size();
    }

    long hash() {
        return hash;
    }

    /** Returns this node's bit. */
    int selfIndex() {
        return selfIndex;
    }

    /** Returns the address of the member {@code distance} positions after this node, wrapping around. */
    Address after(int distance) {
        return members.get((selfIndex + distance) % size()).address();
    }

    /** Returns whether this node and the {@code count} members after it are in the set. */
    boolean containsSubtree(int count, BitSet bits) {
        for (int i = 0; i <= count; i++) if (!bits.get((selfIndex + i) % size())) return false;
        return true;
    }

    List<String> names() {
        return members.stream().map(Member::name).toList();
    }

    boolean isFull(BitSet bits) {
        return bits.cardinality() == size();
    }

    /** Translates a bitmap of an earlier view to this one. Members that restarted lose their bit. */
    BitSet remap(LiveView earlier, BitSet bits) {
        BitSet remapped = new BitSet();
        for (int i = 0, earlierIndex = 0; i < size(); i++) {
            Member member = members.get(i);
            while (earlierIndex < earlier.size()
                    && earlier.members.get(earlierIndex).name().compareTo(member.name()) < 0) earlierIndex++;
            if (earlierIndex == earlier.size()) break;
            Member previous = earlier.members.get(earlierIndex);
            if (previous.name().equals(member.name())
                    && previous.generation() == member.generation()
                    && bits.get(earlierIndex)) remapped.set(i);
        }
        return remapped;
    }
}
