package dev.grapevine.serf;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Coalesces member events and user events before they are published. Source: hashicorp/serf, serf/coalesce.go,
 * coalesce_member.go, coalesce_user.go.
 */
final class Coalescer {
    private record Pending(SerfEvent.MemberEventType change, SerfEvent.MemberChange changed) {}

    private final SerfContext context;
    private final Map<String, Pending> members = new LinkedHashMap<>();
    private final Map<String, SerfEvent.MemberEventType> delivered = new LinkedHashMap<>();
    private final Map<String, List<SerfEvent.UserEventReceived>> userEventsByName = new LinkedHashMap<>();
    private long memberQuantumNanos;
    private long userQuantumNanos;

    Coalescer(SerfContext context) {
        this.context = context;
    }

    void onMemberEvent(SerfEvent.MemberEventType change, SerfEvent.MemberChange changed) {
        SerfSettings settings = context.settings;
        if (settings.coalesceNanos == 0) {
            context.publish(new SerfEvent.MembersChanged(change, List.of(changed)));
            return;
        }
        if (members.isEmpty()) memberQuantumNanos = context.now() + settings.coalesceNanos;
        members.remove(changed.member().name());
        members.put(changed.member().name(), new Pending(change, changed));
        long quiescentDeadline = context.now() + settings.quiescentNanos;
        context.timers.set(Timer.Singleton.FLUSH_MEMBERS, Math.min(memberQuantumNanos, quiescentDeadline));
    }

    void onUserEvent(SerfEvent.UserEventReceived event) {
        SerfSettings settings = context.settings;
        if (settings.coalesceNanos == 0 || !event.coalesce()) {
            context.publish(event);
            return;
        }
        if (userEventsByName.isEmpty()) userQuantumNanos = context.now() + settings.coalesceNanos;
        List<SerfEvent.UserEventReceived> pending =
                userEventsByName.computeIfAbsent(event.name(), name -> new ArrayList<>());
        if (!pending.isEmpty() && pending.get(0).lTime() < event.lTime()) pending.clear();
        if (pending.isEmpty() || pending.get(0).lTime() == event.lTime()) pending.add(event);
        long quiescentDeadline = context.now() + settings.quiescentNanos;
        context.timers.set(Timer.Singleton.FLUSH_USER_EVENTS, Math.min(userQuantumNanos, quiescentDeadline));
    }

    void flushUserEvents() {
        for (List<SerfEvent.UserEventReceived> pending : userEventsByName.values()) pending.forEach(context::publish);
        userEventsByName.clear();
    }

    void flushMembers() {
        EnumMap<SerfEvent.MemberEventType, List<SerfEvent.MemberChange>> byChange =
                new EnumMap<>(SerfEvent.MemberEventType.class);
        for (Pending pending : members.values()) {
            String name = pending.changed.member().name();
            boolean repeated =
                    pending.change == delivered.get(name) && pending.change != SerfEvent.MemberEventType.UPDATE;
            if (repeated) continue;
            if (pending.change == SerfEvent.MemberEventType.REAP) delivered.remove(name);
            else delivered.put(name, pending.change);
            byChange.computeIfAbsent(pending.change, change -> new ArrayList<>())
                    .add(pending.changed);
        }
        members.clear();
        byChange.forEach((change, list) -> context.publish(new SerfEvent.MembersChanged(change, List.copyOf(list))));
    }
}
