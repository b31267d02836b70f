package dev.grapevine.runtime;

import dev.grapevine.core.Address;
import dev.grapevine.core.Command;
import dev.grapevine.core.Effect;
import dev.grapevine.core.Effects;
import dev.grapevine.core.Event;
import dev.grapevine.core.Input;
import dev.grapevine.core.Machine;
import dev.grapevine.core.RejectionReason;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** A test machine that records every input and performs the effects that a command specifies. */
final class ScriptedMachine implements Machine {
    /** An input with a copy of its bytes. */
    record Received(Input input, byte[] bytes, long nowNanos, String thread) {}

    /** Performs the effects and sets the deadline ({@code 0} keeps it). Its result is the machine's current time. */
    record Perform(List<Effect> effects, long deadlineNanos) implements Command {}

    record Numbered(long number) implements Event {}

    /** Throws. */
    record Fail(RuntimeException error) implements Command {}

    /** Busy-waits on the event loop. */
    record BusyWait(long nanos) implements Command {}

    final LinkedBlockingQueue<Received> received = new LinkedBlockingQueue<>();
    private final @Nullable BiConsumer<Input, Effects> reaction;
    private long deadlineNanos;

    ScriptedMachine() {
        this(null);
    }

    ScriptedMachine(@Nullable BiConsumer<Input, Effects> reaction) {
        this.reaction = reaction;
    }

    /** Creates a machine that sends everything back. */
    static ScriptedMachine echo() {
        return new ScriptedMachine((input, effects) -> {
            switch (input) {
                case Input.Datagram(Address from, ByteBuffer packet) ->
                    effects.add(new Effect.SendDatagram(from, copy(effects, packet)));
                case Input.StreamBytes(long stream, ByteBuffer bytes) ->
                    effects.add(new Effect.WriteStream(stream, copy(effects, bytes)));
                case Input.StreamEnded(long stream) -> effects.add(new Effect.CloseStream(stream));
                default -> {}
            }
        });
    }

    static ByteBuffer copy(Effects effects, ByteBuffer bytes) {
        return effects.buffer(bytes.remaining()).put(bytes.duplicate()).flip();
    }

    @Override
    public void handle(Input input, long nowNanos, Effects effects) {
        byte[] bytes = new byte[0];
        if (input instanceof Input.Datagram(Address from, ByteBuffer packet)) bytes = bytes(packet);
        if (input instanceof Input.StreamBytes(long stream, ByteBuffer piece)) bytes = bytes(piece);
        received.add(new Received(input, bytes, nowNanos, Thread.currentThread().getName()));
        if (input instanceof Input.Tick && nowNanos >= deadlineNanos) deadlineNanos = Long.MAX_VALUE;
        if (input instanceof Input.CommandReceived(long id, Command command)) execute(id, command, nowNanos, effects);
        if (reaction != null) reaction.accept(input, effects);
    }

    private void execute(long id, Command command, long nowNanos, Effects effects) {
        switch (command) {
            case Perform(List<Effect> scripted, long deadline) -> {
                scripted.forEach(effects::add);
                if (deadline != 0) deadlineNanos = nowNanos + deadline;
                effects.add(new Effect.Complete(id, nowNanos));
            }
            case Fail(RuntimeException error) -> throw error;
            case BusyWait(long nanos) -> {
                long until = System.nanoTime() + nanos;
                while (System.nanoTime() < until) Thread.onSpinWait();
                effects.add(new Effect.Reject(id, RejectionReason.OVERLOADED, "hogged"));
            }
            default -> throw new IllegalArgumentException("what is " + command);
        }
    }

    @Override
    public long nextDeadlineNanos() {
        return deadlineNanos;
    }

    /** Waits for the first matching input of a type and drops those before it. */
    <T extends Input> Received await(Class<T> type, Predicate<? super T> matches) throws InterruptedException {
        long until = System.nanoTime() + TimeUnit.SECONDS.toNanos(10);
        while (true) {
            Received next = received.poll(until - System.nanoTime(), TimeUnit.NANOSECONDS);
            if (next == null) throw new AssertionError("no " + type.getSimpleName() + " within 10 s");
            if (type.isInstance(next.input()) && matches.test(type.cast(next.input()))) return next;
        }
    }

    <T extends Input> Received await(Class<T> type) throws InterruptedException {
        return await(type, any -> true);
    }

    private static byte[] bytes(ByteBuffer buffer) {
        byte[] bytes = new byte[buffer.remaining()];
        buffer.duplicate().get(bytes);
        return bytes;
    }
}
