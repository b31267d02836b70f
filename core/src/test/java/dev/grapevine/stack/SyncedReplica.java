package dev.grapevine.stack;

import dev.grapevine.core.Address;
import dev.grapevine.core.Command;
import dev.grapevine.membership.Member;
import dev.grapevine.protocol.Protocol;
import dev.grapevine.protocol.ProtocolContext;
import dev.grapevine.stack.SyncMessage.ProtocolRange;
import dev.grapevine.state.StateCommand;
import dev.grapevine.state.StateMessage;
import dev.grapevine.state.StateReplica;
import dev.grapevine.state.StateSettings;
import dev.grapevine.wire.Encodable;
import dev.grapevine.wire.Fields;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;

/**
 * Replicated state and its {@link InitialSync} as one protocol, without the ten others of a {@link ProtocolDispatcher}.
 */
final class SyncedReplica implements Protocol<SyncedReplica.Message, Command> {
    /** A message of either protocol, after a byte that says which. */
    record Message(Encodable body) implements Encodable {
        @Override
        public Message visitFields(Fields f) {
            f.u8(body instanceof SyncMessage ? 1 : 0);
            body.visitFields(f);
            return this;
        }

        static Message decode(ByteBuffer from) {
            return new Message(from.get() == 1 ? SyncMessage.decode(from) : StateMessage.decode(from));
        }
    }

    private static final StateSettings SETTINGS =
            new StateSettings(200_000_000, 60_000_000_000L, StateSettings.UNLIMITED);

    final StateReplica state;
    final InitialSync sync;

    SyncedReplica(Member self, RandomGenerator random) {
        state = new StateReplica(self.name(), self.generation(), SETTINGS, random, 0);
        state.enablePersistence();
        sync = new InitialSync(
                () -> state.syncRanges().stream()
                        .map(range -> new ProtocolRange(0, range))
                        .toList(),
                range -> state.contains(range.range()),
                (awaited, latest) -> new ProtocolRange(0, state.renew(awaited.range(), latest)));
    }

    @Override
    public void handle(Input<Message, Command> input, ProtocolContext context, List<Effect<Message>> effects) {
        switch (input) {
            case Input.Received(Address from, Message(StateMessage body)) ->
                pass(state, new Input.Received<>(from, body), context, effects);
            case Input.Received(Address from, Message(SyncMessage body)) ->
                pass(sync, new Input.Received<>(from, body), context, effects);
            case Input.CommandReceived(long id, StateCommand command) ->
                pass(state, new Input.CommandReceived<>(id, command), context, effects);
            case Input.CommandReceived(long id, SyncCommand command) ->
                pass(sync, new Input.CommandReceived<>(id, command), context, effects);
            case Input.Tick() -> {
                if (state.nextDeadlineNanos() <= context.nowNanos()) pass(state, new Input.Tick<>(), context, effects);
                if (sync.nextDeadlineNanos() <= context.nowNanos()) pass(sync, new Input.Tick<>(), context, effects);
            }
            default -> {
                pass(state, input, context, effects);
                pass(sync, input, context, effects);
            }
        }
    }

    @SuppressWarnings("unchecked") // the other inputs and effects hold neither a message nor a command
    private static <M extends Encodable, C> void pass(
            Protocol<M, C> protocol, Input<?, ?> input, ProtocolContext context, List<Effect<Message>> effects) {
        List<Effect<M>> own = new ArrayList<>();
        protocol.handle((Input<M, C>) input, context, own);
        for (Effect<M> effect : own)
            effects.add(
                    switch (effect) {
                        case Effect.Send<M>(Address to, M body, boolean isReliable) ->
                            new Effect.Send<>(to, new Message(body), isReliable);
                        case Effect.Broadcast<M>(M body) -> new Effect.Broadcast<>(new Message(body));
                        default -> (Effect<Message>) effect;
                    });
    }

    @Override
    public long nextDeadlineNanos() {
        return Math.min(state.nextDeadlineNanos(), sync.nextDeadlineNanos());
    }

    @Override
    public int digest(long nowNanos) {
        return state.digest(nowNanos);
    }
}
