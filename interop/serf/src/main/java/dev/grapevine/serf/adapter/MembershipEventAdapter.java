package dev.grapevine.serf.adapter;

import dev.grapevine.membership.Evidence;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.membership.Status;
import dev.grapevine.membership.Tags;
import dev.grapevine.serf.SerfEvent;
import dev.grapevine.serf.SerfMember;
import dev.grapevine.serf.types.NodeAddress;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Translates {@link SerfEvent}s into Grapevine's {@link MembershipEvent}s. It must see every event, in order. Serf has
 * no generations, so they are {@code 0}. A member whose name is invalid in Grapevine is skipped, and invalid tags are
 * replaced with no tags.
 */
public final class MembershipEventAdapter {
    private static final int MAX_HISTORY = 16;
    private static final int MIN_PROTOCOL = 1;

    private static final class TrackedMember {
        Member member;
        final List<Evidence> history = new ArrayList<>();

        TrackedMember(Member member) {
            this.member = member;
        }

        void change(Member updated, Evidence evidence) {
            member = updated;
            history.add(evidence);
            if (history.size() > MAX_HISTORY) history.removeFirst();
        }
    }

    private final String self;
    private final Map<String, TrackedMember> membersByName = new LinkedHashMap<>();

    /** Creates an adapter for the local node {@code self}. */
    public MembershipEventAdapter(String self) {
        this.self = self;
    }

    /** Returns the last sixteen pieces of evidence for a member's status, oldest first; empty for an unknown member. */
    public List<Evidence> why(String member) {
        TrackedMember tracked = membersByName.get(member);
        return tracked == null ? List.of() : List.copyOf(tracked.history);
    }

    /** Passes the translation of {@code event}, if there is one, to {@code listener}. */
    public void translate(SerfEvent event, Consumer<? super MembershipEvent> listener) {
        switch (event) {
            case SerfEvent.MembersChanged(SerfEvent.MemberEventType change, List<SerfEvent.MemberChange> members) -> {
                for (SerfEvent.MemberChange entry : members)
                    onMemberChange(change, entry.member(), entry.evidence(), listener);
            }
            case SerfEvent.Suspected(String node, Evidence evidence) ->
                onSuspicionChange(MembershipEvent.Kind.SUSPECTED, Status.ALIVE, node, evidence, listener);
            case SerfEvent.Refuted(String node, Evidence evidence) ->
                onSuspicionChange(MembershipEvent.Kind.REFUTED, Status.SUSPECT, node, evidence, listener);
            case SerfEvent.WaitingForName(var holder, String waitingFor) -> {
                TrackedMember tracked = membersByName.get(self);
                if (tracked != null)
                    listener.accept(new MembershipEvent.NameConflict(
                            withAddress(tracked, holder), tracked.member, true, holder.address()));
            }
            case SerfEvent.NameConflict(String node, var first, var second, boolean ours) -> {
                TrackedMember tracked = membersByName.get(node);
                if (!ours && tracked != null)
                    listener.accept(new MembershipEvent.NameConflict(
                            tracked.member, withAddress(tracked, second), false, second.address()));
            }
            default -> {} // no equivalent membership event
        }
    }

    private static Member withAddress(TrackedMember tracked, NodeAddress address) {
        return tracked.member.withAddress(address.address(), tracked.member.incarnation());
    }

    private void onSuspicionChange(
            MembershipEvent.Kind kind,
            Status expected,
            String node,
            Evidence evidence,
            Consumer<? super MembershipEvent> listener) {
        TrackedMember tracked = membersByName.get(node);
        if (tracked == null || tracked.member.status() != expected) return;
        Member before = tracked.member;
        tracked.change(before.withStatus(evidence.status(), evidence.incarnation()), evidence);
        listener.accept(new MembershipEvent.MemberChanged(kind, tracked.member, before, evidence));
    }

    private void onMemberChange(
            SerfEvent.MemberEventType change,
            SerfMember member,
            Evidence evidence,
            Consumer<? super MembershipEvent> listener) {
        Member updated;
        try {
            updated = member(member, evidence);
        } catch (IllegalArgumentException e) {
            return;
        }
        TrackedMember tracked = membersByName.get(member.name());
        Member before = tracked == null ? null : tracked.member;
        MembershipEvent.Kind kind = switch (change) {
            case JOIN ->
                before == null
                        ? MembershipEvent.Kind.JOINED
                        : before.isLive() ? MembershipEvent.Kind.UPDATED : MembershipEvent.Kind.RETURNED;
            case UPDATE -> MembershipEvent.Kind.UPDATED;
            case LEAVE -> MembershipEvent.Kind.LEFT;
            case FAILED -> MembershipEvent.Kind.FAILED;
            case REAP -> MembershipEvent.Kind.REAPED;
        };
        if (change == SerfEvent.MemberEventType.REAP) membersByName.remove(member.name());
        else
            membersByName
                    .computeIfAbsent(member.name(), name -> new TrackedMember(updated))
                    .change(updated, evidence);
        listener.accept(new MembershipEvent.MemberChanged(kind, updated, before, evidence));
    }

    private static Member member(SerfMember member, Evidence evidence) {
        int min = Math.max(MIN_PROTOCOL, member.versions().delegateMin());
        int max = Math.max(min, member.versions().delegateMax());
        return new Member(
                member.name(),
                0,
                evidence.incarnation(),
                evidence.status(),
                member.address().address(),
                tags(member.tags()),
                min,
                max);
    }

    private static Tags tags(Map<String, String> tags) {
        try {
            return Tags.of(tags);
        } catch (IllegalArgumentException e) {
            return Tags.NONE;
        }
    }
}
