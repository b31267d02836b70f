package dev.grapevine.ring;

import dev.grapevine.core.Limit;
import dev.grapevine.core.Limits;
import dev.grapevine.internal.OpenRing;
import dev.grapevine.membership.Member;
import dev.grapevine.protocol.MemberTree;
import dev.grapevine.wire.Encodable;
import dev.grapevine.wire.Fields;
import dev.grapevine.wire.Hash;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Who votes and who holds keys in a ring with a quorum. Its voters choose the next one, by Paxos or in the arbiter's store.
 * Members appear as processes, with a random id, since a restarted member has forgotten what it promised.
 *
 * @param epoch grows with every change, and is the fencing token of the slots acquired under this configuration
 * @param firstEpoch of the cold start or recovery that this configuration descends from
 * @param votersEpoch in which {@code voters} or {@code targetVoters} last changed
 * @param targetVoters the number of voters that the ring should have; without an arbiter, a lease takes a majority of it
 * @param lastLeaver the last member that gave up its vote; empty for none. Its name breaks a tie in a {@link QuorumRecovery}
 * @param entries the members that may hold a lease, sorted by name
 * @param arbiter the {@link ArbiterRecord#id} of the store that keeps it; {@link Attributes#NO_ARBITER} for Paxos
 * @param inheritedMillis for how long the voters of an earlier configuration may still grant leases; usually 0
 */
record Configuration(
        long epoch,
        long firstEpoch,
        long votersEpoch,
        int targetVoters,
        List<Process> voters,
        String lastLeaver,
        List<Entry> entries,
        int arbiter,
        int inheritedMillis)
        implements Encodable {
    /** The configuration of a node that knows none. */
    static final Configuration NONE = new Configuration(0, 0, 0, 1, List.of(), "", List.of(), Attributes.NO_ARBITER, 0);

    /** Every voter renews its lease with every other, so their number is limited. */
    static final int MAX_VOTERS = Limit.VOTERS.defaultValue();

    static final int MAX_ENTRIES = Character.MAX_VALUE - 1;

    /** Leaves room to count on from any epoch that the network delivers. */
    static final long MAX_EPOCH = 1L << 62;

    /** One run of a member. */
    record Process(String name, long id) implements Encodable {
        static final Process PROTOTYPE = new Process("-", 0);

        @Override
        public Process visitFields(Fields f) {
            return new Process(f.string(name, 1, Member.MAX_NAME_BYTES), f.i64(id));
        }
    }

    /**
     * A member that may hold a lease.
     *
     * @param since the epoch in which it entered or last raised its weight; see {@link Handoff}
     * @param released the last epoch for which it has released the slots of others
     */
    record Entry(Process process, int weight, Attributes attributes, long since, long released)
            implements MemberTree.Peer {
        static final Comparator<Entry> BY_NAME = Comparator.comparing(Entry::name);
        private static final Entry PROTOTYPE = new Entry(Process.PROTOTYPE, 0, Attributes.PROTOTYPE, 0, 0);

        @Override
        public long id() {
            return process.id();
        }

        @Override
        public int zone() {
            return attributes.zone();
        }

        @Override
        public String name() {
            return process.name();
        }

        LeaseTime leaseTime() {
            return attributes.leaseTime();
        }

        Entry withReleased(long epoch) {
            return new Entry(process, weight, attributes, since, epoch);
        }

        private Entry visitFields(Fields f, long epoch) {
            return new Entry(
                    process.visitFields(f),
                    f.varint(weight, 0, OpenRing.MAX_WEIGHT),
                    f.interned(attributes, Attributes::visitFields),
                    epoch - f.varint(epoch - since, 0, epoch),
                    epoch - f.varint(epoch - released, 0, epoch));
        }
    }

    static int majority(int count) {
        return count / 2 + 1;
    }

    /** Returns the number of voters for a ring of this expected size. */
    static int targetVotersFor(int expected, Limits limits) {
        return Math.min(expected, limits.get(Limit.VOTERS));
    }

    /** Returns whether a member with this expected size would leave so many members without a quorum. */
    boolean wouldStop(int expected, int members, Limits limits) {
        int wanted = targetVotersFor(expected, limits);
        return wanted > targetVoters && majority(wanted) > members;
    }

    boolean hasArbiter() {
        return arbiter != Attributes.NO_ARBITER;
    }

    /** Returns the id of the voter that writes the arbiter's record; 0 if there is no voter. */
    long leader() {
        return voters.isEmpty() ? 0 : voters.getFirst().id();
    }

    /** Returns this configuration with this voter first. */
    Configuration ledBy(Process leader) {
        if (voters.isEmpty() || leader.id() == leader()) return this;
        List<Process> ordered = Stream.concat(Stream.of(leader), voters.stream())
                .distinct()
                .limit(targetVoters)
                .toList();
        return new Configuration(
                epoch, firstEpoch, epoch, targetVoters, ordered, "", entries, arbiter, inheritedMillis);
    }

    /** Returns this configuration as an arbiter keeps it. All members vote, as far as there is room. */
    Configuration keptBy(int id, Process leader, Limits limits) {
        int room = limits.get(Limit.VOTERS);
        List<Process> all = VoterPlacement.choose(room, List.of(), entries).stream()
                .map(Entry::process)
                .toList();
        return new Configuration(epoch, firstEpoch, epoch, room, all, "", entries, id, 0).ledBy(leader);
    }

    /** Returns the successor in which one member has replaced all voters without their consent. */
    Configuration inheritedBy(Process member, int graceMillis, int epochStep) {
        long next = epoch + epochStep;
        return new Configuration(
                next,
                firstEpoch,
                next,
                targetVoters,
                List.of(member),
                "",
                entries,
                arbiter,
                Math.max(inheritedMillis, graceMillis));
    }

    LeaseTime longestLease() {
        return entries.stream().map(Entry::leaseTime).reduce(new LeaseTime(LeaseTime.MIN_MILLIS), LeaseTime::max);
    }

    /** Returns how many voters a member must reach: those that choose the next configuration, or with an arbiter all. */
    int paxosQuorum() {
        return hasArbiter() ? Math.max(1, voters.size()) : majority(voters.size());
    }

    /** Returns how many voters make a lease. It is never less than {@link #paxosQuorum}. */
    int leaseQuorum() {
        return hasArbiter() ? paxosQuorum() : majority(targetVoters);
    }

    /** Returns whether a ring without an arbiter has fewer members that vote than it should. */
    boolean lacksVoters() {
        return !hasArbiter()
                && voters.stream().filter(voter -> entry(voter.id()) != null).count() < targetVoters;
    }

    /** Returns the index of this process among the voters; -1 if it is none. */
    int voterIndex(long id) {
        for (int i = 0; i < voters.size(); i++) if (voters.get(i).id() == id) return i;
        return -1;
    }

    @Nullable
    Entry entry(long id) {
        for (Entry entry : entries) if (entry.id() == id) return entry;
        return null;
    }

    /** Returns the index of the entry with this name; negative if there is none. */
    int indexOf(String name) {
        return Collections.binarySearch(
                entries, new Entry(new Process(name, 0), 0, Attributes.PROTOTYPE, 0, 0), Entry.BY_NAME);
    }

    Configuration with(List<Process> otherVoters, List<Entry> otherEntries) {
        return new Configuration(
                epoch,
                firstEpoch,
                votersEpoch,
                targetVoters,
                otherVoters,
                lastLeaver,
                otherEntries,
                arbiter,
                inheritedMillis);
    }

    /** Returns a hash that tells it apart from other proposals or recoveries with the same epoch. */
    long fingerprint() {
        long hash = Hash.join(epoch, inheritedMillis);
        for (Process voter : voters) hash = Hash.join(hash, voter.id());
        for (Entry entry : entries)
            hash = Hash.join(Hash.join(hash, entry.id() + entry.weight()), entry.since() * 31 + entry.released());
        return hash;
    }

    /** Returns the tree of the entries that do not vote. The voters are its root. */
    MemberTree nonVoters(Limits limits) {
        Limit.VOTERS.crossedIf(entries.size() > voters.size() && voters.size() == limits.get(Limit.VOTERS));
        return new MemberTree(
                entries.stream().filter(entry -> voterIndex(entry.id()) < 0).toList(), firstEpoch, limits);
    }

    /** Returns the epoch that all entries must have released for the hand-off to be complete. */
    long lastSince() {
        return entries.stream().mapToLong(Entry::since).max().orElse(0);
    }

    @Override
    public Configuration visitFields(Fields f) {
        long visitedEpoch = f.varint(epoch, 0, f.isReading() ? MAX_EPOCH : Long.MAX_VALUE);
        Configuration visited = new Configuration(
                visitedEpoch,
                visitedEpoch - f.varint(epoch - firstEpoch, 0, visitedEpoch),
                visitedEpoch - f.varint(epoch - votersEpoch, 0, visitedEpoch),
                f.u8(targetVoters, 1, MAX_VOTERS),
                f.list(voters, MAX_VOTERS, 10, Process.PROTOTYPE),
                f.string(lastLeaver, 0, Member.MAX_NAME_BYTES),
                f.list(
                        entries,
                        MAX_ENTRIES,
                        14,
                        Entry.PROTOTYPE,
                        (entry, fields) -> entry.visitFields(fields, visitedEpoch)),
                f.varint(arbiter, 0, Attributes.MAX_ARBITER),
                f.varint(inheritedMillis, 0, ArbiterRecord.MAX_GRACE_MILLIS));
        if (f.isReading()) f.check(visited.isValid());
        return visited;
    }

    boolean isValid() {
        for (int i = 1; i < entries.size(); i++)
            if (Entry.BY_NAME.compare(entries.get(i - 1), entries.get(i)) >= 0) return false;
        return voters.size() <= targetVoters && entries.size() <= MAX_ENTRIES;
    }
}
