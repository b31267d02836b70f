package dev.grapevine.bitcoin;

import dev.grapevine.bitcoin.Message.Signal;
import dev.grapevine.core.Address;
import dev.grapevine.core.Command;
import dev.grapevine.core.Effect;
import dev.grapevine.core.Effects;
import dev.grapevine.core.Input;
import dev.grapevine.core.Machine;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/** A peer that dials one node, completes the handshake, and then sends only what the test tells it to. */
final class ScriptedPeer implements Machine {
    /** Sends raw bytes. */
    record Send(byte[] bytes) implements Command {}

    final List<Message> received = new ArrayList<>();
    boolean isOpen;
    int startHeight; // sent in its version message
    private final Address to;
    private final Network network;
    private final long services;
    private final Envelope envelope;
    private boolean started;

    ScriptedPeer(Address to) {
        this(to, Network.REGTEST, Peer.NETWORK | Peer.WITNESS);
    }

    ScriptedPeer(Address to, Network network, long services) {
        this.to = to;
        this.network = network;
        this.services = services;
        this.envelope = new Envelope(network);
    }

    Send encode(Message message) {
        return new Send(Envelope.encode(network, message));
    }

    static Send send(Message message) {
        return new Send(Envelope.encode(Network.REGTEST, message));
    }

    <T extends Message> List<T> received(Class<T> type) {
        return received.stream().filter(type::isInstance).map(type::cast).toList();
    }

    @Override
    public long nextDeadlineNanos() {
        return started ? Long.MAX_VALUE : 0;
    }

    @Override
    public void handle(Input input, long nowNanos, Effects effects) {
        switch (input) {
            case Input.Tick() -> {
                if (!started) effects.add(new Effect.OpenStream(1, to, 1_000_000_000));
                started = true;
            }
            case Input.StreamConnected connected -> {
                isOpen = true;
                PeerAddress unspecified = PeerAddress.of(0, 0, new Address(0, 0, 0, true));
                write(
                        effects,
                        encode(new Message.Version(
                                70_016, services, 0, unspecified, unspecified, 7, "/talker/", startHeight, true)));
                write(effects, encode(Signal.VERACK));
            }
            case Input.StreamBytes(long stream, ByteBuffer bytes) -> {
                for (Message next; (next = envelope.next(bytes)) != null; ) {
                    received.add(next);
                    if (next instanceof Message.Ping(long nonce)) write(effects, encode(new Message.Pong(nonce)));
                }
            }
            case Input.StreamEnded ended -> isOpen = false;
            case Input.StreamClosed closed -> isOpen = false;
            case Input.CommandReceived(long id, Send command) -> {
                if (isOpen) write(effects, command);
                effects.add(new Effect.Complete(id, isOpen));
            }
            default -> {}
        }
    }

    private static void write(Effects effects, Send command) {
        effects.add(new Effect.WriteStream(1, ByteBuffer.wrap(command.bytes())));
    }
}
