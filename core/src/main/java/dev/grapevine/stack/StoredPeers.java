package dev.grapevine.stack;

import dev.grapevine.membership.Member;
import dev.grapevine.membership.Status;
import dev.grapevine.swim.KnownPeer;
import dev.grapevine.swim.Membership;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * The peers that a node keeps in its data directory. After a restart it joins through them, and their number tells it
 * whether it is in a minority. So the list gets shorter only in a majority, or by an operator's command.
 */
final class StoredPeers {
    private static final int MAX_PEERS = 256;

    private final Membership membership;
    private List<KnownPeer> peers;
    private long version; // of the member list at the last update

    StoredPeers(List<KnownPeer> peers, Membership membership) {
        this.peers = peers;
        this.membership = membership;
    }

    List<KnownPeer> list() {
        return peers;
    }

    /** Returns whether the member list has changed since the last update. */
    boolean isStale() {
        return membership.version() != version;
    }

    /** Drops a peer that an operator has forced to leave. */
    void remove(String name) {
        peers = peers.stream().filter(peer -> !peer.name().equals(name)).toList();
    }

    /** Takes over the member list. Returns whether that has changed the peers. */
    boolean update() {
        version = membership.version();
        List<KnownPeer> next = new ArrayList<>();
        String self = membership.self().name();
        for (Member member : membership.members()) {
            if (next.size() >= MAX_PEERS) break;
            if (member.status() != Status.LEFT && !member.name().equals(self)) next.addAll(KnownPeer.of(member));
        }
        if (!membership.awaitedPeers().isEmpty() || membership.liveMembers() <= membership.failedMembers())
            next.addAll(0, padding(next));
        if (next.equals(peers)) return false;
        peers = List.copyOf(next);
        return true;
    }

    /** Returns as many of the earlier peers as keep the number of names from falling. */
    private List<KnownPeer> padding(List<KnownPeer> members) {
        Set<String> listed = names(members);
        int missing = names(peers).size() - listed.size();
        Set<String> kept = new HashSet<>();
        for (KnownPeer peer : peers) if (kept.size() < missing && !listed.contains(peer.name())) kept.add(peer.name());
        return peers.stream().filter(peer -> kept.contains(peer.name())).toList();
    }

    private static Set<String> names(List<KnownPeer> peers) {
        Set<String> names = new HashSet<>(); // never iterated
        for (KnownPeer peer : peers) names.add(peer.name());
        return names;
    }
}
