package dev.grapevine.sim;

import dev.grapevine.core.Address;
import dev.grapevine.core.Command;
import dev.grapevine.core.Effect;
import dev.grapevine.core.Effects;
import dev.grapevine.core.Input;
import dev.grapevine.core.Machine;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.Status;
import dev.grapevine.membership.Tags;
import dev.grapevine.transport.PathChanged;
import dev.grapevine.transport.PathStatus;
import dev.grapevine.transport.engine.CheckPath;
import dev.grapevine.transport.engine.Delivery;
import dev.grapevine.transport.engine.Source;
import dev.grapevine.transport.engine.Transport;
import dev.grapevine.transport.engine.TransportHost;
import dev.grapevine.transport.engine.TransportSettings;
import dev.grapevine.transport.engine.TypedMessage;
import dev.grapevine.wire.Encodable;
import dev.grapevine.wire.EncryptionKeys;
import dev.grapevine.wire.Fields;
import dev.grapevine.wire.ProcessSecret;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A transport without protocols above it: all hosts of the simulation are members, and nothing is retried. */
final class TransportNode implements Machine, TransportHost {
    private static final int TYPE = 40;

    /** A message with a number, padded to a size. */
    record Numbered(int number, byte[] padding) implements Encodable {
        @Override
        public Numbered visitFields(Fields f) {
            return new Numbered(f.i32(number), f.bytes(padding, 16 << 20));
        }
    }

    /** Completes with whether the transport has taken the message. */
    record Send(Address to, int number, int bytes, Delivery delivery) implements Command {}

    final List<Integer> received = new ArrayList<>();
    final List<Address> senders = new ArrayList<>();
    final List<Address> failures = new ArrayList<>();
    final List<PathStatus> reports = new ArrayList<>();
    final Transport transport;
    int openStreams;
    int maxOpenStreams;

    private final Simulation simulation;
    private final Member self;

    TransportNode(Simulation simulation, BootContext boot, TransportSettings settings) {
        this.simulation = simulation;
        self = member(boot.address());
        EncryptionKeys keys = EncryptionKeys.of(new byte[EncryptionKeys.KEY_BYTES]);
        transport = new Transport(
                new Transport.Config(
                        "c",
                        keys,
                        ProcessSecret.simulated(boot.random().nextLong()),
                        settings,
                        250_000_000,
                        64 << 20,
                        1L << 50),
                self,
                this);
    }

    private static Member member(Address address) {
        return new Member(address.host(), 1, 0, Status.ALIVE, address, Tags.NONE, 1, 1);
    }

    @Override
    public void handle(Input input, long nowNanos, Effects effects) {
        transport.begin(nowNanos, effects, self, simulation.hosts().size());
        if (!transport.handle(input)) return;
        if (input instanceof Input.CommandReceived(long id, CheckPath check)) transport.checkPath(id, check);
        if (input instanceof Input.CommandReceived(long id, Send(Address to, int number, int bytes, Delivery delivery)))
            effects.add(
                    new Effect.Complete(id, transport.send(to, TYPE, new Numbered(number, new byte[bytes]), delivery)));
        if (input instanceof Input.StreamClosed closed && closed.stream() > 0) openStreams--;
        maxOpenStreams = Math.max(maxOpenStreams, openStreams);
        transport.flush();
        for (Effect effect : effects.list()) {
            if (effect instanceof Effect.OpenStream) openStreams++;
            if (effect instanceof Effect.Publish(PathChanged(PathStatus status))) reports.add(status);
        }
    }

    @Override
    public long nextDeadlineNanos() {
        return transport.nextDeadlineNanos();
    }

    @Override
    public Encodable decode(int type, ByteBuffer fields) {
        return new Numbered(0, new byte[0]).visitFields(Fields.reader(fields));
    }

    @Override
    public void onMessage(TypedMessage message, Source from) {
        received.add(((Numbered) message.message()).number());
        senders.add(from.sender());
    }

    @Override
    public void onSendFailed(Address peer) {
        failures.add(peer);
    }

    @Override
    public @Nullable Member memberAt(Address address) {
        return simulation.hosts().stream().anyMatch(host -> host.address().equals(address)) ? member(address) : null;
    }

    @Override
    public List<Address> sampleRelays(int count) {
        return simulation.hosts().stream()
                .map(Host::address)
                .filter(address -> !address.equals(self.address()))
                .limit(count)
                .toList();
    }
}
