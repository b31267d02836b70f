package dev.grapevine.serf;

import dev.grapevine.coordinates.Coordinate;
import dev.grapevine.coordinates.engine.Vivaldi;
import dev.grapevine.core.Address;
import dev.grapevine.membership.Evidence;
import dev.grapevine.membership.Status;
import dev.grapevine.serf.msgpack.MalformedMessageException;
import dev.grapevine.serf.types.Bytes;
import dev.grapevine.serf.wire.PushPullState;
import dev.grapevine.serf.wire.SerfMessage;
import dev.grapevine.serf.wire.WireCoordinate;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Connects Serf to memberlist: supplies the data that memberlist sends and handles what it receives. Source:
 * hashicorp/serf, serf/delegate.go and the other delegates.
 */
final class SerfDelegate {
    /** Any peer can make up members, and each one is retained for a day. */
    static final int MAX_MEMBERS = 100_000;

    static final int MAX_DEPTH = 4096;
    private static final int WARN_DEPTH = 128;
    private static final int NEW_MEMBER_ROUNDS = 5;

    private final SerfContext context;
    private final Vivaldi vivaldi;
    private final Map<String, Coordinate> coordinates = new LinkedHashMap<>();
    private final Map<Address, NewMember> newMembers = new LinkedHashMap<>(); // oldest first
    private final CoordinateThrottle coordinateThrottle = new CoordinateThrottle();

    /**
     * A member that has just joined. It may still be reading the join response, which tells it which events to ignore
     * as old. Until then it would treat old events as new, so they are not gossiped to it.
     *
     * @param oldEvents the number of events queued before it joined
     */
    private record NewMember(long oldEvents, long untilNanos) {}

    SerfDelegate(SerfContext context) {
        this.context = context;
        this.vivaldi = new Vivaldi(context.random);
    }

    long broadcastsToSkip(Address to, BroadcastQueue queue) {
        NewMember newMember = queue == context.eventQueue ? newMembers.get(to) : null;
        return newMember != null && context.now() < newMember.untilNanos ? newMember.oldEvents : 0;
    }

    Bytes localState(boolean join) {
        Map<String, Long> statusLTimes = new LinkedHashMap<>();
        List<String> left = new ArrayList<>();
        for (MemberTable.Entry entry : context.members.all()) {
            // Peers treat these times as join intents. With the time of a leave intent that is still in flight, a peer
            // would drop that intent and later report a failure.
            boolean leaving = entry.status == MemberStatus.LEAVING;
            statusLTimes.put(entry.name, leaving ? Math.max(0, entry.statusLTime - 1) : entry.statusLTime);
            // The time is that of the member's last intent. If that was a join, the peer would infer an even later
            // leave.
            if (entry.status == MemberStatus.LEFT && !entry.rejoining) left.add(entry.name);
        }
        return new PushPullState(
                        context.memberClock.time(),
                        context.eventClock.time(),
                        context.queryClock.time(),
                        statusLTimes,
                        left,
                        context.events.slots())
                .encode();
    }

    BooleanSupplier mergeRemoteState(Bytes bytes, boolean join, boolean isolated) {
        PushPullState state;
        try {
            state = (PushPullState) SerfMessage.decode(bytes);
        } catch (MalformedMessageException | ClassCastException e) {
            context.log(SerfEvent.LogLevel.ERR, "serf", "Failed to decode remote state: " + e.getMessage());
            return () -> false;
        }
        witness(context.memberClock, state.lTime());
        witness(context.eventClock, state.eventLTime());
        witness(context.queryClock, state.queryLTime());
        Set<String> left = new LinkedHashSet<>(state.leftMembers());
        for (String name : left) {
            long lTime = state.statusLTimes().getOrDefault(name, 0L);
            // Already known. Incrementing the time on every push/pull would also outrun the intents of a rejoining
            // member.
            if (context.members.isLeavingOrLeft(name)) continue;
            if (LamportClock.isValid(lTime)) onLeaveIntent(new SerfMessage.Leave(lTime + 1, name, false));
        }
        state.statusLTimes().forEach((name, lTime) -> {
            if (left.contains(name)) return;
            boolean isNew = context.members.onJoinIntent(new SerfMessage.Join(lTime, name));
            // We did not send this intent about us, so the peer may see us as leaving.
            if (isNew && context.isSelf(name) && !context.leaveCoordinator.isLeaving()) context.broadcastJoin(0);
        });
        if (join && context.joiner.ignoresOld() && LamportClock.isValid(state.eventLTime()))
            context.events.ignoreBefore(state.eventLTime());
        Iterator<PushPullState.Slot> slots = state.events().iterator();
        return () -> {
            if (slots.hasNext()) merge(slots.next(), isolated);
            return slots.hasNext();
        };
    }

    private void merge(PushPullState.Slot slot, boolean isolated) {
        for (PushPullState.BufferedEvent buffered : slot.events()) {
            SerfMessage.UserEvent event =
                    new SerfMessage.UserEvent(slot.lTime(), buffered.name(), buffered.payload(), false);
            // Rebroadcast, or after a partition the other side's events would spread only by push/pull, over minutes. A
            // node that has just joined only receives what the others already have, so it does not rebroadcast.
            if (context.events.receive(event) && !isolated) rebroadcast(event.encode());
        }
    }

    /** Gossips an event that fits in a packet. Larger events spread over TCP from the sender and by push/pull. */
    private void rebroadcast(Bytes event) {
        if (event.size() <= context.memberlist.maxUserBytes()) context.eventQueue.add(event, null, null);
    }

    private static void witness(LamportClock clock, long lTime) {
        if (lTime > 0 && LamportClock.isValid(lTime)) clock.witness(lTime - 1);
    }

    private boolean onLeaveIntent(SerfMessage.Leave leave) {
        return context.members.onLeaveIntent(
                leave, context.leaveCoordinator.isLeaving(), () -> context.broadcastJoin(0));
    }

    void onUserMessage(Bytes payload) {
        if (payload.size() == 0) return;
        SerfMessage message;
        try {
            message = SerfMessage.decode(payload);
        } catch (MalformedMessageException e) {
            context.warn("dropped a message: " + e.getMessage());
            return;
        }
        if (context.settings.debugLogging) logMessage(message);
        switch (message) {
            case SerfMessage.Leave leave -> {
                if (onLeaveIntent(leave)) context.intentQueue.add(payload, null, null);
            }
            case SerfMessage.Join join -> {
                if (context.members.onJoinIntent(join)) context.intentQueue.add(payload, null, null);
            }
            case SerfMessage.UserEvent event -> {
                if (context.events.receive(event)) rebroadcast(payload);
            }
            case SerfMessage.Query query -> {
                if (context.queries.receive(query)) context.queryQueue.add(payload, null, null);
            }
            case SerfMessage.QueryResponse response -> context.queries.onResponse(response);
            case SerfMessage.Relay relay -> context.queries.onRelay(relay);
            default -> {} // other messages are only valid inside a response or a push/pull
        }
        // Prune the queues immediately during a flood, without waiting for the periodic check.
        for (BroadcastQueue queue : context.queues) if (queue.size() > 2 * MAX_DEPTH) checkQueues();
    }

    /** Logs a received message in Serf's format. */
    private void logMessage(SerfMessage message) {
        String text = switch (message) {
            case SerfMessage.Leave leave -> "messageLeaveType: " + leave.node();
            case SerfMessage.Join join -> "messageJoinType: " + join.node();
            case SerfMessage.UserEvent event -> "messageUserEventType: " + event.name();
            case SerfMessage.Query query -> "messageQueryType: " + query.name();
            case SerfMessage.QueryResponse response -> "messageQueryResponseType: " + response.from();
            case SerfMessage.Relay relay ->
                "Relaying response to " + relay.header().destName();
            default -> "unexpected " + message.getClass().getSimpleName();
        };
        context.log(SerfEvent.LogLevel.DEBUG, "serf", text);
    }

    /** Bounds the queue depths. Source: hashicorp/serf, serf/serf.go, checkQueueDepth. */
    void checkQueues() {
        for (BroadcastQueue queue : context.queues) {
            String name = queue == context.intentQueue ? "Intent" : queue == context.eventQueue ? "Event" : "Query";
            if (queue.size() >= WARN_DEPTH) context.warn(name + " queue depth: " + queue.size());
            int dropped = queue.prune(MAX_DEPTH);
            if (dropped > 0) context.warn(name + " queue dropped " + dropped + " messages");
        }
    }

    @Nullable
    Bytes ackPayload(Address prober) {
        if (!context.settings.coordinates) return null;
        return coordinateThrottle.shouldSend(prober, vivaldi.coordinate())
                ? WireCoordinate.of(vivaldi.coordinate()).payload()
                : null;
    }

    void onPingComplete(Node node, long rttNanos, @Nullable Bytes payload) {
        if (!context.settings.coordinates) return;
        Coordinate other = WireCoordinate.read(payload);
        if (other == null || !vivaldi.update(node.name, other, rttNanos)) return;
        coordinates.put(node.name, other);
        coordinates.put(context.settings.name, vivaldi.coordinate());
    }

    @Nullable
    Coordinate coordinate(String node) {
        return context.isSelf(node) && context.settings.coordinates ? vivaldi.coordinate() : coordinates.get(node);
    }

    long coordinateResets() {
        return vivaldi.resets();
    }

    void removeCoordinate(String node) {
        coordinates.remove(node);
        vivaldi.remove(node);
    }

    boolean allows(String name) {
        return context.members.size() < MAX_MEMBERS || context.members.get(name) != null;
    }

    void onJoin(Node node) {
        for (Iterator<NewMember> oldest = newMembers.values().iterator();
                oldest.hasNext() && context.now() >= oldest.next().untilNanos; ) oldest.remove();
        long until = context.now() + NEW_MEMBER_ROUNDS * context.settings.timings.gossipNanos();
        newMembers.remove(node.address.address());
        newMembers.put(node.address.address(), new NewMember(context.eventQueue.totalQueued(), until));
        context.joiner.onJoined(node); // while the member table still has the old address
        context.members.onJoin(node);
    }

    void onSuspected(Node node, Evidence evidence) {
        context.publish(new SerfEvent.Suspected(node.name, evidence));
        if (context.isSelf(evidence.source()))
            context.log(
                    SerfEvent.LogLevel.INFO, "memberlist", "Suspect " + node.name + " has failed, no acks received");
    }

    void onRefuted(Node node) {
        String reason = node.name + " refuted the suspicion";
        Evidence evidence = context.evidence(Status.ALIVE, node.incarnation, node.name, reason);
        context.publish(new SerfEvent.Refuted(node.name, evidence));
    }
}
