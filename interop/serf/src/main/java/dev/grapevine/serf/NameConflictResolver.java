package dev.grapevine.serf;

import dev.grapevine.core.Address;
import dev.grapevine.serf.msgpack.MalformedMessageException;
import dev.grapevine.serf.msgpack.RecordCodec;
import dev.grapevine.serf.types.Bytes;
import dev.grapevine.serf.types.NodeAddress;
import dev.grapevine.serf.types.Versions;
import dev.grapevine.serf.wire.SerfMessage;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Resolves a name conflict by a vote of the other members. The loser goes passive until the name is free, whereas Serf
 * shuts down. Source: hashicorp/serf, serf/serf.go, handleNodeConflict and resolveNodeConflict.
 */
final class NameConflictResolver implements QueryHandler.Listener {
    static final String QUERY = "_serf_conflict";
    private static final long RETRY_NANOS = 5_000_000_000L;

    private final SerfContext context;
    private boolean voting;
    private boolean waiting;
    private @Nullable NodeAddress conflictingAddress;
    private int responses;
    private int matching;
    private long conflictsSeen;

    NameConflictResolver(SerfContext context) {
        this.context = context;
    }

    void onConflict(Node existing, NodeAddress claimed) {
        boolean local = context.isSelf(existing.name);
        context.publish(new SerfEvent.NameConflict(existing.name, existing.address, claimed, local));
        if (!local) {
            context.warn("Name conflict for '" + existing.name + "' both " + existing.address + " and " + claimed
                    + " are claiming");
            return;
        }
        conflictsSeen++;
        conflictingAddress = claimed;
        if (voting || waiting || !context.settings.resolveConflicts) return;
        context.log(
                SerfEvent.LogLevel.ERR,
                "serf",
                "Node name conflicts with another node at " + claimed
                        + ". Names must be unique! (Resolution enabled: true)");
        responses = 0;
        matching = 0;
        SerfCommand.Query query = SerfCommand.Query.toAll(QUERY, Bytes.utf8(context.settings.name));
        voting = context.queries.send(query, this, key -> {}) == null;
    }

    @Override
    public void onResponse(QueryKey key, String from, @Nullable Bytes payload) {
        try {
            SerfMessage.ConflictResponse response = SerfMessage.decode(payload, SerfMessage.ConflictResponse.class);
            if (response == null) return;
            responses++;
            NodeAddress address = response.name().isEmpty() ? null : NodeAddress.of(response.addr(), response.port());
            if (address != null && address.address().equals(context.settings.address.address())) matching++;
        } catch (MalformedMessageException e) {
            context.warn("Failed to decode conflict query response from " + from);
        }
    }

    @Override
    public void onDone(QueryKey key) {
        voting = false;
        boolean kept = matching >= responses / 2 + 1;
        NodeAddress other = Objects.requireNonNull(conflictingAddress);
        // No votes. Two Serf agents would both shut down; here the lower address wins.
        if (responses == 0) kept = context.settings.address.address().compareTo(other.address()) < 0;
        context.publish(new SerfEvent.ConflictResolved(matching, responses, kept));
        String count = " in name conflict resolution [" + matching + " / " + responses + "]";
        if (kept) {
            context.info("majority" + count);
            return;
        }
        context.warn("minority" + count + ", waiting");
        waiting = true;
        context.memberlist.setPassive(true);
        publishWaiting(other);
        context.timers.set(Timer.Singleton.NAME_RETRY, context.now() + RETRY_NANOS);
    }

    private void publishWaiting(NodeAddress holder) {
        context.publish(new SerfEvent.WaitingForName(
                holder, "the node at " + holder + " to leave, or to be seen failed by the others"));
    }

    /** Runs a push/pull with a random member to check whether our name is still registered at another address. */
    void retry() {
        if (!waiting) return;
        context.timers.set(Timer.Singleton.NAME_RETRY, context.now() + RETRY_NANOS);
        List<Address> peers = new ArrayList<>();
        for (MemberTable.Entry entry : context.members.all())
            if (!context.isSelf(entry.name) && !entry.isGone()) peers.add(entry.address.address());
        if (peers.isEmpty()) return;
        long conflictsBefore = conflictsSeen;
        context.streams.join(peers.get(context.random.nextInt(peers.size())), error -> {
            if (error != null || !waiting) return;
            NodeAddress holder = conflictingAddress;
            if (conflictsSeen > conflictsBefore && holder != null) {
                publishWaiting(holder);
                return;
            }
            waiting = false;
            context.timers.cancel(Timer.Singleton.NAME_RETRY);
            context.memberlist.setPassive(false);
            Node self = context.nodes.get(context.settings.name);
            context.rules.announce(self == null ? null : self.meta, null);
            context.publish(new SerfEvent.NameRegained());
        });
    }

    /** Returns our vote, which is our entry for the disputed name, or null if it is the local node's name. */
    @Nullable
    Bytes vote(SerfMessage.Query query) {
        Bytes payload = query.payload();
        if (payload == null || payload.asString().equals(context.settings.name)) return null;
        MemberTable.Entry entry = context.members.get(payload.asString());
        if (entry == null)
            return RecordCodec.empty(SerfMessage.ConflictResponse.class).encode();
        Versions versions = entry.versions;
        return new SerfMessage.ConflictResponse(
                        entry.name,
                        entry.address.ip(),
                        entry.address.port(),
                        entry.tags,
                        entry.status.ordinal(),
                        versions.protocolMin(),
                        versions.protocolMax(),
                        versions.protocolCur(),
                        versions.delegateMin(),
                        versions.delegateMax(),
                        versions.delegateCur())
                .encode();
    }
}
