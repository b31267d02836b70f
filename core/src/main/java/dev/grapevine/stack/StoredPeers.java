package dev.grapevine.stack;

import dev.grapevine.membership.Member;
import dev.grapevine.membership.Status;
import dev.grapevine.swim.KnownPeer;
import dev.grapevine.swim.Membership;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * The peers that a node keeps in its data directory. After a restart it joins through them, and their number tells it
 * whether it is in a minority. So the list grows at once, but shrinks only to a majority that has lasted.
 */
final class StoredPeers {
    // Enough to join through. Without persisted state nothing relies on their number, and big simulations need the
    // memory.
    private static final int MAX_PEERS_WITHOUT_STATE = 256;
    private static final long BATCH_NANOS = 1_000_000_000L; // so that a burst of changes is one write
    // Until then, a scale-in may be the beginning of a stop of all members, which will all come back.
    private static final long SHRINK_DELAY_NANOS = 60_000_000_000L;
    private static final long NEVER = Long.MAX_VALUE;

    private final Membership membership;
    private final int maxPeers;
    private final Set<String> unmet; // stored before the start, and not heard of at any update
    private List<KnownPeer> peers;
    private long version; // of the member list at the last update
    private int fewestNames; // that it has had since it became shorter than the stored list
    private long updateNanos = NEVER;
    private long shrinkNanos = NEVER;

    StoredPeers(NodeSettings settings, Membership membership) {
        peers = settings.knownPeers();
        unmet = new TreeSet<>(names(peers));
        maxPeers = settings.protocols().persistState() ? Integer.MAX_VALUE : MAX_PEERS_WITHOUT_STATE;
        this.membership = membership;
    }

    List<KnownPeer> list() {
        return peers;
    }

    /** Returns the names of the peers that are still stored although this process has never heard of them, sorted. */
    List<String> unmet() {
        if (unmet.isEmpty()) return List.of();
        return unmet.stream().filter(name -> !membership.hasHeardOf(name)).toList();
    }

    long nextDeadlineNanos() {
        return Math.min(updateNanos, shrinkNanos);
    }

    /** Schedules an update if the member list has changed. Called after every input. */
    void noteChanges(long nowNanos) {
        if (membership.version() != version && updateNanos == NEVER)
            updateNanos =
                    nowNanos + Math.max(BATCH_NANOS, NodeMachine.SNAPSHOT_NANOS_PER_MEMBER * membership.liveMembers());
    }

    /** Drops a peer that an operator has forced to leave. */
    void remove(String name) {
        peers = peers.stream().filter(peer -> !peer.name().equals(name)).toList();
        unmet.remove(name);
    }

    /** Takes over the member list if that is due. Returns whether the peers have changed. */
    boolean tick(long nowNanos) {
        if (nowNanos < nextDeadlineNanos()) return false;
        updateNanos = NEVER;
        version = membership.version();
        List<KnownPeer> next = listedPeers();
        Set<String> listed = names(next);
        int missing = names(peers).size() - listed.size();
        if (missing <= 0 || !knowsItsMajority()) shrinkNanos = NEVER;
        else if (shrinkNanos == NEVER || listed.size() < fewestNames) {
            shrinkNanos = nowNanos + SHRINK_DELAY_NANOS;
            fewestNames = listed.size();
        }
        if (nowNanos >= shrinkNanos) shrinkNanos = NEVER;
        else next.addAll(0, earlierPeers(missing, listed));
        if (!unmet.isEmpty()) unmet.retainAll(names(next));
        unmet.removeIf(membership::hasHeardOf);
        if (next.equals(peers)) return false;
        peers = List.copyOf(next);
        return true;
    }

    private List<KnownPeer> listedPeers() {
        List<KnownPeer> listed = new ArrayList<>();
        String self = membership.self().name();
        for (Member member : membership.members()) {
            if (listed.size() >= maxPeers) break;
            if (member.status() != Status.LEFT && !member.name().equals(self)) listed.addAll(KnownPeer.of(member));
        }
        return listed;
    }

    /** With a partial view or in a name conflict, the member list does not show the cluster's size. */
    private boolean knowsItsMajority() {
        return membership.liveMembers() > membership.failedMembers()
                && membership.awaitedPeers().isEmpty()
                && !membership.hasPartialView()
                && membership.conflictingMember() == null;
    }

    /** Returns the addresses of so many stored peers that are no longer listed. */
    private List<KnownPeer> earlierPeers(int count, Set<String> listed) {
        Set<String> kept = new HashSet<>(); // never iterated
        for (KnownPeer peer : peers) if (kept.size() < count && !listed.contains(peer.name())) kept.add(peer.name());
        return peers.stream().filter(peer -> kept.contains(peer.name())).toList();
    }

    private static Set<String> names(List<KnownPeer> peers) {
        Set<String> names = new HashSet<>(); // never iterated
        for (KnownPeer peer : peers) names.add(peer.name());
        return names;
    }
}
