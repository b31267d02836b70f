package dev.grapevine.protocol;

import dev.grapevine.core.Address;
import dev.grapevine.core.Event;
import dev.grapevine.core.RejectionReason;
import dev.grapevine.internal.OpenRing;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.wire.Encodable;
import java.util.List;

/**
 * A protocol that runs on top of membership. It is a deterministic state machine: it must be consistent before its
 * first effect is performed, and must not use I/O, or any clock or randomness that was not passed in.
 *
 * @param <M> its message type
 * @param <C> its command type
 */
public interface Protocol<M extends Encodable, C> {
    /** The inputs of a protocol. */
    sealed interface Input<M, C> {
        /** A message arrived. {@code from} is the sender's advertised address, whichever way it came. */
        record Received<M, C>(Address from, M message) implements Input<M, C> {}

        /**
         * A command from the application. Exactly one {@link Effect.Complete} or {@link Effect.Reject} with this id
         * must follow, now or later. Throwing {@link dev.grapevine.internal.CommandRejectedException} or {@link
         * IllegalArgumentException} before any state change also rejects the command.
         */
        record CommandReceived<M, C>(long id, C command) implements Input<M, C> {}

        /** Membership changed. The {@link ProtocolContext} already reflects the change. */
        record MembershipChanged<M, C>(MembershipEvent change) implements Input<M, C> {}

        /** A peer's digest differs from ours, because of this protocol or another one. */
        record DigestMismatch<M, C>(Address peer) implements Input<M, C> {}

        /** Reliable messages to this peer may be lost: its connection has ended, or its send buffer is full. */
        record SendFailed<M, C>(Address peer) implements Input<M, C> {}

        /**
         * A probe is about to be sent to this peer; a message sent now is piggybacked on it. Only {@link
         * dev.grapevine.coordinates.engine.CoordinateProtocol} receives this.
         */
        record BeforeProbe<M, C>(Address peer) implements Input<M, C> {}

        /** Nothing reaches this peer, because one of the two does not admit the other's certificate. Only RPC receives this. */
        record Refused<M, C>(Address peer, String reason) implements Input<M, C> {}

        /** A member acked a direct probe after this round-trip time. Only topics and coordinates receive this. */
        record RttMeasured<M, C>(Member member, long roundTripNanos) implements Input<M, C> {}

        /**
         * The {@link WallClock} jumped forward: the host was suspended for this long, or its clock was stepped. A
         * negative value retracts the previous jump, because the clock was corrected.
         */
        record ClockJumped<M, C>(long nanos) implements Input<M, C> {}

        /** The deadline has passed. Ticks may also come early or twice. */
        record Tick<M, C>() implements Input<M, C> {}
    }

    /** An action that the node performs for a protocol, in order, after {@link #handle} has returned. */
    sealed interface Effect<M> {
        /**
         * Send a message of up to 16 MiB to the member with this advertised address. The transport chooses the way.
         *
         * @param isReliable whether it must arrive once and in order, unless {@link Input.SendFailed} follows. Otherwise it
         *     may be lost, duplicated or reordered, and consecutive ones to the same peer share a packet
         */
        record Send<M>(Address to, M message, boolean isReliable) implements Effect<M> {
            /** Sends with best effort. */
            public Send(Address to, M message) {
                this(to, message, false);
            }
        }

        /**
         * Send a small message to all live members along a tree rooted at this node. Members get it within a few hops
         * as {@link Input.Received} from this node's address, unordered relative to {@link Send}. There are no acks or
         * retries: one lost packet cuts off a whole subtree, so the protocol must repair losses itself. Concurrent
         * broadcasts share packets.
         */
        record Broadcast<M>(M message) implements Effect<M> {}

        /** Make all protocols run anti-entropy with a peer, as if its digest had differed. */
        record RunAntiEntropy<M>(Address peer) implements Effect<M> {}

        /** Give this node a new generation, as if it had restarted. */
        record NewGeneration<M>() implements Effect<M> {}

        /** Replace the rings in this node's member record. */
        record AnnounceRings<M>(List<OpenRing> rings) implements Effect<M> {}

        /** Publish an event to the application. */
        record Publish<M>(Event event) implements Effect<M> {}

        /** Complete a command. */
        record Complete<M>(long id, Object result) implements Effect<M> {
            /** Completes a command that has no result. */
            public Complete(long id) {
                this(id, true);
            }
        }

        /** Fail a command. */
        record Reject<M>(long id, RejectionReason reason, String message) implements Effect<M> {}
    }

    /** Handles one input and appends what the node must do to {@code effects}. */
    void handle(Input<M, C> input, ProtocolContext context, List<Effect<M>> effects);

    /** Returns when the next {@link Input.Tick} is due; {@link Long#MAX_VALUE} while nothing is pending. */
    long nextDeadlineNanos();

    /**
     * Returns a 32-bit digest of the protocol's state, or 0 for none. Every probe carries the combined digest of all
     * protocols. It is read only after inputs, so a digest that depends on time is as of the last input.
     */
    default int digest(long nowNanos) {
        return 0;
    }

    /** Returns the ranges that a joining member must receive to complete its initial sync. */
    default List<SequenceRange> syncRanges() {
        return List.of();
    }

    /** Returns whether this node has everything in another node's range. */
    default boolean contains(SequenceRange range) {
        return true;
    }

    /** Returns what to wait for instead of a peer's range, now that {@code latest} is its last one with that source. */
    default SequenceRange renew(SequenceRange awaited, SequenceRange latest) {
        return awaited;
    }
}
