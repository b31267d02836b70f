package dev.grapevine.ring;

import dev.grapevine.core.CoverageProbe;
import dev.grapevine.internal.OpenRing;
import dev.grapevine.membership.Member;
import dev.grapevine.ring.Configuration.Entry;
import dev.grapevine.ring.Configuration.Process;
import dev.grapevine.wire.Encodable;
import dev.grapevine.wire.Fields;
import dev.grapevine.wire.MalformedPacketException;
import dev.grapevine.wire.NamesSender;
import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** A message of one ring: its 48-bit id, a type tag, and the fields of the body in the order of their declaration. */
public record RingMessage(long ring, RingMessage.Body body) implements Encodable, NamesSender {
    private static final List<Body> PROTOTYPES = List.of(
            new Claim("-", 0, 0, 0),
            new Grant("-", 0, 0, false, Slots.NONE),
            new Renew(0, 0, 0, Report.PROTOTYPE),
            new Renewal(0, 0, 0, false, 0),
            new Prepare(0, 0),
            new Promise(0, 0, 0, 0, Proposal.NONE, List.of(), List.of()),
            new Accept(0, 0, Proposal.NONE),
            new Accepted(0, 0, 0),
            new Commit(List.of()),
            new Fetch(0),
            new Poll(0, 0, 0, 0),
            new PollReply(0, Process.PROTOTYPE, 0, Attributes.PROTOTYPE, 0, 0, 0),
            new Departed(List.of()),
            new Releasing(0, 0, Slots.NONE),
            new Ready("-", 0, false),
            new Agreed(0, false),
            new BatchRenew(0, 0, 0, new BitSet(), new BitSet()),
            new BatchRenewal(0, 0, 0, 0, 0));

    /** The fields of a message. */
    public sealed interface Body extends Encodable {
        @Override
        Body visitFields(Fields f);
    }

    /**
     * Reads one message.
     *
     * @throws MalformedPacketException if the bytes are not a valid message
     */
    public static RingMessage decode(ByteBuffer from) {
        return new RingMessage(0, PROTOTYPES.getFirst()).visitFields(Fields.reader(from));
    }

    @Override
    public RingMessage visitFields(Fields f) {
        return new RingMessage(f.u48(ring), f.typeTag(body, PROTOTYPES).visitFields(f));
    }

    private static String name(String name, Fields f) {
        return f.string(name, 1, Member.MAX_NAME_BYTES);
    }

    /** Visits an epoch or a ballot. */
    private static long counter(long value, Fields f) {
        return f.varint(value, 0, f.isReading() ? Configuration.MAX_EPOCH : Long.MAX_VALUE);
    }

    private static List<Long> ids(List<Long> ids, Fields f) {
        return f.list(ids, Configuration.MAX_ENTRIES, Long.BYTES, 0L, (id, fields) -> fields.i64(id));
    }

    // ---- without a quorum ----

    /** Asks a member to release the slots in which the sender outranks it. */
    record Claim(String member, long incarnation, long id, long membersHash) implements Body {
        @Override
        public Claim visitFields(Fields f) {
            return new Claim(name(member, f), f.varint(incarnation), f.i64(id), f.i64(membersHash));
        }
    }

    /** Confirms a {@link Claim}, except for the slots that the sender is still {@code releasing}. An established sender has had its own claim granted by all. */
    record Grant(String member, long generation, long claimId, boolean isEstablished, Slots releasing) implements Body {
        @Override
        public Grant visitFields(Fields f) {
            return new Grant(
                    name(member, f),
                    f.varint(generation),
                    f.i64(claimId),
                    f.flag(isEstablished),
                    releasing.visitFields(f));
        }
    }

    // ---- leases ----

    /**
     * What a member wants its entry to be. It is valid for one epoch only.
     *
     * @param joinAs the member's name if it asks for a new entry; otherwise empty
     * @param weight {@link OwnershipStrategy#ABSENT} for no entry
     * @param isReleased whether it has released all slots that this epoch gives to others
     * @param isLeaving whether it also gives up its vote
     * @param isCutOff whether it misses voters that a lease takes, and so would be a poor voter itself
     * @param endsEpoch see {@link RingCommand.EndEpoch}
     */
    record Report(
            String joinAs,
            int weight,
            Attributes attributes,
            boolean isReleased,
            boolean isLeaving,
            boolean isCutOff,
            boolean endsEpoch)
            implements Encodable {
        static final Report PROTOTYPE = new Report("", 0, Attributes.PROTOTYPE, false, false, false, false);

        @Override
        public Report visitFields(Fields f) {
            return new Report(
                    f.string(joinAs, 0, Member.MAX_NAME_BYTES),
                    f.varint(weight + 1, 0, OpenRing.MAX_WEIGHT + 1) - 1,
                    attributes.visitFields(f),
                    f.flag(isReleased),
                    f.flag(isLeaving),
                    f.flag(isCutOff),
                    f.flag(endsEpoch));
        }
    }

    /** Asks a voter for a lease. It also serves as a heartbeat, and to compare epochs. */
    record Renew(long epoch, long process, int round, Report report) implements Body {
        @Override
        public Renew visitFields(Fields f) {
            return new Renew(counter(epoch, f), f.i64(process), f.i32(round), report.visitFields(f));
        }
    }

    /**
     * The response to {@link Renew}, with the responder's epoch and process.
     *
     * @param maxMillis the lease must last no longer: what remains of the leader's grace period, or {@link #UNLIMITED}
     */
    record Renewal(long epoch, long process, int round, boolean isGranted, int maxMillis) implements Body {
        static final int UNLIMITED = LeaseTime.MAX_MILLIS;

        @Override
        public Renewal visitFields(Fields f) {
            return new Renewal(
                    counter(epoch, f),
                    f.i64(process),
                    f.i32(round),
                    f.flag(isGranted),
                    f.varint(maxMillis, 0, Integer.MAX_VALUE));
        }
    }

    /**
     * Asks for the leases of members that want nothing changed; see {@link RenewalBatcher}.
     * @param fingerprint of the configuration, without which positions mean nothing
     * @param members their positions among the {@link Configuration#nonVoters}
     * @param released those that report {@link Report#isReleased}
     */
    record BatchRenew(long epoch, long fingerprint, int round, BitSet members, BitSet released) implements Body {
        @Override
        public BatchRenew visitFields(Fields f) {
            return new BatchRenew(
                    counter(epoch, f),
                    f.i64(fingerprint),
                    f.i32(round),
                    f.runs(members, Configuration.MAX_ENTRIES),
                    f.runs(released, Configuration.MAX_ENTRIES));
        }
    }

    /**
     * The response to {@link BatchRenew}, from a voter or a parent.
     *
     * @param grantedBy a bit for each voter that has granted all of the leases
     * @param maxMillis the least {@link Renewal#maxMillis} of those voters
     * @param nextMillis the time until the parent renews again; 0 from a voter
     */
    record BatchRenewal(long epoch, int round, int grantedBy, int maxMillis, int nextMillis) implements Body {
        @Override
        public BatchRenewal visitFields(Fields f) {
            return new BatchRenewal(
                    counter(epoch, f),
                    f.i32(round),
                    f.varint(grantedBy, 0, (1 << Configuration.MAX_VOTERS) - 1),
                    f.varint(maxMillis, 0, Integer.MAX_VALUE),
                    f.varint(nextMillis, 0, LeaseTime.MAX_MILLIS));
        }
    }

    /** A member that is slow to release tells newer ones which slots it is still busy with, as of this epoch. */
    record Releasing(long epoch, long process, Slots slots) implements Body {
        @Override
        public Releasing visitFields(Fields f) {
            return new Releasing(counter(epoch, f), f.i64(process), slots.visitFields(f));
        }
    }

    // ---- convergecast in a large ring without a quorum ----

    /**
     * The sender and its subtree list the members with this {@link RingMembers#versionHash}, and have released the
     * slots that others outrank them in.
     *
     * @param hasEstablished whether one of them owns its keys
     */
    record Ready(String member, long versionHash, boolean hasEstablished) implements Body {
        @Override
        public Ready visitFields(Fields f) {
            return new Ready(f.string(member, 1, Member.MAX_NAME_BYTES), f.i64(versionHash), f.flag(hasEstablished));
        }
    }

    /** All members are {@link Ready}. */
    record Agreed(long versionHash, boolean hasEstablished) implements Body {
        @Override
        public Agreed visitFields(Fields f) {
            return new Agreed(f.i64(versionHash), f.flag(hasEstablished));
        }
    }

    // ---- the successor of a configuration ----

    /** A step of Paxos among the voters of this epoch. With an arbiter, phase 2 only hands them the proposal. */
    sealed interface Consensus extends Body {
        long epoch();

        long ballot();
    }

    /**
     * A proposed configuration.
     *
     * @param evicted the processes that it removes without their consent, whose leases must therefore have ended
     */
    record Proposal(ConfigurationDelta next, List<Long> evicted) implements Encodable {
        static final Proposal NONE = new Proposal(ConfigurationDelta.NONE, List.of());

        /**
         * Tells the voters, the top of the tree, and those who asked for their removal. Others learn of theirs when they renew.
         * With an arbiter, a member that loses its vote may have held up all leases, and may be a parent, so all are told.
         */
        void announce(Configuration current, RingContext context) {
            if (!evicted.isEmpty()) CoverageProbe.MEMBER_EVICTED.hit();
            Configuration chosen = next.applyTo(current);
            Set<String> members =
                    new TreeSet<>(chosen.nonVoters(context.limits()).top());
            for (Configuration configuration : List.of(current, chosen))
                for (Process voter : configuration.voters()) members.add(voter.name());
            for (Entry entry : current.entries())
                if (chosen.indexOf(entry.name()) < 0 && !evicted.contains(entry.id())) members.add(entry.name());
            if (chosen.hasArbiter()
                    && current.voters().stream()
                            .anyMatch(voter -> chosen.voterIndex(voter.id()) < 0 && chosen.entry(voter.id()) != null))
                for (Entry entry : chosen.entries()) members.add(entry.name());
            for (String member : members) context.send(member, new Commit(List.of(next)));
        }

        @Override
        public Proposal visitFields(Fields f) {
            return new Proposal(next.visitFields(f), ids(evicted, f));
        }
    }

    /** Phase 1a. */
    record Prepare(long epoch, long ballot) implements Consensus {
        /** A ballot that only asks which leases have ended, and so disturbs no other proposer (Raft's pre-vote). */
        static final long PRE_VOTE = 1;

        @Override
        public Prepare visitFields(Fields f) {
            return new Prepare(counter(epoch, f), counter(ballot, f));
        }
    }

    /**
     * Phase 1b. It also refuses a lower ballot.
     *
     * @param acceptedBallot 0 if the voter has accepted nothing
     * @param expired the processes whose lease has ended at this voter
     * @param overdue those that have missed a renewal, including the expired ones
     */
    record Promise(
            long epoch,
            long ballot,
            long voter,
            long acceptedBallot,
            Proposal accepted,
            List<Long> expired,
            List<Long> overdue)
            implements Consensus {
        @Override
        public Promise visitFields(Fields f) {
            return new Promise(
                    counter(epoch, f),
                    counter(ballot, f),
                    f.i64(voter),
                    counter(acceptedBallot, f),
                    accepted.visitFields(f),
                    ids(expired, f),
                    ids(overdue, f));
        }
    }

    /** Phase 2a. */
    record Accept(long epoch, long ballot, Proposal proposal) implements Consensus {
        @Override
        public Accept visitFields(Fields f) {
            return new Accept(counter(epoch, f), counter(ballot, f), proposal.visitFields(f));
        }
    }

    /** Phase 2b. */
    record Accepted(long epoch, long ballot, long voter) implements Consensus {
        @Override
        public Accepted visitFields(Fields f) {
            return new Accepted(counter(epoch, f), counter(ballot, f), f.i64(voter));
        }
    }

    /** Chosen configurations, oldest first. */
    record Commit(List<ConfigurationDelta> deltas) implements Body {
        static final int MAX_DELTAS = 32;

        Commit(Configuration whole) {
            this(List.of(ConfigurationDelta.of(whole)));
        }

        @Override
        public Commit visitFields(Fields f) {
            return new Commit(f.list(deltas, MAX_DELTAS, 18, ConfigurationDelta.NONE));
        }
    }

    /** Asks for a {@link Commit} that leads from the configuration with this fingerprint to the receiver's. */
    record Fetch(long base) implements Body {
        @Override
        public Fetch visitFields(Fields f) {
            return new Fetch(f.i64(base));
        }
    }

    // ---- cold start and recovery ----

    /** The members that have left or were forced to, by process id. */
    record Departed(List<Long> processes) implements Body {
        @Override
        public Departed visitFields(Fields f) {
            return new Departed(ids(processes, f));
        }
    }

    /**
     * Asks whether a member is without a quorum too; only such members reply.
     *
     * @param epoch of the sender's configuration
     * @param nextEpoch 0 to only ask; otherwise the receiver gives up its vote for a configuration with this epoch
     * @param arbiter the sender's {@link Attributes#arbiter}
     */
    record Poll(long id, long epoch, long nextEpoch, int arbiter) implements Body {
        @Override
        public Poll visitFields(Fields f) {
            return new Poll(
                    f.i64(id), counter(epoch, f), counter(nextEpoch, f), f.varint(arbiter, 0, Attributes.MAX_ARBITER));
        }
    }

    /**
     * The reply to a {@link Poll}.
     *
     * @param epoch of the member's configuration
     * @param highestToken the highest epoch that it has seen, persisted or agreed to
     * @param waitMillis until all leases have ended that it or an earlier process of this member may have granted;
     *     {@link #BUSY} if the member has a quorum, or waits for seeds or another recovery
     */
    record PollReply(
            long pollId,
            Process process,
            int weight,
            Attributes attributes,
            long epoch,
            long highestToken,
            int waitMillis)
            implements Body {
        static final int BUSY = -1;

        @Override
        public PollReply visitFields(Fields f) {
            return new PollReply(
                    f.i64(pollId),
                    process.visitFields(f),
                    f.varint(weight, 0, OpenRing.MAX_WEIGHT),
                    attributes.visitFields(f),
                    counter(epoch, f),
                    counter(highestToken, f),
                    f.varint(waitMillis + 1, 0, 3 * LeaseTime.MAX_MILLIS) - 1);
        }
    }

    @Override
    public @Nullable String senderName() {
        return switch (body) {
            case Claim claim -> claim.member();
            case Grant grant -> grant.member();
            case Ready ready -> ready.member();
            default -> null;
        };
    }
}
