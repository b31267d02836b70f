package dev.grapevine.cli.sim;

import dev.grapevine.core.Command;
import dev.grapevine.core.Event;
import dev.grapevine.core.Machine;
import dev.grapevine.membership.Evidence;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.serf.SerfCommand;
import dev.grapevine.serf.SerfEvent;
import dev.grapevine.serf.SerfMachine;
import dev.grapevine.serf.SerfSettings;
import dev.grapevine.serf.adapter.MembershipEventAdapter;
import dev.grapevine.serf.types.NodeAddress;
import dev.grapevine.sim.BootContext;
import dev.grapevine.sim.scenario.Protocol;
import dev.grapevine.swim.MemberCommand;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Runs scenarios with {@code protocol = serf} on the Serf machine, unencrypted and with Serf's default timing. */
public final class SerfProtocol implements Protocol {
    /** Called by {@link java.util.ServiceLoader}. */
    public SerfProtocol() {}

    @Override
    public String name() {
        return "serf";
    }

    @Override
    public Machine start(String cluster, String node, BootContext context) {
        return new SerfMachine(
                SerfSettings.of(node, NodeAddress.of(context.address()))
                        .bindPort(context.address().port())
                        .label(cluster),
                context.random());
    }

    @Override
    public @Nullable Command command(MemberCommand command) {
        return switch (command) {
            case MemberCommand.Join(List<String> seeds) -> new SerfCommand.Join(seeds, false);
            case MemberCommand.Leave() -> new SerfCommand.Leave();
            default -> null;
        };
    }

    @Override
    public Translator translator(String node) {
        MembershipEventAdapter adapter = new MembershipEventAdapter(node);
        return new Translator() {
            @Override
            public void translate(Event event, long atNanos, Consumer<? super MembershipEvent> listener) {
                if (event instanceof SerfEvent serfEvent) adapter.translate(serfEvent, listener);
            }

            @Override
            public List<Evidence> why(String member) {
                return adapter.why(member);
            }
        };
    }
}
