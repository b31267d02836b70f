package dev.grapevine.state;

import dev.grapevine.core.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.state.StateMessage.OriginVersion;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Up to which version each live member has acknowledged this node's writes, like Raft's {@code matchIndex}. Acks are
 * cumulative. Followers send them with each pull, and other members when a watch asks.
 */
final class AckedVersions {
    private final ReplicaContext context;
    private final Watches watches;
    private final Map<Long, long[]> byOrigin = new LinkedHashMap<>(); // by hash, then by index in the view

    AckedVersions(ReplicaContext context, Watches watches) {
        this.context = context;
        this.watches = watches;
    }

    void onPull(StateMessage.Pull pull) {
        Member sender = context.members.writer(Origin.writer(pull.sender()));
        int index = sender == null ? -1 : context.view.indexOf(sender);
        if (index < 0) return;
        for (OriginVersion acked : pull.versions()) {
            OriginLog log = context.isLocalOrigin(acked.origin()) ? context.store.logs.get(acked.origin()) : null;
            if (log != null && acked.outOfOrderHash() == 0 && acked.version() <= log.complete)
                onAck(log.origin, index, acked.version());
        }
    }

    /** Asks the members that have not acknowledged this version; the {@code deferred} ones only if the others do not suffice. */
    Watches.Watch ask(Origin origin, long version, BitSet deferred) {
        return watches.start(VersionVector.of(origin, version), 0, membersWith(origin, version), deferred, acks -> {
            for (int i = acks.nextSetBit(0); i >= 0; i = acks.nextSetBit(i + 1)) onAck(origin, i, version);
        });
    }

    /** Returns all members except the {@code count} that have acknowledged most and are no followers; none if so many have not acknowledged anything. */
    BitSet allButFastest(Origin origin, int count, List<Address> followers) {
        BitSet others = new BitSet();
        long[] versions = byOrigin.getOrDefault(origin.hash(), new long[0]);
        List<Integer> candidates = new ArrayList<>();
        for (int i = 0; i < versions.length; i++)
            if (versions[i] > 0 && i != context.view.selfIndex() && !followers.contains(context.addressOf(i)))
                candidates.add(i);
        if (candidates.size() < count) return others;
        candidates.sort(Comparator.comparingLong(member -> -versions[member]));
        others.set(0, versions.length);
        for (int member : candidates.subList(0, count)) others.clear(member);
        return others;
    }

    private void onAck(Origin origin, int member, long version) {
        long[] versions = byOrigin.computeIfAbsent(origin.hash(), absent -> new long[context.view.size()]);
        versions[member] = Math.max(versions[member], version);
    }

    /** Returns the members of the view that are known to have this node's writes up to a version. */
    BitSet membersWith(Origin origin, long version) {
        BitSet members = new BitSet();
        members.set(context.view.selfIndex());
        if (version == 0) members.set(0, context.view.size());
        long[] versions = byOrigin.get(origin.hash());
        for (int i = 0; versions != null && i < versions.length; i++) if (versions[i] >= version) members.set(i);
        return members;
    }

    void onViewChanged(LiveView before) {
        byOrigin.keySet().removeIf(origin -> !context.isLocalOrigin(origin));
        byOrigin.replaceAll((origin, old) -> {
            long[] versions = new long[context.view.size()];
            for (int i = 0; i < old.length; i++) {
                int index = old[i] == 0 ? -1 : context.view.remap(before, i);
                if (index >= 0) versions[index] = old[i];
            }
            return versions;
        });
    }
}
