package dev.grapevine.inspect.serf;

import dev.grapevine.serf.memberlist.PushPull;
import dev.grapevine.serf.memberlist.PushPull.NodeState;
import dev.grapevine.serf.msgpack.MalformedMessageException;
import dev.grapevine.serf.types.Bytes;
import dev.grapevine.serf.wire.PushPullState;
import dev.grapevine.serf.wire.SerfMessage;
import dev.grapevine.serf.wire.TagCodec;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * What one Serf member reports in a push/pull.
 *
 * @param clock its Lamport clock of joins and leaves, which goes back only if it restarts without its snapshot
 * @param members by name
 * @param events its buffer of user events, oldest first
 */
public record SerfState(long clock, Map<String, Member> members, List<PushPullState.Slot> events) {
    private static final List<String> STATUSES = List.of("alive", "suspect", "failed", "left");

    /** A member. Its address and tags are no longer gossiped about a minute after it has failed or left. */
    public record Member(String status, @Nullable InetSocketAddress address, Map<String, String> tags) {}

    static SerfState of(PushPull state) throws IOException {
        PushPullState serf = serfPart(state);
        Set<String> left = new HashSet<>(serf.leftMembers());
        Map<String, Member> members = new TreeMap<>();
        // memberlist soon drops a dead node, but Serf keeps its Lamport time for as long as `serf members` lists it.
        for (String name : serf.statusLTimes().keySet())
            members.put(name, new Member(left.contains(name) ? "left" : "failed", null, Map.of()));
        for (NodeState node : state.nodes()) {
            Bytes ip = node.addr();
            if (ip == null || (ip.size() != 4 && ip.size() != 16)) members.remove(node.name()); // relayed unchecked
            else
                members.put(
                        node.name(),
                        new Member(
                                status(node, left, serf.statusLTimes().keySet()),
                                new InetSocketAddress(InetAddress.getByAddress(ip.array()), node.port()),
                                new TreeMap<>(TagCodec.decode(node.meta()))));
        }
        List<PushPullState.Slot> events = new ArrayList<>(serf.events());
        events.removeIf(slot -> slot == null || slot.events() == null);
        events.sort(Comparator.comparing(PushPullState.Slot::lTime));
        return new SerfState(serf.lTime(), members, events);
    }

    /** Other programs use memberlist without Serf, often on the same port, and send a state of their own or none. */
    private static PushPullState serfPart(PushPull state) {
        try {
            PushPullState serf = SerfMessage.decode(state.userState(), PushPullState.class);
            if (serf != null) return serf;
        } catch (MalformedMessageException e) {
            // It only begins like Serf's.
        }
        return new PushPullState(0, 0, 0, Map.of(), List.of(), List.of());
    }

    private static String status(NodeState node, Set<String> left, Set<String> listedBySerf) {
        if (node.state() < 0 || node.state() >= STATUSES.size()) return "unknown";
        // After `force-leave -prune` of a live member, only memberlist still knows it.
        if (node.state() == 0 && !listedBySerf.isEmpty() && !listedBySerf.contains(node.name())) return "unknown";
        // Serf reports a dead member as left if it announced a leave.
        return node.state() == 2 && left.contains(node.name()) ? "left" : STATUSES.get((int) node.state());
    }

    String statusOf(String name) {
        Member member = members.get(name);
        return member == null ? "unknown" : member.status();
    }

    String addressOf(String name) {
        Member member = members.get(name);
        return format(member == null ? null : member.address());
    }

    /** Returns whether the member still gossips with {@code name}. */
    boolean gossipsWith(String name) {
        return statusOf(name).equals("alive") || statusOf(name).equals("suspect");
    }

    public static String format(@Nullable InetSocketAddress address) {
        return address == null ? "" : address.toString().replaceFirst("^.*/", "");
    }
}
