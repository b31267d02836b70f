package dev.grapevine.coordination.engine;

import dev.grapevine.ring.OwnerTable;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;

/**
 * Requests outside of any epoch, which therefore need no quorum. Each has one response, and is not repeated. They travel in
 * frames of the epoch 0, one at a time to each member.
 */
final class DirectCalls {
    static final long EPOCH = 0;

    private static final long PROBE_INTERVAL_NANOS = 250_000_000;

    private static final class Peer {
        final List<GroupMessage> unsent = new ArrayList<>();
        boolean isCalling;
        boolean hasFailed;
        long calledNanos;
    }

    private final Group group;
    private final Map<String, Peer> peers = new LinkedHashMap<>(); // but not those that have answered everything
    private OwnerTable owners = OwnerTable.EMPTY;

    DirectCalls(Group group) {
        this.group = group;
    }

    /** Returns the owners of the epoch or, without a lease, those that follow from the member list. */
    OwnerTable owners() {
        return owners;
    }

    void setOwners(OwnerTable next) {
        owners = next;
        peers.entrySet().removeIf(peer -> peer.getValue().hasFailed && !isOwner(peer.getKey()));
    }

    boolean isOwner(String member) {
        return owners.participants().stream().anyMatch(owner -> owner.name().equals(member));
    }

    void send(String member, GroupMessage request) {
        peers.computeIfAbsent(member, name -> new Peer()).unsent.add(request);
    }

    /** Finds out whether a member is {@linkplain #isSilent silent}, unless a call is doing that. */
    void probe(String member) {
        if (!member.equals(group.self) && !peers.containsKey(member)) send(member, new GroupMessage.Sync());
    }

    /** Returns whether a member has left a request unanswered for this long. It is then probed until it answers. */
    boolean isSilent(String member, long nanos) {
        Peer peer = peers.get(member);
        if (peer == null) return false;
        long waitedNanos = group.nowNanos - peer.calledNanos;
        if (peer.hasFailed && !peer.isCalling && peer.unsent.isEmpty() && waitedNanos >= PROBE_INTERVAL_NANOS)
            peer.unsent.add(new GroupMessage.Sync());
        return peer.hasFailed || peer.isCalling && waitedNanos >= nanos;
    }

    /** Starts the calls that are due. A call of {@link #onCallEnded} must follow each. */
    void flush(BiConsumer<String, Frame> call) {
        peers.forEach((member, peer) -> {
            if (peer.isCalling || peer.unsent.isEmpty()) return;
            List<GroupMessage> batch = peer.unsent.subList(0, Math.min(peer.unsent.size(), Frame.MAX_MESSAGES));
            peer.isCalling = true;
            peer.calledNanos = group.nowNanos;
            call.accept(member, new Frame(EPOCH, 0, 0, List.copyOf(batch)));
            batch.clear();
        });
    }

    void onCallEnded(String member, boolean wasAnswered) {
        Peer peer = peers.get(member);
        if (peer == null) return;
        peer.isCalling = false;
        peer.hasFailed = !wasAnswered;
        if (!wasAnswered) peer.unsent.clear();
        else if (peer.unsent.isEmpty()) peers.remove(member);
    }
}
