package dev.grapevine.caffeine;

import dev.grapevine.Codec;
import dev.grapevine.Grapevine;
import dev.grapevine.NodeState;
import dev.grapevine.membership.Evidence;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.ProbeResult;
import dev.grapevine.membership.Status;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The failed members whose process has most likely ended, because their host refused a connection or another member has
 * their address. The member list does not carry that evidence, so each node repeats what it knows in its node state, for
 * those that join later or were away. Not thread-safe.
 */
final class Crashes {
    /** The key in node state, which all caches of a node share. */
    static final String KEY = "grapevine.crashed";

    private final Grapevine node;
    private final NodeState<String> state;
    private final Map<String, String> failures = new TreeMap<>(); // IDs by member

    Crashes(Grapevine node) {
        this.node = node;
        this.state = node.state().nodeState(Codec.STRING);
    }

    boolean contains(String member) {
        return failures.containsKey(member);
    }

    /** Takes note of a member's status, and of the evidence for it. */
    void onStatus(Member member, Evidence evidence) {
        String name = member.name();
        if (member.status() != Status.FAILED) forget(name);
        else if (hasEnded(member, evidence)) {
            failures.put(name, idOf(member));
            publish();
        } else if (!idOf(member).equals(failures.get(name))) forget(name);
    }

    private boolean hasEnded(Member member, Evidence evidence) {
        if (evidence.observations().stream().anyMatch(probe -> probe.result() == ProbeResult.REFUSED)) return true;
        for (Member other : node.members()) {
            boolean isSuccessor = other.isLive()
                    && !other.name().equals(member.name())
                    && other.address().equals(member.address());
            if (isSuccessor || lists(state.get(other.name(), KEY).orElse(""), member)) return true;
        }
        return false;
    }

    /** Looks at the members that failed before this object existed. Waits for the event loop. */
    void catchUp() {
        for (Member member : node.members()) {
            if (member.status() != Status.FAILED || contains(member.name())) continue;
            List<Evidence> history = node.why(member.name());
            if (!history.isEmpty() && history.getLast().status() == Status.FAILED) onStatus(member, history.getLast());
        }
    }

    /** Takes note of another node's value of {@link #KEY}. */
    void onReport(String value) {
        int known = failures.size();
        for (Member member : node.members())
            if (member.status() == Status.FAILED && lists(value, member)) failures.put(member.name(), idOf(member));
        if (failures.size() > known) publish();
    }

    void forget(String member) {
        if (failures.remove(member) != null) publish();
    }

    private void publish() {
        String value = String.join(" ", failures.values());
        if (!value.equals(state.get(node.name(), KEY).orElse(""))) state.put(KEY, value);
    }

    private static boolean lists(String value, Member member) {
        return !value.isEmpty() && List.of(value.split(" ", -1)).contains(idOf(member));
    }

    private static String idOf(Member member) {
        return member.name().hashCode() + "/" + member.generation() + "/" + member.incarnation();
    }
}
