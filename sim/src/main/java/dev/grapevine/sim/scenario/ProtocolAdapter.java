package dev.grapevine.sim.scenario;

import dev.grapevine.core.Command;
import dev.grapevine.core.Effect;
import dev.grapevine.core.Effects;
import dev.grapevine.core.Input;
import dev.grapevine.core.Machine;
import dev.grapevine.core.RejectionReason;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.membership.MembershipEvent.MemberChanged;
import dev.grapevine.protocol.MemberHashes;
import dev.grapevine.sim.BootContext;
import dev.grapevine.swim.MemberCommand;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Wraps a machine of another protocol, translating native commands for it and its events into native ones. */
final class ProtocolAdapter implements Machine {
    private final String name;
    private final Protocol protocol;
    private final Machine machine;
    private final Protocol.Translator translator;
    private final Map<String, Member> members = new LinkedHashMap<>();
    private final List<MembershipEvent> events = new ArrayList<>();
    private int digest;
    private int live;
    private boolean leaving;

    ProtocolAdapter(Protocol protocol, String cluster, String name, BootContext start) {
        this.name = name;
        this.protocol = protocol;
        machine = protocol.start(cluster, name, start);
        translator = protocol.translator(name);
    }

    @Override
    public void handle(Input input, long nowNanos, Effects effects) {
        Input forwarded = input;
        if (input instanceof Input.CommandReceived(long id, Command command)
                && command instanceof MemberCommand memberCommand) {
            Command translated = protocol.command(memberCommand);
            if (translated == null) {
                effects.add(new Effect.Reject(
                        id,
                        RejectionReason.UNSUPPORTED,
                        protocol.name() + " does not support "
                                + command.getClass().getSimpleName()));
                return;
            }
            leaving |= memberCommand instanceof MemberCommand.Leave;
            forwarded = new Input.CommandReceived(id, translated);
        }
        machine.handle(forwarded, nowNanos, effects);
        for (Effect effect : effects.list())
            if (effect instanceof Effect.Publish publish) translator.translate(publish.event(), nowNanos, events::add);
        for (MembershipEvent event : events) {
            if (event instanceof MemberChanged change) onChange(change);
            effects.add(new Effect.Publish(event));
        }
        events.clear();
    }

    @Override
    public long nextDeadlineNanos() {
        return machine.nextDeadlineNanos();
    }

    private void onChange(MemberChanged change) {
        Member member = change.member();
        boolean reaped = change.kind() == MembershipEvent.Kind.REAPED;
        Member before = reaped ? members.remove(member.name()) : members.put(member.name(), member);
        count(before, -1);
        if (!reaped) count(member, 1);
    }

    private void count(@Nullable Member member, int delta) {
        if (member == null || !member.isLive()) return;
        live += delta;
        digest ^= (int) MemberHashes.hash(member.name());
    }

    MembershipView view() {
        boolean knowsItself = members.containsKey(name);
        return new MembershipView(
                knowsItself ? live : live + 1,
                knowsItself ? digest : digest ^ (int) MemberHashes.hash(name),
                leaving,
                () -> List.copyOf(members.values()),
                translator::why);
    }
}
