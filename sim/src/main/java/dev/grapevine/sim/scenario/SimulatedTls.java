package dev.grapevine.sim.scenario;

import dev.grapevine.core.Address;
import dev.grapevine.core.Effect;
import dev.grapevine.core.Effects;
import dev.grapevine.core.Input;
import dev.grapevine.core.Machine;
import dev.grapevine.core.PeerIdentity;
import dev.grapevine.sim.Host;
import dev.grapevine.stack.NodeMachine;
import dev.grapevine.wire.ProcessSecret;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/** Stands in for a driver's TLS in a cluster where all have it: each stream is secured some time after it is connected. */
final class SimulatedTls implements Machine {
    private record Due(long nanos, long stream) {}

    final NodeMachine node;
    private final Function<Address, PeerIdentity> certificates;
    private final LongSupplier handshakeNanos;
    private final RandomGenerator random;
    private final Map<Long, Address> remotes = new HashMap<>(); // of the streams that are not secured yet
    private final ArrayDeque<Due> handshakes = new ArrayDeque<>();

    SimulatedTls(
            NodeMachine node,
            Function<Address, PeerIdentity> certificates,
            LongSupplier handshakeNanos,
            RandomGenerator random) {
        this.node = node;
        this.certificates = certificates;
        this.handshakeNanos = handshakeNanos;
        this.random = random;
    }

    @Override
    public void handle(Input input, long nowNanos, Effects effects) {
        switch (input) {
            case Input.StreamAccepted(long stream, Address from) -> remotes.put(stream, from);
            case Input.StreamConnected(long stream) ->
                handshakes.add(new Due(nowNanos + handshakeNanos.getAsLong(), stream));
            case Input.StreamBytes bytes -> secure(bytes.stream(), nowNanos, effects);
            case Input.StreamClosed closed -> remotes.remove(closed.stream());
            default -> {}
        }
        node.handle(input, nowNanos, effects);
        while (!handshakes.isEmpty() && handshakes.element().nanos <= nowNanos)
            secure(handshakes.remove().stream, nowNanos, effects);
        for (Effect effect : effects.list())
            if (effect instanceof Effect.OpenStream open) remotes.put(open.stream(), open.to());
    }

    private void secure(long stream, long nowNanos, Effects effects) {
        Address remote = remotes.remove(stream);
        if (remote != null)
            node.handle(
                    new Input.StreamSecured(stream, certificates.apply(remote), ProcessSecret.generate(random)),
                    nowNanos,
                    effects);
    }

    @Override
    public long nextDeadlineNanos() {
        return Math.min(node.nextDeadlineNanos(), handshakes.isEmpty() ? Long.MAX_VALUE : handshakes.element().nanos);
    }

    /** Returns the machine of a host, without this wrapper. */
    static @Nullable Machine unwrap(Host host) {
        return host.machine() instanceof SimulatedTls tls ? tls.node : host.machine();
    }
}
