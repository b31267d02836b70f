package dev.grapevine.swim;

import dev.grapevine.core.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.ProbeResult;
import dev.grapevine.membership.ProbeType;
import dev.grapevine.protocol.Subtree;
import dev.grapevine.wire.Encodable;
import dev.grapevine.wire.Fields;
import dev.grapevine.wire.NamesSender;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** The messages of the membership protocol. Layouts: {@code docs/reference/wire-format.md}. */
public sealed interface Message extends Encodable, NamesSender {
    @Override
    default Message visitFields(Fields f) {
        return MessageCodec.visitFields(this, f, UnaryOperator.identity());
    }

    /** Returns the type of this message on the wire, from 1. */
    default int type() {
        return Fields.typeTagOf(this, MessageCodec.PROTOTYPES);
    }

    /**
     * Decodes a message of this type.
     *
     * @param onMember called for each decoded member; may return an equal, interned instance
     * @return null if this version does not know the type
     * @throws dev.grapevine.wire.MalformedPacketException if the bytes do not fit the type
     */
    static @Nullable Message decode(int type, ByteBuffer from, UnaryOperator<Member> onMember) {
        if (type < 1 || type > MessageCodec.PROTOTYPES.size()) return null;
        return MessageCodec.visitFields(MessageCodec.PROTOTYPES.get(type - 1), Fields.reader(from), onMember);
    }

    /**
     * Probes a member.
     *
     * @param sequence of the probe, {@code 0..0xFFFF}; echoed in the ack
     * @param target {@link dev.grapevine.protocol.MemberHashes#identityTag} of the probed member; 0 for any
     * @param digest of the prober's state, 0 for none
     */
    record Ping(int sequence, int target, int digest) implements Message {}

    /**
     * Acks a {@link Ping}, directly or through a relay.
     *
     * @param digest of the responder's state; 0 if it equals the ping's, or if the ack is relayed
     */
    record Ack(int sequence, int digest) implements Message {}

    /** Asks a relay to probe {@code address} (SWIM's ping-req). */
    record PingRequest(int sequence, int target, Address address) implements Message {}

    /** A relay reports that it is reachable but has no ack from the target yet (Lifeguard). */
    record Nack(int sequence) implements Message {}

    /** The sender suspects this member and asks the receiver to probe it immediately. */
    record ConfirmRequest(String name, long generation, long incarnation) implements Message {}

    /**
     * Asks the node at {@code to} to admit the sender. The reply is an {@link Announce}.
     *
     * @param receiver the {@link dev.grapevine.protocol.MemberHashes#nameTag} of the only member that may accept it; 0 for any
     */
    record Join(Member self, Address to, int receiver) implements Message {}

    /**
     * Announces new or returned members. The receiver forwards it within its range of name hashes; see {@link
     * MemberAnnouncer}. A joiner that finds itself in the list has been admitted, with the generation given there.
     *
     * @param sequence echoed in an {@link Ack} if this came over TCP, {@code 0..0xFFFF}
     * @param from first {@link dev.grapevine.protocol.MemberHashes#hash} of the range, which may wrap around
     * @param to last hash of the range
     * @param members the new or returned members
     * @param others the other live members if the receiver is a joiner that needs the table; otherwise empty
     * @param zones see {@link Subtree#zones}
     */
    record Announce(int sequence, long from, long to, Kind kind, List<Member> members, List<Member> others, long zones)
            implements Message {
        /** The reason for an announcement, which determines its audience. */
        public enum Kind {
            /** They join as a group: all members get the announcement, and the joiners also get the table. */
            JOINED,
            /** They were admitted one by one and already have the table: all members get the announcement. */
            JOINED_SINGLY,
            /**
             * They had failed and are reachable again: each side of the healed partition forwards it among its own
             * members.
             */
            RETURNED
        }

        public Announce {
            members = List.copyOf(members);
            others = List.copyOf(others);
        }

        /** Creates an announcement whose range lies within the receiver's zone. */
        public Announce(int sequence, long from, long to, Kind kind, List<Member> members, List<Member> others) {
            this(sequence, from, to, kind, members, others, 0);
        }
    }

    /** Starts anti-entropy, with one hash for each of {@code 2^bits} buckets of names. */
    record SyncRequest(int bits, int[] hashes) implements Message {}

    /**
     * The members of a differing bucket within a range of name tags: for each its {@link TableDigest#nameTag} and the hash
     * of its version. A bucket of many members takes several summaries with adjacent ranges.
     *
     * @param bits of the request
     * @param bucket which one, {@code 0..2^bits-1}
     * @param low first name tag of the range, unsigned
     * @param high last name tag of the range, unsigned
     */
    record SyncSummary(int bits, int bucket, int low, int high, int[] nameTags, int[] versions) implements Message {}

    /**
     * Requests the records of these members, also of those that have left. An empty list is the reply to a {@link SyncRequest} when the tables are
     * equal.
     */
    record SyncPull(int[] nameTags) implements Message {}

    /**
     * The sender's record of one member, sent during a join or anti-entropy.
     *
     * @param failedMillis how long the member has been failed, so that newcomers do not put its reaping off; otherwise 0
     */
    record MemberRecord(Member member, long failedMillis) implements Message {
        /** Creates a record of a member that has not failed, or one for that member itself. */
        public MemberRecord(Member member) {
            this(member, 0);
        }
    }

    /**
     * Another node uses the receiver's name. The one that has been in the cluster longer keeps it.
     *
     * @param other the other node
     * @param ageMillis how long it has been continuously in the cluster, as far as the sender knows
     */
    record NameConflict(Member other, long ageMillis) implements Message {}

    /** The source address of the receiver's packet, if it differs from the advertised one. */
    record ObservedAddress(Address address) implements Message {}

    /** A HyParView message between nodes with partial views, with the sender's own record. */
    record Overlay(Member self, HyParView.Message message) implements Message {}

    /**
     * A membership update that is piggybacked on packets. A newer update about a member replaces older ones in the
     * queue.
     */
    sealed interface Update extends Message {
        /** Returns the name of the member that changed. */
        String name();

        /** Returns how often the update was forwarded; saturates at 255. */
        int hops();

        /** Returns a copy with one more hop. */
        default Update forwarded() {
            int nextHops = Math.min(255, hops() + 1);
            return switch (this) {
                case Alive(Member member, int hops) -> new Alive(member, nextHops);
                case Suspect(String name, long generation, long incarnation, String reporter, int hops) ->
                    new Suspect(name, generation, incarnation, reporter, nextHops);
                case Failed(String name, long generation, long incarnation, FailureReport report, int hops) ->
                    new Failed(name, generation, incarnation, report, nextHops);
                case Left(String name, long generation, long incarnation, String by, int hops, Left.Cause cause) ->
                    new Left(name, generation, incarnation, by, nextHops, cause);
            };
        }

        /** A member joined, changed, or refuted. */
        record Alive(Member member, int hops) implements Update {
            @Override
            public String name() {
                return member.name();
            }
        }

        /** {@code reporter} could not reach the member. */
        record Suspect(String name, long generation, long incarnation, String reporter, int hops) implements Update {}

        /** The suspicion timed out; {@code report} has the evidence. */
        record Failed(String name, long generation, long incarnation, FailureReport report, int hops)
                implements Update {}

        /**
         * The member is gone for good.
         *
         * @param by the member that vouches for the end of its process; empty if that is only presumed
         */
        record Left(String name, long generation, long incarnation, String by, int hops, Cause cause)
                implements Update {
            /** How that became known. */
            public enum Cause {
                /** It left, or an operator said so on {@code by}. */
                ANNOUNCED,
                /** It had failed, and {@code by} answers at its address. */
                REPLACED,
                /** It had failed, and a seed provider has dropped it. */
                UNLISTED,
                /** It had been failed for too long. */
                REAPED
            }

            /** Creates an {@link Cause#ANNOUNCED} leave. */
            public Left(String name, long generation, long incarnation, String by, int hops) {
                this(name, generation, incarnation, by, hops, Cause.ANNOUNCED);
            }

            String reason() {
                return switch (cause) {
                    case ANNOUNCED ->
                        by.equals(name) ? "graceful leave" : by.isEmpty() ? "left or was reaped" : "removed by " + by;
                    case REPLACED -> "it had failed, and " + by + " has taken its address";
                    case UNLISTED -> "it had failed, and the seed provider no longer lists it";
                    case REAPED -> "it had been failed for longer than reapFailedAfter";
                };
            }
        }
    }

    /**
     * The evidence that accompanies a failure declaration.
     *
     * @param reporter the node that declared the failure
     * @param confirmers nodes that confirmed the suspicion independently, at most {@link #MAX_CONFIRMERS}
     * @param probes the reporter's own, at most {@link #MAX_PROBES}, oldest first
     * @param localHealth the reporter's score, {@code 0..255}
     * @param silentMillis since the member last acked the reporter's probe; 0 if it never did
     */
    record FailureReport(
            String reporter, List<String> confirmers, List<Probe> probes, int localHealth, long silentMillis) {
        /** Maximum number of confirmers on the wire. */
        public static final int MAX_CONFIRMERS = 4;

        /** Maximum number of probes on the wire. */
        public static final int MAX_PROBES = 6;

        /** One probe and its result. */
        public record Probe(ProbeType type, ProbeResult result, long durationMillis) {}

        public FailureReport {
            confirmers = List.copyOf(confirmers);
            probes = List.copyOf(probes);
        }
    }

    @Override
    default @Nullable String senderName() {
        if (this instanceof Join join) return join.self().name();
        return this instanceof Overlay overlay ? overlay.self().name() : null;
    }
}
