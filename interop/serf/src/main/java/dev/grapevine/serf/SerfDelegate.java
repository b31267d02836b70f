package dev.grapevine.serf;

import dev.grapevine.coordinates.Coordinate;
import dev.grapevine.coordinates.Vivaldi;
import dev.grapevine.core.Address;
import dev.grapevine.membership.Evidence;
import dev.grapevine.membership.Status;
import dev.grapevine.serf.memberlist.NodeAddress;
import dev.grapevine.serf.msgpack.Bytes;
import dev.grapevine.serf.msgpack.MalformedMessageException;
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
 * Connects Serf to memberlist: provides what memberlist sends, and handles what it receives. Source: hashicorp/serf,
 * serf/delegate.go and its siblings.
 */
final class SerfDelegate {
    /** Any peer can invent members, and each takes memory for a day. */
    static final int MAX_MEMBERS = 100_000;

    static final int MAX_DEPTH = 4096;
    private static final int WARN_DEPTH = 128;
    private static final int NEWCOMER_ROUNDS = 5;

    private final SerfContext context;
    private final Vivaldi vivaldi;
    private final Map<String, Coordinate> coordinates = new LinkedHashMap<>();
    private final Map<Address, Newcomer> newcomers = new LinkedHashMap<>(); // oldest first
    private final AckCoordinates ackCoordinates = new AckCoordinates();

    /**
     * A member that has just appeared. It may still be reading the answer to its join, which says what events are too
     * old for it. Until then it would take old events for new ones, so it receives none.
     *
     * @param oldEvents how many events had been queued before
     */
    private record Newcomer(long oldEvents, long untilNanos) {}

    SerfDelegate(SerfContext context) {
        this.context = context;
        this.vivaldi = new Vivaldi(context.random);
    }

    long skipped(Address to, BroadcastQueue queue) {
        Newcomer newcomer = queue == context.eventQueue ? newcomers.get(to) : null;
        return newcomer != null && context.now() < newcomer.untilNanos ? newcomer.oldEvents : 0;
    }

    Bytes localState(boolean join) {
        Map<String, Long> statusLTimes = new LinkedHashMap<>();
        List<String> left = new ArrayList<>();
        for (MemberTable.Entry entry : context.members.all()) {
            // A peer reads these times as those of join intents. Given the time of a departure whose intent is still on
            // its way, the peer would drop that intent, and report a failure when the member goes.
            boolean leaving = entry.status == MemberStatus.LEAVING;
            statusLTimes.put(entry.name, leaving ? Math.max(0, entry.statusLTime - 1) : entry.statusLTime);
            // The time is that of the member's last intent. If that was a join, the peer would assume an even later
            // departure.
            if (entry.status == MemberStatus.LEFT && !entry.announced) left.add(entry.name);
        }
        return new PushPullState(
                        context.memberClock.time(),
                        context.eventClock.time(),
                        context.queryClock.time(),
                        statusLTimes,
                        left,
                        context.events.slots())
                .encoded();
    }

    BooleanSupplier mergeRemoteState(Bytes bytes, boolean join, boolean alone) {
        PushPullState state;
        try {
            state = (PushPullState) SerfMessage.decode(bytes);
        } catch (MalformedMessageException | ClassCastException e) {
            context.notice(SerfEvent.Severity.ERR, "serf", "Failed to decode remote state: " + e.getMessage());
            return () -> false;
        }
        witness(context.memberClock, state.lTime());
        witness(context.eventClock, state.eventLTime());
        witness(context.queryClock, state.queryLTime());
        Set<String> left = new LinkedHashSet<>(state.leftMembers());
        for (String name : left) {
            long lTime = state.statusLTimes().getOrDefault(name, 0L);
            // Not new. Besides, a time that grew with every exchange would outrun the intents of a member that comes
            // back.
            if (context.members.saidGoodbye(name)) continue;
            if (LamportClock.isSane(lTime)) leaveIntent(new SerfMessage.Leave(lTime + 1, name, false));
        }
        state.statusLTimes().forEach((name, lTime) -> {
            if (left.contains(name)) return;
            boolean isNew = context.members.joinIntent(new SerfMessage.Join(lTime, name));
            // This intent about us is not ours, so the peer may see us leaving.
            if (isNew && context.isSelf(name) && !context.departure.isLeaving()) context.announceJoin(0);
        });
        if (join && context.joiner.ignoresOld() && LamportClock.isSane(state.eventLTime()))
            context.events.ignoreBefore(state.eventLTime());
        Iterator<PushPullState.Slot> slots = state.events().iterator();
        return () -> {
            if (slots.hasNext()) merge(slots.next(), alone);
            return slots.hasNext();
        };
    }

    private void merge(PushPullState.Slot slot, boolean alone) {
        for (PushPullState.Recorded recorded : slot.events()) {
            SerfMessage.UserEvent event =
                    new SerfMessage.UserEvent(slot.lTime(), recorded.name(), recorded.payload(), false);
            // Otherwise events of the other half after a partition would spread by rare full exchanges alone, for
            // minutes. A node that has just arrived receives only what all others know, so it passes nothing on.
            if (context.events.receive(event) && !alone) passOn(event.encoded());
        }
    }

    /** Gossips an event that fits into a packet. A larger one spreads by the sender's streams and by full exchanges. */
    private void passOn(Bytes event) {
        if (event.size() <= context.memberlist.maxUserBytes()) context.eventQueue.add(event, null, null);
    }

    private static void witness(LamportClock clock, long lTime) {
        if (lTime > 0 && LamportClock.isSane(lTime)) clock.witness(lTime - 1);
    }

    private boolean leaveIntent(SerfMessage.Leave leave) {
        return context.members.leaveIntent(leave, context.departure.isLeaving(), () -> context.announceJoin(0));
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
        if (context.settings.tellDetails) logDetail(message);
        switch (message) {
            case SerfMessage.Leave leave -> {
                if (leaveIntent(leave)) context.intentQueue.add(payload, null, null);
            }
            case SerfMessage.Join join -> {
                if (context.members.joinIntent(join)) context.intentQueue.add(payload, null, null);
            }
            case SerfMessage.UserEvent event -> {
                if (context.events.receive(event)) passOn(payload);
            }
            case SerfMessage.Query query -> {
                if (context.queries.receive(query, true)) context.queryQueue.add(payload, null, null);
            }
            case SerfMessage.QueryResponse response -> context.queries.onResponse(response);
            case SerfMessage.Relay relay -> context.queries.onRelay(relay);
            default -> {} // the other messages travel only inside a response or an exchange
        }
        guard();
    }

    /** Logs a message in the reference's words. */
    private void logDetail(SerfMessage message) {
        String text = switch (message) {
            case SerfMessage.Leave leave -> "messageLeaveType: " + leave.node();
            case SerfMessage.Join join -> "messageJoinType: " + join.node();
            case SerfMessage.UserEvent event -> "messageUserEventType: " + event.name();
            case SerfMessage.Query query -> "messageQueryType: " + query.name();
            case SerfMessage.QueryResponse response -> "messageQueryResponseType: " + response.from();
            case SerfMessage.Relay relay ->
                "Relaying response to " + relay.header().destName();
            default -> "stray " + message.getClass().getSimpleName();
        };
        context.notice(SerfEvent.Severity.DEBUG, "serf", text);
    }

    /** During a flood the queues are checked at once, not only every half minute. */
    private void guard() {
        for (BroadcastQueue queue : context.queues) if (queue.size() > 2 * MAX_DEPTH) checkQueues();
    }

    /** Keeps the queues from growing without end. Source: hashicorp/serf, serf/serf.go, checkQueueDepth. */
    void checkQueues() {
        for (BroadcastQueue queue : context.queues) {
            String name = queue == context.intentQueue ? "Intent" : queue == context.eventQueue ? "Event" : "Query";
            if (queue.size() >= WARN_DEPTH) context.warn(name + " queue depth: " + queue.size());
            int dropped = queue.prune(MAX_DEPTH);
            if (dropped > 0) context.warn(name + " queue dropped " + dropped + " messages");
        }
    }

    @Nullable
    Bytes ackPayload(Address asker) {
        if (!context.settings.coordinates) return null;
        return ackCoordinates.isDue(asker, vivaldi.coordinate())
                ? Place.of(vivaldi.coordinate()).payload()
                : null;
    }

    void onPong(Node node, long rttNanos, @Nullable Bytes payload) {
        if (!context.settings.coordinates) return;
        Coordinate other = Place.read(payload);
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

    void forget(String node) {
        coordinates.remove(node);
        vivaldi.remove(node);
    }

    boolean allows(String name, NodeAddress address, @Nullable Bytes meta) {
        return context.members.size() < MAX_MEMBERS || context.members.get(name) != null;
    }

    void onJoin(Node node) {
        for (Iterator<Newcomer> oldest = newcomers.values().iterator();
                oldest.hasNext() && context.now() >= oldest.next().untilNanos; ) oldest.remove();
        long until = context.now() + NEWCOMER_ROUNDS * context.settings.timings.gossipNanos();
        newcomers.remove(node.address.address());
        newcomers.put(node.address.address(), new Newcomer(context.eventQueue.added(), until));
        context.members.onJoin(node);
    }

    void onSuspected(Node node, Evidence evidence) {
        context.publish(new SerfEvent.Suspected(node.name, evidence));
        if (context.isSelf(evidence.source()))
            context.notice(
                    SerfEvent.Severity.INFO, "memberlist", "Suspect " + node.name + " has failed, no acks received");
    }

    void onRefuted(Node node) {
        String note = node.name + " says that it lives";
        Evidence evidence = context.evidence(Status.ALIVE, node.incarnation, node.name, note);
        context.publish(new SerfEvent.Refuted(node.name, evidence));
    }
}
