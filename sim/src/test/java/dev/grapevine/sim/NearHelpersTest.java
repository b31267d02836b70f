package dev.grapevine.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Address;
import dev.grapevine.core.Effect;
import dev.grapevine.core.Input;
import dev.grapevine.membership.MembershipSettings;
import dev.grapevine.membership.MembershipSettings.Profile;
import dev.grapevine.stack.NodeMachine;
import dev.grapevine.swim.MemberCommand;
import dev.grapevine.swim.Message;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Members know their coordinates, and ask helpers on the path to a member to probe it. */
class NearHelpersTest {
    private static final int NODES = 30;
    private static final long MS = 1_000_000;

    /** Adds up the times from a request for help to the first answer, if that comes through a helper. */
    private static final class Help implements Observer {
        private record Probe(int host, int sequence) {}

        private record Request(long atNanos, Address target) {}

        private final Map<Probe, Request> open = new HashMap<>();
        long answers;
        long nanos;

        @Override
        public void performing(long atNanos, Host host, Effect effect) {
            if (!(effect instanceof Effect.SendDatagram(Address to, ByteBuffer packet))) return;
            node(host).peek(packet, message -> {
                if (message instanceof Message.PingRequest(int sequence, int tag, Address target))
                    open.put(new Probe(host.index(), sequence), new Request(atNanos, target));
            });
        }

        @Override
        public void handling(long atNanos, Host host, Input input) {
            if (!(input instanceof Input.Datagram(Address from, ByteBuffer packet))) return;
            node(host).peek(packet, message -> {
                if (!(message instanceof Message.Ack ack)) return;
                Request request = open.remove(new Probe(host.index(), ack.sequence()));
                if (request == null || request.target().equals(from)) return;
                answers++;
                nanos += atNanos - request.atNanos();
            });
        }
    }

    /** Mean time from a request for help to the answer, milliseconds. */
    private static double helpMillis(boolean near, long seed) {
        Simulation sim = Simulation.of(seed);
        long[][] sites = {{MS, 40 * MS, 75 * MS}, {40 * MS, MS, 60 * MS}, {75 * MS, 60 * MS, MS}};
        sim.network().link(Link.LAN.latency(new Latency.Matrix(sites)));
        for (int i = 0; i < NODES; i++)
            sim.add(start -> TestNodes.node(start, MembershipSettings.of(Profile.WAN), null));
        String first = sim.hosts().getFirst().address().toString();
        for (Host host : sim.hosts()) sim.command(host, new MemberCommand.Join(List.of(first)));
        sim.runFor(Duration.ofSeconds(300)); // until all nodes know the coordinates of the others
        for (Host host : sim.hosts()) if (!near) node(host).membership().preferRelays((relay, target) -> -1);
        Help help = new Help();
        sim.observe(help);
        sim.network().link(Link.LAN.latency(new Latency.Matrix(sites)).loss(0.2));
        sim.runFor(Duration.ofSeconds(300));
        assertThat(help.answers).isGreaterThan(100);
        return help.nanos / 1e6 / help.answers;
    }

    private static NodeMachine node(Host host) {
        return (NodeMachine) host.machine();
    }

    @Test
    void helpComesSoonerFromMembersOnTheWay() {
        double drawn = 0;
        double near = 0;
        for (int seed = 1; seed <= 8; seed++) { // single ones differ by 4 %
            drawn += helpMillis(false, seed);
            near += helpMillis(true, seed);
        }
        assertThat(near).isLessThan(0.95 * drawn); // measured: 0.92
    }
}
