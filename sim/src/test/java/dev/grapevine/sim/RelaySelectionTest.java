package dev.grapevine.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Address;
import dev.grapevine.core.Effect;
import dev.grapevine.core.Input;
import dev.grapevine.membership.Profile;
import dev.grapevine.stack.NodeMachine;
import dev.grapevine.swim.MemberCommand;
import dev.grapevine.swim.MembershipSettings;
import dev.grapevine.swim.Message;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that indirect probes use network coordinates to prefer relays on the path to the target. */
class RelaySelectionTest {
    private static final int NODES = 30;
    private static final long MS = 1_000_000;

    /** Sums the times from a ping-req to the first ack, if that ack comes through a relay. */
    private static final class IndirectProbeTimer implements Observer {
        private record Probe(int host, int sequence) {}

        private record Request(long atNanos, Address target) {}

        private final Map<Probe, Request> pending = new HashMap<>();
        long acks;
        long nanos;

        @Override
        public void performing(long atNanos, Host host, Effect effect) {
            if (!(effect instanceof Effect.SendDatagram(Address to, ByteBuffer packet))) return;
            node(host).peek(packet, message -> {
                if (message instanceof Message.PingRequest(int sequence, int tag, Address target))
                    pending.put(new Probe(host.index(), sequence), new Request(atNanos, target));
            });
        }

        @Override
        public void handling(long atNanos, Host host, Input input) {
            if (!(input instanceof Input.Datagram(Address from, ByteBuffer packet))) return;
            node(host).peek(packet, message -> {
                if (!(message instanceof Message.Ack ack)) return;
                Request request = pending.remove(new Probe(host.index(), ack.sequence()));
                if (request == null || request.target().equals(from)) return;
                acks++;
                nanos += atNanos - request.atNanos();
            });
        }
    }

    /** Returns the mean latency of indirect probes in milliseconds. */
    private static double indirectProbeMillis(boolean near, long seed) {
        Simulation sim = Simulation.of(seed);
        long[][] sites = {{MS, 40 * MS, 75 * MS}, {40 * MS, MS, 60 * MS}, {75 * MS, 60 * MS, MS}};
        sim.network().link(Link.LAN.latency(new Latency.Matrix(sites)));
        for (int i = 0; i < NODES; i++)
            sim.add(start -> TestNodes.node(start, MembershipSettings.of(Profile.WAN), null));
        String first = sim.hosts().getFirst().address().toString();
        for (Host host : sim.hosts()) sim.command(host, new MemberCommand.Join(List.of(first)));
        sim.runFor(Duration.ofSeconds(300)); // until all nodes know the coordinates of the others
        for (Host host : sim.hosts()) if (!near) node(host).membership().preferRelays((relay, target) -> -1);
        IndirectProbeTimer timer = new IndirectProbeTimer();
        sim.onEvent(timer);
        sim.network().link(Link.LAN.latency(new Latency.Matrix(sites)).loss(0.2));
        sim.runFor(Duration.ofSeconds(300));
        assertThat(timer.acks).isGreaterThan(100);
        return timer.nanos / 1e6 / timer.acks;
    }

    private static NodeMachine node(Host host) {
        return (NodeMachine) host.machine();
    }

    @Test
    @Tag("nightly")
    void nearbyRelaysAnswerFasterThanRandomOnes() {
        double random = 0;
        double near = 0;
        for (int seed = 1; seed <= 8; seed++) { // individual seeds vary by 4 %
            random += indirectProbeMillis(false, seed);
            near += indirectProbeMillis(true, seed);
        }
        assertThat(near).isLessThan(0.95 * random); // measured: 0.92
    }
}
