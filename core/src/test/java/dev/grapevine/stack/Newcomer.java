package dev.grapevine.stack;

import dev.grapevine.core.Address;
import dev.grapevine.core.Effect;
import dev.grapevine.core.Effects;
import dev.grapevine.core.Input;
import dev.grapevine.core.Machine;
import dev.grapevine.wire.Envelope;
import dev.grapevine.wire.Envelope.Binding;
import dev.grapevine.wire.Handshake;
import java.nio.ByteBuffer;
import java.util.List;

/** Proves an address to a node of a clear cluster, as a node does before it joins. */
final class Newcomer {
    private Newcomer() {}

    static void prove(Machine node, Envelope envelope, Address address, Effects effects) {
        send(node, envelope, address, new Handshake(0, 7, 0, 0, List.of()), effects);
        Handshake answer = null;
        for (Effect effect : effects.list())
            if (effect instanceof Effect.SendDatagram(Address to, ByteBuffer packet)
                    && to.equals(address)
                    && envelope.hasHandshake(packet)) answer = Handshake.decode(envelope.body(packet), false);
        effects.clear();
        if (answer == null || answer.echo() != 7) throw new AssertionError("answered by " + answer);
        send(node, envelope, address, new Handshake(answer.cookie(), 0, 0, 0, List.of()), effects);
        effects.clear();
    }

    private static void send(Machine node, Envelope envelope, Address from, Handshake introduction, Effects effects) {
        ByteBuffer packet = ByteBuffer.allocate(100);
        envelope.beginPacket(packet);
        introduction.encode(packet);
        envelope.finishPacket(packet, 0, Binding.UNBOUND, true, 0, -1);
        node.handle(new Input.Datagram(from, packet.flip()), 1, effects);
    }
}
