package dev.grapevine.ring;

import dev.grapevine.core.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent.Kind;
import dev.grapevine.membership.MembershipEvent.MemberChanged;
import dev.grapevine.membership.Status;
import dev.grapevine.ring.Configuration.Entry;
import dev.grapevine.ring.Configuration.Process;
import dev.grapevine.ring.RingMembers.Live;
import dev.grapevine.ring.RingMessage.Departed;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Which processes of the configuration are known to have stopped for good, so that a recovery need not wait for them. */
final class DepartedProcesses {
    private final Map<String, Address> lastAddresses = new TreeMap<>(); // of processes that are not live
    private final Set<Long> departed = new TreeSet<>();
    private Configuration current = Configuration.NONE;
    private List<Process> processes = List.of(); // its voters and entries

    void onConfiguration(Configuration next) {
        current = next;
        processes = Stream.concat(
                        next.voters().stream(), next.entries().stream().map(Entry::process))
                .toList();
        if (!departed.isEmpty()) departed.retainAll(ids(this::contains));
        lastAddresses.keySet().removeIf(name -> !hasProcess(name));
    }

    /** Notes members that left or were forced to. One that was reaped or unlisted may only be partitioned. */
    void onMemberChanged(MemberChanged change) {
        Member member = change.member();
        if (change.kind() == Kind.LEFT && !change.evidence().source().isEmpty()) add(member.name());
        // Another member at its address proves the end of a process, even after the member list has dropped it.
        if (member.status() == Status.ALIVE)
            lastAddresses.forEach((name, address) -> {
                if (address.equals(member.address()) && !name.equals(member.name())) add(name);
            });
        if (member.isLive()) lastAddresses.remove(member.name());
        else if (hasProcess(member.name())) lastAddresses.put(member.name(), member.address());
    }

    private boolean hasProcess(String name) {
        return current.indexOf(name) >= 0
                || current.voters().stream().anyMatch(voter -> voter.name().equals(name));
    }

    /** Notes that this member has stopped for good. Returns whether the configuration has it. */
    boolean add(String name) {
        List<Long> ids = ids(process -> process.name().equals(name));
        departed.addAll(ids);
        return !ids.isEmpty();
    }

    void onDeparted(Departed message) {
        Set<Long> reported = new TreeSet<>(message.processes());
        departed.addAll(ids(process -> reported.contains(process.id())));
    }

    boolean contains(Process process) {
        return departed.contains(process.id());
    }

    /** Returns the members of the configuration that are not known to have stopped for good. */
    List<String> remaining() {
        return processes.stream()
                .filter(process -> !contains(process))
                .map(Process::name)
                .distinct()
                .toList();
    }

    private List<Long> ids(Predicate<Process> filter) {
        return processes.stream().filter(filter).map(Process::id).toList();
    }

    /** Tells a random member, since it may have joined later or missed it. */
    void gossip(RingMembers members, RingContext context) {
        Live peer = departed.isEmpty() ? null : members.randomPeer(context);
        if (peer != null) context.send(peer.name(), new Departed(List.copyOf(departed)));
    }
}
