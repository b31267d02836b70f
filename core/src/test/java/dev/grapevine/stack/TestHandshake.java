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

/** Completes the address validation handshake with a plaintext node, as a real node does before it joins. */
final class TestHandshake {
    private TestHandshake() {}

    static void validate(Machine node, Envelope envelope, Address address, Effects effects) {
        send(node, envelope, address, new Handshake(0, 7, 0, 0, List.of()), effects);
        Handshake reply = null;
        for (Effect effect : effects.list())
            if (effect instanceof Effect.SendDatagram(Address to, ByteBuffer packet)
                    && to.equals(address)
                    && envelope.hasHandshake(packet)) reply = Handshake.decode(envelope.body(packet), false);
        effects.clear();
        if (reply == null || reply.echo() != 7) throw new AssertionError("unexpected reply: " + reply);
        send(node, envelope, address, new Handshake(reply.cookie(), 0, 0, 0, List.of()), effects);
        effects.clear();
    }

    private static void send(Machine node, Envelope envelope, Address from, Handshake handshake, Effects effects) {
        ByteBuffer packet = ByteBuffer.allocate(100);
        envelope.beginPacket(packet);
        handshake.encode(packet);
        envelope.finishPacket(packet, 0, Binding.UNBOUND, true, 0, -1);
        node.handle(new Input.Datagram(from, packet.flip()), 1, effects);
    }
}
