package dev.grapevine.swim;

import dev.grapevine.core.Address;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.ProbeResult;
import dev.grapevine.membership.ProbeType;
import dev.grapevine.wire.Encodable;
import dev.grapevine.wire.Fields;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** The messages of the membership protocol. Layouts: {@code docs/protocols/native.md}. */
public sealed interface Message extends Encodable {
    @Override
    default Message visitFields(Fields f) {
        return MessageFields.pass(this, f, UnaryOperator.identity());
    }

    /** The type of this message on the wire, from 1. */
    default int type() {
        return Fields.typeTagOf(this, MessageFields.EXAMPLES);
    }

    /**
     * Reads a message of this type.
     *
     * @param onMember called for each member; may return another equal object
     * @return null if this version does not know the type
     * @throws dev.grapevine.wire.MalformedPacketException if the bytes do not fit the type
     */
    static @Nullable Message decode(int type, ByteBuffer from, UnaryOperator<Member> onMember) {
        if (type < 1 || type > MessageFields.EXAMPLES.size()) return null;
        return MessageFields.pass(MessageFields.EXAMPLES.get(type - 1), Fields.reader(from), onMember);
    }

    /**
     * Probes a member.
     *
     * @param sequence of the probe, {@code 0..0xFFFF}; comes back in the answer
     * @param target {@link Member#identityTag()} of the probed member; 0 for any
     * @param digest of the prober's state, 0 for none
     */
    record Ping(int sequence, int target, int digest) implements Message {}

    /**
     * Answers a {@link Ping}, directly or through a relay.
     *
     * @param digest of the answering node's state; 0 if it equals that of the ping, or if the answer is relayed
     */
    record Ack(int sequence, int digest) implements Message {}

    /** Asks a relay to probe {@code address} (SWIM's ping-req). */
    record PingRequest(int sequence, int target, Address address) implements Message {}

    /** A relay reports that it works but has no answer yet (Lifeguard). */
    record Nack(int sequence) implements Message {}

    /** The sender could not reach this member and asks the receiver to probe it at once. */
    record ConfirmRequest(String name, long generation, long incarnation) implements Message {}

    /** Asks the node at the address {@code to} to let this one in; answered by {@link Announce}. */
    record Join(Member self, Address to) implements Message {}

    /**
     * Announces members that are new or back. The receiver passes the message on to members whose names hash into the
     * range, each of which then covers a part of it. So every member receives it once, by {@link Announcements}. A
     * newcomer that finds itself among the members is let in, and has the generation given there.
     *
     * @param sequence comes back in an {@link Ack} if this came by stream, {@code 0..0xFFFF}
     * @param from first {@link Member#hash} of the range; the range may wrap around the end of all hashes
     * @param to last hash of the range
     * @param kind why the members are announced
     * @param members the new or returned members
     * @param others other live members if the receiver is a newcomer that needs a table; else empty
     */
    record Announce(int sequence, long from, long to, Kind kind, List<Member> members, List<Member> others)
            implements Message {
        /** The reason of an announcement, which decides who receives it. */
        public enum Kind {
            /** They join as a group: everybody receives the news, and they receive a table too. */
            JOINED,
            /** They came in one by one and have a table: everybody receives the news. */
            JOINED_SINGLY,
            /** They had failed and answer again: they pass the news on among themselves, and the others do so too. */
            RETURNED
        }

        public Announce {
            members = List.copyOf(members);
            others = List.copyOf(others);
        }
    }

    /** Asks to compare tables: one hash for each of {@code 2^bits} buckets of names. */
    record SyncRequest(int bits, int[] hashes) implements Message {}

    /**
     * The members of a differing bucket within a range of name tags: for each its {@link Digests#nameTag} and the hash
     * of its version. A bucket of many members takes several summaries with adjacent ranges.
     *
     * @param bits of the request
     * @param bucket which one, {@code 0..2^bits-1}
     * @param low first name tag of the range, unsigned
     * @param high last name tag of the range, unsigned
     */
    record SyncSummary(int bits, int bucket, int low, int high, int[] nameTags, int[] versions) implements Message {}

    /** Asks for the rows of these members. An empty list answers a request: the tables are equal. */
    record SyncPull(int[] nameTags) implements Message {}

    /** The sender's row of one member, sent during a join or a comparison of tables. */
    record MemberRecord(Member member) implements Message {}

    /**
     * The receiver has the name of another node. The one that has been in the cluster for longer keeps it.
     *
     * @param other the other node
     * @param ageMillis how long it has been in the cluster without a gap, as far as the sender knows
     */
    record NameConflict(Member other, long ageMillis) implements Message {}

    /** The address from which the receiver's packet arrived, if that differs from the address it announced. */
    record ObservedAddress(Address address) implements Message {}

    /** A HyParView message between nodes with partial views, with the sender's own row. */
    record Overlay(Member self, HyParView.Message message) implements Message {}

    /** News that is piggybacked on packets. The newest update about a member replaces older ones in every queue. */
    sealed interface Update extends Message {
        /** The name of the member that changed. */
        String name();

        /** Number of members that passed the news on, {@code 0..255}; 255 means at least that many. */
        int hops();

        /** The same update with one more hop. */
        default Update forwarded() {
            int nextHops = Math.min(255, hops() + 1);
            return switch (this) {
                case Alive(Member member, int hops) -> new Alive(member, nextHops);
                case Suspect(String name, long generation, long incarnation, String reporter, int hops) ->
                    new Suspect(name, generation, incarnation, reporter, nextHops);
                case Failed(String name, long generation, long incarnation, FailureReport report, int hops) ->
                    new Failed(name, generation, incarnation, report, nextHops);
                case Left(String name, long generation, long incarnation, String by, int hops) ->
                    new Left(name, generation, incarnation, by, nextHops);
            };
        }

        /** A member joined, changed, or refuted. */
        record Alive(Member member, int hops) implements Update {
            @Override
            public String name() {
                return member.name();
            }
        }

        /** {@code accuser} could not reach the member. */
        record Suspect(String name, long generation, long incarnation, String reporter, int hops) implements Update {}

        /** The suspicion ran out; {@code verdict} explains why. */
        record Failed(String name, long generation, long incarnation, FailureReport report, int hops)
                implements Update {}

        /** The member left on its own, or {@code by} removed it. */
        record Left(String name, long generation, long incarnation, String by, int hops) implements Update {}
    }

    /**
     * The reasons why a member was declared failed, for other nodes.
     *
     * @param reporter the node whose suspicion ran out
     * @param confirmers nodes that found the same independently, at most {@link #MAX_CONFIRMERS}
     * @param probes the judge's own, at most {@link #MAX_PROBES}, oldest first
     * @param localHealth the judge's score, {@code 0..255}
     * @param silentMillis since the member last answered the judge; 0 if it never did
     */
    record FailureReport(
            String reporter, List<String> confirmers, List<Probe> probes, int localHealth, long silentMillis) {
        /** Most confirmers on the wire. */
        public static final int MAX_CONFIRMERS = 4;

        /** Most probes on the wire. */
        public static final int MAX_PROBES = 6;

        /** One probe: its path, its result, and the time to that result in milliseconds. */
        public record Probe(ProbeType type, ProbeResult result, long durationMillis) {}

        public FailureReport {
            confirmers = List.copyOf(confirmers);
            probes = List.copyOf(probes);
        }
    }
}
