package dev.grapevine.serf;

import dev.grapevine.core.RejectionReason;
import dev.grapevine.serf.types.Bytes;
import dev.grapevine.serf.wire.PushPullState;
import dev.grapevine.serf.wire.SerfMessage;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Sends and receives user events, and buffers recent ones for push/pull. Source: hashicorp/serf, serf/serf.go,
 * UserEvent.
 */
final class UserEventHandler {
    private static final int MAX_STREAMS = 8;

    private final SerfContext context;
    private final EventWindow<PushPullState.BufferedEvent> window;
    private final Deque<Runnable> pendingSends = new ArrayDeque<>();
    private int activeStreams;
    private long minTime;

    UserEventHandler(SerfContext context) {
        this.context = context;
        this.window = new EventWindow<>(problem -> context.warn("the event buffer " + problem));
        long snapshotTime = context.settings.snapshot.eventClock();
        this.minTime = snapshotTime == 0 ? 0 : snapshotTime + 1;
    }

    /** Ignores events older than {@code lTime} from now on. */
    void ignoreBefore(long lTime) {
        minTime = Math.max(minTime, lTime);
    }

    /** Returns Serf's error if the event is too large at this Lamport time, otherwise null. */
    private @Nullable String sizeError(SerfCommand.SendUserEvent command, Bytes encoded) {
        int limit = context.settings.userEventSizeLimit;
        int rawSize = command.name().getBytes(StandardCharsets.UTF_8).length
                + (command.payload() == null ? 0 : command.payload().size());
        if (rawSize > limit) return "user event exceeds configured limit of " + limit + " bytes before encoding";
        if (encoded.size() > limit)
            return "encoded user event exceeds configured limit of " + limit + " bytes after encoding";
        return null;
    }

    void send(long id, SerfCommand.SendUserEvent command) {
        long lTime = context.eventClock.time();
        var event = new SerfMessage.UserEvent(lTime, command.name(), command.payload(), command.coalesce());
        Bytes encoded = event.encode();
        String error = sizeError(command, encoded);
        if (error != null) {
            context.reject(id, RejectionReason.TOO_LARGE, error);
            return;
        }
        context.eventClock.increment();
        receive(event);
        if (encoded.size() <= context.memberlist.maxUserBytes()) context.eventQueue.add(encoded, null, null);
        else sendOverTcp(encoded);
        context.complete(id, lTime);
    }

    /** Sends an event that is too large for a packet to each member over TCP. It would never leave the gossip queue. */
    private void sendOverTcp(Bytes encoded) {
        for (MemberTable.Entry entry : context.members.alivePeers().toList()) {
            pendingSends.add(() -> context.streams.sendReliable(entry.address.address(), encoded, error -> {
                activeStreams--;
                if (error != null)
                    context.warn("failed to send a user event of " + encoded.size() + " bytes to " + entry.name + ": "
                            + error);
                nextStream();
            }));
        }
        nextStream();
    }

    private void nextStream() {
        while (activeStreams < MAX_STREAMS) {
            Runnable next = pendingSends.poll();
            if (next == null) return;
            activeStreams++;
            next.run();
        }
    }

    /** Handles an event and returns whether to rebroadcast it. */
    boolean receive(SerfMessage.UserEvent event) {
        if (!LamportClock.isValid(event.lTime())) return false;
        context.eventClock.witness(event.lTime());
        if (event.lTime() < minTime) return false;
        // Serf 0.9 omits an empty payload, so treat empty and absent as equal.
        Bytes payload = event.payload() == null || event.payload().size() == 0 ? null : event.payload();
        PushPullState.BufferedEvent buffered = new PushPullState.BufferedEvent(event.name(), payload);
        int bytes = event.name().getBytes(StandardCharsets.UTF_8).length + (payload == null ? 0 : payload.size());
        if (!window.add(event.lTime(), context.eventClock.time(), buffered, bytes)) return false;
        context.snapshotter.onEvent(event.lTime());
        context.coalescer.onUserEvent(
                new SerfEvent.UserEventReceived(event.lTime(), event.name(), event.payload(), event.cc()));
        return !window.isFlooded(event.lTime(), context.members.size());
    }

    /** Returns the non-empty slots. Serf also sends the empty ones, which receivers do not need. */
    List<PushPullState.Slot> slots() {
        List<PushPullState.Slot> slots = new ArrayList<>();
        window.forEach((lTime, seen) -> slots.add(new PushPullState.Slot(lTime, List.copyOf(seen))));
        return slots;
    }
}
