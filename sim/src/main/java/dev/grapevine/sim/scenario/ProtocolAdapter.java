package dev.grapevine.sim.scenario;

import dev.grapevine.core.Command;
import dev.grapevine.core.Effect;
import dev.grapevine.core.Effects;
import dev.grapevine.core.Input;
import dev.grapevine.core.Machine;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.membership.MembershipEvent.MemberChanged;
import dev.grapevine.sim.BootContext;
import dev.grapevine.swim.MemberCommand;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Runs a machine of another protocol. Translates our commands for it, and its events into ours. */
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
        Input theirs = input;
        if (input instanceof Input.CommandReceived(long id, Command command) && command instanceof MemberCommand ours) {
            Command translated = protocol.command(ours);
            if (translated == null) {
                effects.add(new Effect.Reject(
                        id, protocol.name() + " has no " + command.getClass().getSimpleName()));
                return;
            }
            leaving |= ours instanceof MemberCommand.Leave;
            theirs = new Input.CommandReceived(id, translated);
        }
        machine.handle(theirs, nowNanos, effects);
        for (Effect effect : effects.list())
            if (effect instanceof Effect.Publish publish) translator.translate(publish.event(), nowNanos, events::add);
        for (MembershipEvent event : events) {
            if (event instanceof MemberChanged change) changed(change);
            effects.add(new Effect.Publish(event));
        }
        events.clear();
    }

    @Override
    public long nextDeadlineNanos() {
        return machine.nextDeadlineNanos();
    }

    private void changed(MemberChanged change) {
        Member now = change.member();
        boolean forgotten = change.kind() == MembershipEvent.Kind.REAPED;
        Member before = forgotten ? members.remove(now.name()) : members.put(now.name(), now);
        count(before, -1);
        if (!forgotten) count(now, 1);
    }

    private void count(@Nullable Member member, int by) {
        if (member == null || !member.isLive()) return;
        live += by;
        digest ^= (int) Member.hash(member.name());
    }

    MembershipView beliefs() {
        boolean knowsItself = members.containsKey(name);
        return new MembershipView(
                knowsItself ? live : live + 1,
                knowsItself ? digest : digest ^ (int) Member.hash(name),
                leaving,
                () -> List.copyOf(members.values()),
                translator::why);
    }
}
