package dev.grapevine.bitcoin;

import dev.grapevine.bitcoin.wire.Envelope;
import dev.grapevine.bitcoin.wire.Message;
import dev.grapevine.bitcoin.wire.Message.Signal;
import dev.grapevine.bitcoin.wire.Network;
import dev.grapevine.bitcoin.wire.PeerAddress;
import dev.grapevine.core.Address;
import dev.grapevine.core.Command;
import dev.grapevine.core.Effect;
import dev.grapevine.core.Effects;
import dev.grapevine.core.Input;
import dev.grapevine.core.Machine;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/** A peer that dials one node, completes the handshake, and then says only what a test wants. */
final class Talker implements Machine {
    /** Says it as it is. */
    record Say(byte[] bytes) implements Command {}

    final List<Message> heard = new ArrayList<>();
    boolean isOpen;
    private final Address to;
    private final Envelope envelope = new Envelope(Network.REGTEST);
    private boolean started;

    Talker(Address to) {
        this.to = to;
    }

    static Say say(Message message) {
        return new Say(Envelope.encode(Network.REGTEST, message));
    }

    <T extends Message> List<T> heard(Class<T> type) {
        return heard.stream().filter(type::isInstance).map(type::cast).toList();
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
                PeerAddress nobody = PeerAddress.of(0, 0, new Address(0, 0, 0, true));
                write(effects, say(new Message.Version(70_016, 9, 0, nobody, nobody, 7, "/talker/", 0, true)));
                write(effects, say(Signal.VERACK));
            }
            case Input.StreamBytes(long stream, ByteBuffer bytes) -> {
                for (Message next; (next = envelope.next(bytes)) != null; ) {
                    heard.add(next);
                    if (next instanceof Message.Ping(long nonce)) write(effects, say(new Message.Pong(nonce)));
                }
            }
            case Input.StreamEnded ended -> isOpen = false;
            case Input.StreamClosed closed -> isOpen = false;
            case Input.CommandReceived(long id, Say say) -> {
                if (isOpen) write(effects, say);
                effects.add(new Effect.Complete(id, isOpen));
            }
            default -> {}
        }
    }

    private static void write(Effects effects, Say say) {
        effects.add(new Effect.WriteStream(1, ByteBuffer.wrap(say.bytes())));
    }
}
