package dev.grapevine.protocol;

import dev.grapevine.core.Explorer;
import dev.grapevine.protocol.ProtocolNet.Arrival;
import dev.grapevine.wire.Encodable;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Lets an {@link Explorer} place a few faults among the next messages of a {@link ProtocolNet}. A message may be lost,
 * delayed or duplicated, and the late copy may arrive before each of the later messages. Before each message, the
 * test's own {@linkplain #allow actions} may happen too, in any order. A stream neither reorders nor duplicates: a
 * delay holds up what follows, and a loss breaks it.
 *
 * <p>All else is the same in every schedule: the latency, and the random numbers of the machines.
 */
public final class SmallScope<M extends Encodable> {
    /**
     * The size of a scope.
     *
     * @param messages how many messages the faults are placed among
     * @param faults the most faults of a schedule, counting actions
     * @param messageFaults how many of them may be faults of messages
     */
    public record Bounds(int messages, int faults, int messageFaults) {}

    private static final long LATENCY_NANOS = 1_000_000;
    private static final long LATE_NANOS = 3_000_000_000L; // beyond the first retries of every protocol
    private static final long EVENTUALLY_NANOS = 35_000_000_000L; // as the guarantees define it

    /** One of the alternatives of an action. */
    private record Action(Object group, String name, int node, IntConsumer effect) {}

    /** What may happen next; also a line of the trace. */
    private record Move(long atNanos, Object subject, String verb, Runnable effect) {
        @Override
        public String toString() {
            return atNanos / 1_000_000 + " ms: " + verb + subject;
        }
    }

    private final Explorer explorer;
    private final ProtocolNet<M, ?, ?> net;
    private final List<Action> actions = new ArrayList<>();
    private final List<Arrival<M>> due = new ArrayList<>();
    private final List<Arrival<M>> late = new ArrayList<>();
    private int messagesLeft;
    private int faultsLeft;
    private int messageFaultsLeft;

    /** Takes over the delivery of messages, so from now on only this scope may advance the time. */
    public SmallScope(Explorer explorer, ProtocolNet<M, ?, ?> net) {
        this.explorer = explorer;
        this.net = net;
        net.network().delay(LATENCY_NANOS, LATENCY_NANOS);
        net.intercept(due::add);
    }

    /** Allows an action to happen once, on one of these nodes. */
    public void allow(String name, IntConsumer effect, int... nodes) {
        for (int node : nodes) actions.add(new Action(name, name, node, effect));
    }

    /** Allows one of the alternatives to happen once on a node. */
    public <T> void allowOneOf(List<T> alternatives, Consumer<T> effect, int node) {
        for (T one : alternatives)
            actions.add(new Action(alternatives, one.toString(), node, ignored -> effect.accept(one)));
    }

    /** Runs without faults. */
    public void run(long nanos) {
        long endNanos = net.nowNanos() + nanos;
        for (Arrival<M> next; (next = awaitMessage(endNanos)) != null; ) deliverWithoutChoice(next);
        net.runUntil(endNanos);
    }

    /** Runs without faults until such a message is the next one, and returns it. */
    public Arrival<M> runUntil(Predicate<Arrival<M>> isWanted) {
        long endNanos = net.nowNanos() + EVENTUALLY_NANOS;
        for (Arrival<M> next; (next = awaitMessage(endNanos)) != null; deliverWithoutChoice(next))
            if (isWanted.test(next)) return next;
        throw new AssertionError("the message that the scope begins with was never sent");
    }

    /** Runs with the faults of the current schedule, until the messages are used up or none is sent any more. */
    public void runWithFaults(Bounds bounds) {
        messagesLeft = bounds.messages;
        faultsLeft = bounds.faults;
        messageFaultsLeft = bounds.messageFaults;
        while (messagesLeft > 0) {
            Arrival<M> next = awaitMessage(net.nowNanos() + LATE_NANOS);
            if (next == null) return;
            explorer.choose(moves(next)).effect.run();
        }
    }

    /**
     * Runs without faults for as long as a guarantee may take. What is still delayed arrives a few seconds into that.
     */
    public void settle() {
        explorer.note("no more faults");
        run(LATE_NANOS);
        while (!late.isEmpty()) {
            Move move = arriveLate(late.getFirst());
            explorer.note(move);
            move.effect.run();
        }
        run(EVENTUALLY_NANOS);
    }

    private List<Move> moves(Arrival<M> next) {
        List<Move> moves = new ArrayList<>();
        moves.add(onMessage(next, "", () -> next.deliver().run()));
        for (Arrival<M> message : late) moves.add(arriveLate(message));
        if (faultsLeft == 0) return moves;
        for (Action action : actions) moves.add(perform(action));
        if (messageFaultsLeft == 0) return moves;
        moves.add(onFault(next, "LOST ", () -> {
            if (next.isReliable()) net.breakStream(next.from(), next.to());
        }));
        moves.add(onFault(next, "DELAYED ", () -> late.add(next)));
        if (next.isReliable()) return moves;
        moves.add(onFault(next, "DUPLICATED ", () -> {
            late.add(next);
            next.deliver().run();
        }));
        return moves;
    }

    private Move onMessage(Arrival<M> message, String verb, Runnable effect) {
        return new Move(net.nowNanos(), message, verb, () -> {
            due.remove(message);
            messagesLeft--;
            effect.run();
        });
    }

    private Move onFault(Arrival<M> message, String verb, Runnable effect) {
        return onMessage(message, verb, () -> {
            faultsLeft--;
            messageFaultsLeft--;
            effect.run();
        });
    }

    private Move arriveLate(Arrival<M> message) {
        return new Move(net.nowNanos(), message, "LATE ", () -> {
            late.remove(message);
            message.deliver().run();
        });
    }

    private Move perform(Action action) {
        return new Move(net.nowNanos(), action.name, "n" + action.node + " ", () -> {
            actions.removeIf(other -> other.group.equals(action.group));
            faultsLeft--;
            action.effect.accept(action.node);
            net.run(0); // the members learn of it
        });
    }

    private void deliverWithoutChoice(Arrival<M> message) {
        explorer.note(new Move(net.nowNanos(), message, "", message.deliver()));
        due.remove(message);
        message.deliver().run();
    }

    /** Advances the time until a message is due, and returns it; null if there is none until {@code endNanos}. */
    private @Nullable Arrival<M> awaitMessage(long endNanos) {
        net.runUntil(() -> nextMessage() != null, endNanos - net.nowNanos());
        return nextMessage();
    }

    private @Nullable Arrival<M> nextMessage() {
        for (Arrival<M> message : due) if (!isHeldUp(message)) return message;
        return null;
    }

    private boolean isHeldUp(Arrival<M> message) {
        for (Arrival<M> earlier : late)
            if (earlier.isReliable()
                    && message.isReliable()
                    && earlier.from() == message.from()
                    && earlier.to() == message.to()) return true;
        return false;
    }
}
