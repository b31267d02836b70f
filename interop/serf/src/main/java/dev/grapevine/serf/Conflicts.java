package dev.grapevine.serf;

import dev.grapevine.core.Address;
import dev.grapevine.serf.memberlist.NodeAddress;
import dev.grapevine.serf.memberlist.Versions;
import dev.grapevine.serf.msgpack.Bytes;
import dev.grapevine.serf.msgpack.MalformedMessageException;
import dev.grapevine.serf.msgpack.Records;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Decides between two nodes that use one name. The other members vote. The loser goes quiet
 * until the name is free; in the reference it stops. Source: hashicorp/serf, serf/serf.go, handleNodeConflict and resolveNodeConflict.
 */
final class Conflicts implements Queries.Listener {
    static final String QUERY = "_serf_conflict";
    private static final long RETRY_NANOS = 5_000_000_000L;

    private final SerfContext context;
    private boolean voting;
    private boolean waiting;
    private @Nullable NodeAddress rival;
    private int responses;
    private int matching;
    private long conflictsSeen;

    Conflicts(SerfContext context) {
        this.context = context;
    }

    void onConflict(Node known, NodeAddress claimed) {
        boolean ours = context.isSelf(known.name);
        context.publish(new SerfEvent.NameConflict(known.name, known.address, claimed, ours));
        if (!ours) {
            context.warn("Name conflict for '" + known.name + "' both " + known.address + " and " + claimed
                    + " are claiming");
            return;
        }
        conflictsSeen++;
        rival = claimed;
        if (voting || waiting || !context.settings.resolveConflicts) return;
        context.notice(
                SerfEvent.Severity.ERR,
                "serf",
                "Node name conflicts with another node at " + claimed
                        + ". Names must be unique! (Resolution enabled: true)");
        responses = 0;
        matching = 0;
        SerfCommand.Query query = SerfCommand.Query.toAll(QUERY, Bytes.utf8(context.settings.name));
        voting = context.queries.ask(query, this, key -> {}) == null;
    }

    @Override
    public void onResponse(QueryKey key, String from, @Nullable Bytes payload) {
        try {
            SerfMessage.ConflictResponse known = SerfMessage.decode(payload, SerfMessage.ConflictResponse.class);
            if (known == null) return;
            responses++;
            NodeAddress address = known.name().isEmpty() ? null : NodeAddress.of(known.addr(), known.port());
            if (address != null && address.address().equals(context.settings.address.address())) matching++;
        } catch (MalformedMessageException e) {
            context.warn("Failed to decode conflict query response from " + from);
        }
    }

    @Override
    public void onDone(QueryKey key) {
        voting = false;
        boolean kept = matching >= responses / 2 + 1;
        NodeAddress other = Objects.requireNonNull(rival);
        // Nobody voted. Two agents of the reference would both stop. Here the node with the lower address stays.
        if (responses == 0) kept = context.settings.address.address().compareTo(other.address()) < 0;
        context.publish(new SerfEvent.ConflictResolved(matching, responses, kept));
        String count = " in name conflict resolution [" + matching + " / " + responses + "]";
        if (kept) {
            context.info("majority" + count);
            return;
        }
        context.warn("minority" + count + ", waiting");
        waiting = true;
        context.memberlist.quiet(true);
        publishWaiting(other);
        context.timers.set(Timer.Only.NAME_RETRY, context.now() + RETRY_NANOS);
    }

    private void publishWaiting(NodeAddress holder) {
        context.publish(new SerfEvent.WaitingForName(
                holder, "the node at " + holder + " to leave, or to be seen failed by the others"));
    }

    /** Exchanges state with a random member, to see whether that member still knows our name at another address. */
    void retry() {
        if (!waiting) return;
        context.timers.set(Timer.Only.NAME_RETRY, context.now() + RETRY_NANOS);
        List<Address> known = new ArrayList<>();
        for (MemberTable.Entry entry : context.members.all())
            if (!context.isSelf(entry.name) && !entry.isGone()) known.add(entry.address.address());
        if (known.isEmpty()) return;
        long before = conflictsSeen;
        context.exchanger.join(known.get(context.random.nextInt(known.size())), error -> {
            if (error != null || !waiting) return;
            NodeAddress holder = rival;
            if (conflictsSeen > before && holder != null) {
                publishWaiting(holder);
                return;
            }
            waiting = false;
            context.timers.cancel(Timer.Only.NAME_RETRY);
            context.memberlist.quiet(false);
            Node self = context.nodes.get(context.settings.name);
            context.rules.announce(self == null ? null : self.meta, null);
            context.publish(new SerfEvent.NameRegained());
        });
    }

    /** Our vote: our own entry for the disputed name; null if the name is ours. */
    @Nullable
    Bytes vote(SerfMessage.Query query) {
        Bytes payload = query.payload();
        if (payload == null || payload.text().equals(context.settings.name)) return null;
        MemberTable.Entry entry = context.members.get(payload.text());
        if (entry == null)
            return Records.empty(SerfMessage.ConflictResponse.class).encoded();
        Versions v = entry.versions;
        return new SerfMessage.ConflictResponse(
                        entry.name,
                        entry.address.ip(),
                        entry.address.port(),
                        entry.tags,
                        entry.status.ordinal(),
                        v.protocolMin(),
                        v.protocolMax(),
                        v.protocolCur(),
                        v.delegateMin(),
                        v.delegateMax(),
                        v.delegateCur())
                .encoded();
    }
}
