package dev.grapevine.serf;

import dev.grapevine.membership.Evidence;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.membership.Status;
import dev.grapevine.membership.Tags;
import dev.grapevine.serf.memberlist.NodeAddress;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Translates {@link SerfEvent}s into the membership events of our own nodes. Feed it every event in order. Serf has no
 * generations, so they are {@code 0}. A member whose name our own protocol cannot carry is left out; one with tags that
 * it cannot carry has no tags.
 */
public final class SerfDialect {
    private static final int MAX_CHAIN = 16;
    private static final int MIN_PROTOCOL = 1;

    private static final class Known {
        Member member;
        final List<Evidence> chain = new ArrayList<>();

        Known(Member member) {
            this.member = member;
        }

        void change(Member now, Evidence evidence) {
            member = now;
            chain.add(evidence);
            if (chain.size() > MAX_CHAIN) chain.removeFirst();
        }
    }

    private final String self;
    private final Map<String, Known> known = new LinkedHashMap<>();

    /** A translator for the node named {@code self}. */
    public SerfDialect(String self) {
        this.self = self;
    }

    /**
     * Why a member has its status: the latest sixteen pieces of evidence, oldest first; empty for an unknown member.
     */
    public List<Evidence> why(String member) {
        Known one = known.get(member);
        return one == null ? List.of() : List.copyOf(one.chain);
    }

    /** Passes the translation of {@code event} to {@code listener}, if our own nodes have such an event. */
    public void translate(SerfEvent event, Consumer<? super MembershipEvent> listener) {
        switch (event) {
            case SerfEvent.MembersChanged(SerfEvent.Change change, List<SerfEvent.Changed> members) -> {
                for (SerfEvent.Changed each : members) changed(change, each.member(), each.evidence(), listener);
            }
            case SerfEvent.Suspected(String node, Evidence evidence) ->
                doubted(MembershipEvent.Kind.SUSPECTED, Status.ALIVE, node, evidence, listener);
            case SerfEvent.Refuted(String node, Evidence evidence) ->
                doubted(MembershipEvent.Kind.REFUTED, Status.SUSPECT, node, evidence, listener);
            case SerfEvent.WaitingForName(var holder, String waitingFor) -> {
                Known one = known.get(self);
                if (one != null) listener.accept(duplicate(at(one, holder), one.member, true, holder));
            }
            case SerfEvent.NameConflict(String node, var first, var second, boolean ours) -> {
                Known one = known.get(node);
                if (!ours && one != null) listener.accept(duplicate(one.member, at(one, second), false, second));
            }
            default -> {} // our own nodes have no such events
        }
    }

    private static Member at(Known one, NodeAddress address) {
        return one.member.withAddress(address.address(), one.member.incarnation());
    }

    private static MembershipEvent duplicate(Member winner, Member loser, boolean selfLost, NodeAddress from) {
        return new MembershipEvent.NameConflict(winner, loser, selfLost, from.address());
    }

    private void doubted(
            MembershipEvent.Kind kind,
            Status expected,
            String node,
            Evidence evidence,
            Consumer<? super MembershipEvent> listener) {
        Known one = known.get(node);
        if (one == null || one.member.status() != expected) return;
        Member before = one.member;
        one.change(before.withStatus(evidence.status(), evidence.incarnation()), evidence);
        listener.accept(new MembershipEvent.MemberChanged(kind, one.member, before, evidence));
    }

    private void changed(
            SerfEvent.Change change, SerfMember member, Evidence evidence, Consumer<? super MembershipEvent> listener) {
        Member now;
        try {
            now = member(member, evidence);
        } catch (IllegalArgumentException unspeakable) {
            return;
        }
        Known one = known.get(member.name());
        Member before = one == null ? null : one.member;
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
        if (change == SerfEvent.Change.REAP) known.remove(member.name());
        else known.computeIfAbsent(member.name(), name -> new Known(now)).change(now, evidence);
        listener.accept(new MembershipEvent.MemberChanged(kind, now, before, evidence));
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
        } catch (IllegalArgumentException unspeakable) {
            return Tags.NONE;
        }
    }
}
