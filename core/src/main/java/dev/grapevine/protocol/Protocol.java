package dev.grapevine.protocol;

import dev.grapevine.core.Address;
import dev.grapevine.core.Event;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.wire.Encodable;
import java.util.List;

/**
 * A protocol that a node runs besides membership. It is a machine: inputs go in and effects come out. It must be
 * consistent before the node performs the first effect, and must not use I/O, clocks or randomness other than those it
 * was given.
 *
 * @param <M> its messages
 * @param <C> its commands from the application
 */
public interface Protocol<M extends Encodable, C> {
    /** Everything that a protocol reacts to. */
    sealed interface Input<M, C> {
        /** A message arrived. {@code from} is the sender's own address, also if the message came by stream. */
        record Received<M, C>(Address from, M message) implements Input<M, C> {}

        /**
         * A command from the application. One {@link Effect.Complete} or {@link Effect.Reject} with this id must follow,
         * now or later. An {@link IllegalArgumentException} refuses the command with its message; the protocol must not
         * have changed then.
         */
        record CommandReceived<M, C>(long id, C command) implements Input<M, C> {}

        /** A member changed. {@link ProtocolContext} already includes the change. */
        record MembershipChanged<M, C>(MembershipEvent change) implements Input<M, C> {}

        /** A peer's digest differs from ours, because of this protocol or another one. */
        record DigestMismatch<M, C>(Address peer) implements Input<M, C> {}

        /**
         * The stream to this peer broke, or refused a message because too much waits for the peer. Messages that were
         * sent by stream may be lost.
         */
        record StreamFailed<M, C>(Address peer) implements Input<M, C> {}

        /**
         * A probe is about to go to this peer. A datagram to the peer that is sent now shares its packet. Only {@link
         * dev.grapevine.coordinates.CoordinateProtocol} receives this.
         */
        record BeforeProbe<M, C>(Address peer) implements Input<M, C> {}

        /** A member answered a probe by datagram after this time. Only topics and coordinates receive this. */
        record RttMeasured<M, C>(Member member, long roundTripNanos) implements Input<M, C> {}

        /**
         * The {@link WallClock} has jumped forward: the machine slept for this time, or somebody set the clock. A
         * negative time takes back the last such input, because the clock was set right again.
         */
        record ClockJumped<M, C>(long nanos) implements Input<M, C> {}

        /** The deadline has passed. Ticks may also come early or twice. */
        record Tick<M, C>() implements Input<M, C> {}
    }

    /** An action that the node performs for a protocol, in order, after {@link #handle} has returned. */
    sealed interface Effect<M> {
        /**
         * Send a message. Datagrams may be lost, repeated or reordered; consecutive ones to one peer share a packet. A
         * stream keeps the order and carries messages of up to 16 MiB. It opens on demand; see {@link Input.StreamFailed}.
         */
        record Send<M>(Address to, M message, boolean byStream) implements Effect<M> {
            /** Sends by datagram. */
            public Send(Address to, M message) {
                this(to, message, false);
            }
        }

        /**
         * Send a small message to all live members along a tree with this node at its root. A member receives it within
         * a few hops as {@link Input.Received} from this node's address, before or after messages that were sent by
         * {@link Send}. Nothing is confirmed or repeated: a lost packet costs a whole branch the message, so the
         * protocol must repair losses. Messages of one moment share packets.
         */
        record Broadcast<M>(M message) implements Effect<M> {}

        /** Give this node a new generation, as if it had restarted. */
        record NewGeneration<M>() implements Effect<M> {}

        /** Publish an event to the application. */
        record Publish<M>(Event event) implements Effect<M> {}

        /** Answer a command. */
        record Complete<M>(long id, Object result) implements Effect<M> {
            /** Answers a command without a result. */
            public Complete(long id) {
                this(id, true);
            }
        }

        /** Refuse a command; {@code reason} is a sentence that explains what to do. */
        record Reject<M>(long id, String reason) implements Effect<M> {}
    }

    /** Handles one input and appends what the node must do to {@code effects}. */
    void handle(Input<M, C> input, ProtocolContext context, List<Effect<M>> effects);

    /** When the next {@link Input.Tick} is due; {@link Long#MAX_VALUE} while nothing is pending. */
    long nextDeadlineNanos();

    /**
     * A 32-bit digest of the protocol's state, equal on nodes with equal state; 0 for none. Every probe carries the
     * combined digests of all protocols. The node reads the digest only after inputs, so one that changes with time
     * alone is as old as the last input.
     */
    default int digest(long nowNanos) {
        return 0;
    }

    /** What this node has, if a member that joins gets all of it. */
    default List<SequenceRange> syncRanges() {
        return List.of();
    }

    /** Whether this node has as much as another one had with this mark. */
    default boolean contains(SequenceRange range) {
        return true;
    }
}
