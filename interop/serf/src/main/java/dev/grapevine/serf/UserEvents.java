package dev.grapevine.serf;

import dev.grapevine.serf.msgpack.Bytes;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/**
 * Sends and receives user events, and repeats recent ones to nodes that join. Source: hashicorp/serf, serf/serf.go,
 * UserEvent.
 */
final class UserEvents {
    private static final int MAX_STREAMS = 8;

    private final SerfContext context;
    private final EventWindow<PushPullState.Recorded> window = new EventWindow<>();
    private final Deque<Runnable> waiting = new ArrayDeque<>();
    private int streams;
    private long minTime;

    UserEvents(SerfContext context) {
        this.context = context;
        long before = context.settings.snapshot.eventClock();
        this.minTime = before == 0 ? 0 : before + 1;
    }

    /** Drops events from before {@code lTime} from now on. */
    void ignoreBefore(long lTime) {
        minTime = Math.max(minTime, lTime);
    }

    void send(long id, SerfCommand.SendUserEvent command) {
        int limit = context.settings.userEventSizeLimit;
        int plain = command.name().getBytes(StandardCharsets.UTF_8).length
                + (command.payload() == null ? 0 : command.payload().size());
        if (plain > limit) {
            context.refuse(id, "user event exceeds configured limit of " + limit + " bytes before encoding");
            return;
        }
        long lTime = context.eventClock.time();
        SerfMessage.UserEvent event =
                new SerfMessage.UserEvent(lTime, command.name(), command.payload(), command.coalesce());
        Bytes encoded = event.encoded();
        if (encoded.size() > limit) {
            context.refuse(id, "encoded user event exceeds configured limit of " + limit + " bytes after encoding");
            return;
        }
        context.eventClock.increment();
        receive(event);
        if (encoded.size() <= context.memberlist.maxUserBytes()) context.eventQueue.add(encoded, null, null);
        else sendByStream(encoded);
        context.answer(id, lTime);
    }

    /**
     * Sends an event that fits into no packet to each member over a stream. In the gossip queue it would wait for ever.
     */
    private void sendByStream(Bytes encoded) {
        List<MemberTable.Entry> others = new ArrayList<>(context.members.all());
        for (MemberTable.Entry entry : others) {
            if (entry.status != MemberStatus.ALIVE || context.isSelf(entry.name)) continue;
            waiting.add(() -> context.exchanger.user(entry.address.address(), encoded, error -> {
                streams--;
                if (error != null)
                    context.warn("failed to send a user event of " + encoded.size() + " bytes to " + entry.name + ": "
                            + error);
                nextStream();
            }));
        }
        nextStream();
    }

    private void nextStream() {
        while (streams < MAX_STREAMS) {
            Runnable next = waiting.poll();
            if (next == null) return;
            streams++;
            next.run();
        }
    }

    /** Handles an event. Returns whether to pass it on. */
    boolean receive(SerfMessage.UserEvent event) {
        if (!LamportClock.isSane(event.lTime())) return false;
        context.eventClock.witness(event.lTime());
        if (event.lTime() < minTime) return false;
        // Serf 0.9 omits an empty payload, so an empty payload equals none.
        Bytes payload = event.payload() == null || event.payload().size() == 0 ? null : event.payload();
        PushPullState.Recorded recorded = new PushPullState.Recorded(event.name(), payload);
        if (!window.add(event.lTime(), context.eventClock.time(), recorded)) return false;
        context.snapshot.onEvent(event.lTime());
        context.coalescer.user(
                new SerfEvent.UserEventReceived(event.lTime(), event.name(), event.payload(), event.cc()));
        return true;
    }

    /** The used slots only. The reference also sends its 500 empty ones, which nobody needs. */
    List<PushPullState.Slot> slots() {
        List<PushPullState.Slot> slots = new ArrayList<>();
        window.forEach((lTime, seen) -> slots.add(new PushPullState.Slot(lTime, List.copyOf(seen))));
        return slots;
    }
}
