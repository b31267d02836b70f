package dev.grapevine.cli.demo;

import dev.grapevine.core.Address;
import dev.grapevine.core.CloseReason;
import dev.grapevine.core.Effect;
import dev.grapevine.core.Effects;
import dev.grapevine.core.Event;
import dev.grapevine.core.Input;
import dev.grapevine.core.Machine;
import dev.grapevine.rumor.RumorMessage;
import dev.grapevine.stack.NodeMachine;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Sits between a node and its sockets, to see and to drop what the node sends. It lets no TCP connection through, so
 * the node sends everything over UDP, as it does behind a firewall, and no packet escapes a cut.
 */
final class TappedMachine implements Machine {
    /** Called on the node's event loop. */
    interface Tap {
        /**
         * Sees a packet, and returns whether it is sent.
         *
         * @param messages those of the rumor protocol in it
         * @param isRound whether the node's timer caused it, and not a peer
         */
        boolean onPacket(Address to, List<RumorMessage> messages, boolean isRound);

        void onEvent(Event event);

        /** May read the machine. */
        void afterInput(NodeMachine machine);
    }

    private final NodeMachine node;
    private final Tap tap;
    private final Effects requested = new Effects();

    TappedMachine(NodeMachine node, Tap tap) {
        this.node = node;
        this.tap = tap;
    }

    @Override
    public void handle(Input input, long nowNanos, Effects effects) {
        List<Long> blocked = new ArrayList<>();
        node.handle(input, nowNanos, requested);
        for (Effect effect : requested.list()) {
            switch (effect) {
                case Effect.OpenStream open -> blocked.add(open.stream());
                case Effect.SendDatagram(Address to, ByteBuffer packet) -> {
                    if (tap.onPacket(to, rumorMessages(packet), input instanceof Input.Tick))
                        effects.add(new Effect.SendDatagram(
                                to,
                                effects.buffer(packet.remaining()).put(packet).flip()));
                }
                case Effect.Publish(Event event) -> {
                    tap.onEvent(event);
                    effects.add(effect);
                }
                case Effect.WriteStream write -> {} // for a connection that did not open
                default -> effects.add(effect);
            }
        }
        requested.clear();
        tap.afterInput(node);
        // A refusal would be evidence that the peer has crashed.
        for (long stream : blocked) handle(new Input.StreamClosed(stream, CloseReason.TIMED_OUT), nowNanos, effects);
    }

    private List<RumorMessage> rumorMessages(ByteBuffer packet) {
        List<RumorMessage> messages = new ArrayList<>();
        node.peek(packet.duplicate(), message -> {
            if (message instanceof RumorMessage rumor) messages.add(rumor);
        });
        return messages;
    }

    @Override
    public long nextDeadlineNanos() {
        return node.nextDeadlineNanos();
    }
}
