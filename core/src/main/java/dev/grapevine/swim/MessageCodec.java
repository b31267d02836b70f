package dev.grapevine.swim;

import dev.grapevine.core.Address;
import dev.grapevine.core.RingMembership;
import dev.grapevine.internal.OpenRing;
import dev.grapevine.membership.Member;
import dev.grapevine.membership.ProbeResult;
import dev.grapevine.membership.ProbeType;
import dev.grapevine.membership.Status;
import dev.grapevine.membership.Tags;
import dev.grapevine.protocol.Subtree;
import dev.grapevine.swim.Message.Announce;
import dev.grapevine.swim.Message.Announce.Kind;
import dev.grapevine.swim.Message.FailureReport;
import dev.grapevine.swim.Message.Update;
import dev.grapevine.wire.Fields;
import java.util.List;
import java.util.function.UnaryOperator;

/** The layouts of the membership messages. {@code docs/reference/wire-format.md} has them as a table. */
final class MessageCodec {
    private static final int MAX_SEQUENCE = 0xFFFF;
    private static final int MIN_MEMBER_BYTES = 15; // of a member on the wire
    private static final int MAX_LISTED = 4096; // members in a summary or pull
    private static final long MAX_MILLIS = (1L << 40) - 1; // 34 years, so that the nanoseconds fit in a long

    private static final List<Status> STATUSES = List.of(Status.values());
    private static final List<ProbeType> PROBE_TYPES = List.of(ProbeType.values());
    private static final List<Kind> KINDS = List.of(Kind.values());
    private static final List<ProbeResult> PROBE_RESULTS = List.of(ProbeResult.values());

    private static final List<Update.Left.Cause> CAUSES = List.of(Update.Left.Cause.values());
    private static final Address ADDRESS = Address.loopback(1);
    private static final Member MEMBER = new Member("-", 0, 0, Status.ALIVE, ADDRESS, Tags.NONE, 1, 1);
    private static final OpenRing RING = new OpenRing(0, 0, 0, false);
    private static final int UNSTEADY =
            OpenRing.MAX_WEIGHT + 1; // added to the weight, so that steady members pay no byte
    private static final int HAS_RINGS = 0x80; // in a member's status byte
    private static final int HAS_ALTERNATE = 0x40;
    private static final int STATUS_MASK = 0x3F;
    private static final FailureReport REPORT = new FailureReport("", List.of(), List.of(), 0, 0);
    private static final FailureReport.Probe PROBE = new FailureReport.Probe(ProbeType.UDP, ProbeResult.ACK, 0);
    private static final int[] NONE = {};

    /** One prototype per message, in wire type order. */
    static final List<Message> PROTOTYPES = List.of(
            new Message.Ping(0, 0, 0),
            new Message.Ack(0, 0),
            new Message.PingRequest(0, 0, ADDRESS),
            new Message.Nack(0),
            new Message.ConfirmRequest("", 0, 0),
            new Message.Join(MEMBER, ADDRESS, 0),
            new Message.ObservedAddress(ADDRESS),
            new Message.SyncRequest(0, NONE),
            new Message.SyncSummary(0, 0, 0, 0, NONE, NONE),
            new Message.SyncPull(NONE),
            new Message.MemberRecord(MEMBER),
            new Message.NameConflict(MEMBER, 0),
            new Update.Alive(MEMBER, 0),
            new Update.Suspect("", 0, 0, "", 0),
            new Update.Failed("", 0, 0, REPORT, 0),
            new Update.Left("", 0, 0, "", 0),
            new Announce(0, 0, 0, Kind.JOINED, List.of(), List.of()),
            new Message.Overlay(MEMBER, new HyParView.Message.Join()));

    /** One prototype per HyParView message, in wire type order. */
    private static final List<HyParView.Message> OVERLAY_PROTOTYPES = List.of(
            new HyParView.Message.Join(),
            new HyParView.Message.ForwardJoin(ADDRESS, 0),
            new HyParView.Message.Neighbor(false),
            new HyParView.Message.NeighborReply(false),
            new HyParView.Message.Disconnect(),
            new HyParView.Message.Shuffle(ADDRESS, List.of(), 0),
            new HyParView.Message.ShuffleReply(List.of()));

    private MessageCodec() {}

    /**
     * Visits a message. {@code onMember} is called for each decoded member and may return an equal, interned instance.
     */
    static Message visitFields(Message message, Fields f, UnaryOperator<Member> onMember) {
        return switch (message) {
            case Message.Ping(int sequence, int target, int digest) ->
                new Message.Ping(sequence(sequence, f), f.i32(target), f.i32(digest));
            case Message.Ack(int sequence, int digest) ->
                new Message.Ack(sequence(sequence, f), f.hasMore(digest != 0) ? f.i32(digest) : 0);
            case Message.PingRequest(int sequence, int target, Address address) ->
                new Message.PingRequest(sequence(sequence, f), f.i32(target), f.reachable(address));
            case Message.Nack(int sequence) -> new Message.Nack(sequence(sequence, f));
            case Message.ConfirmRequest(String name, long generation, long incarnation) ->
                new Message.ConfirmRequest(name(name, f), generation(generation, f), incarnation(incarnation, f));
            case Message.Join(Member self, Address to, int receiver) ->
                new Message.Join(member(self, f, onMember), f.reachable(to), f.i32(receiver));
            case Message.ObservedAddress(Address address) -> new Message.ObservedAddress(f.reachable(address));
            case Message.SyncRequest(int bits, int[] hashes) -> {
                int visitedBits = f.u8(bits, TableDigest.MIN_BITS, TableDigest.MAX_BITS);
                yield new Message.SyncRequest(visitedBits, f.ints(hashes, 1 << visitedBits));
            }
            case Message.SyncSummary(int bits, int bucket, int low, int high, int[] nameTags, int[] versions) -> {
                int visitedBits = f.u8(bits, TableDigest.MIN_BITS, TableDigest.MAX_BITS);
                int visitedBucket = f.varint(bucket, 0, (1 << visitedBits) - 1);
                int first = f.i32(low);
                int last = f.i32(high);
                int count = f.count(nameTags.length, MAX_LISTED, 8);
                yield new Message.SyncSummary(
                        visitedBits, visitedBucket, first, last, f.ints(nameTags, count), f.ints(versions, count));
            }
            case Message.SyncPull(int[] nameTags) ->
                new Message.SyncPull(f.ints(nameTags, f.count(nameTags.length, MAX_LISTED, 4)));
            case Message.MemberRecord(Member member, long failedMillis) -> {
                Member visited = member(member, f, onMember);
                yield new Message.MemberRecord(
                        visited, visited.status() == Status.FAILED ? f.varint(failedMillis, 0, MAX_MILLIS) : 0);
            }
            case Message.NameConflict(Member other, long ageMillis) ->
                new Message.NameConflict(member(other, f, onMember), f.varint(ageMillis, 0, MAX_MILLIS));
            case Update.Alive(Member member, int hops) -> new Update.Alive(member(member, f, onMember), f.u8(hops));
            case Update.Suspect(String name, long generation, long incarnation, String reporter, int hops) ->
                new Update.Suspect(
                        name(name, f),
                        generation(generation, f),
                        incarnation(incarnation, f),
                        name(reporter, f),
                        f.u8(hops));
            case Update.Failed(String name, long generation, long incarnation, FailureReport report, int hops) ->
                new Update.Failed(
                        name(name, f),
                        generation(generation, f),
                        incarnation(incarnation, f),
                        report(report, f),
                        f.u8(hops));
            case Update.Left(
                    String name,
                    long generation,
                    long incarnation,
                    String by,
                    int hops,
                    Update.Left.Cause cause) ->
                new Update.Left(
                        name(name, f),
                        generation(generation, f),
                        incarnation(incarnation, f),
                        f.string(by, 0, Member.MAX_NAME_BYTES),
                        f.u8(hops),
                        f.enumValue(cause, CAUSES));
            case Announce announce -> announce(announce, f, onMember);
            case Message.Overlay(Member self, HyParView.Message overlay) ->
                new Message.Overlay(member(self, f, onMember), overlay(f.typeTag(overlay, OVERLAY_PROTOTYPES), f));
        };
    }

    private static Announce announce(Announce message, Fields f, UnaryOperator<Member> onMember) {
        int sequence = sequence(message.sequence(), f);
        long from = f.i64(message.from());
        long to = f.i64(message.to());
        int kinds = KINDS.size(); // added to the kind if a range of zones follows
        int kind = f.u8(KINDS.indexOf(message.kind()) + (message.zones() == 0 ? 0 : kinds), 0, 2 * kinds - 1);
        long zones = kind < kinds ? 0 : f.varint(message.zones(), 1, Subtree.WHOLE.zones());
        return new Announce(
                sequence,
                from,
                to,
                KINDS.get(kind % kinds),
                members(message.members(), f, onMember),
                members(message.others(), f, onMember),
                zones);
    }

    private static HyParView.Message overlay(HyParView.Message message, Fields f) {
        return switch (message) {
            case HyParView.Message.Join join -> join;
            case HyParView.Message.ForwardJoin(Address joiner, int ttl) ->
                new HyParView.Message.ForwardJoin(f.reachable(joiner), f.u8(ttl));
            case HyParView.Message.Neighbor(boolean urgent) -> new HyParView.Message.Neighbor(f.flag(urgent));
            case HyParView.Message.NeighborReply(boolean accepted) ->
                new HyParView.Message.NeighborReply(f.flag(accepted));
            case HyParView.Message.Disconnect disconnect -> disconnect;
            case HyParView.Message.Shuffle(Address origin, List<Address> peers, int ttl) ->
                new HyParView.Message.Shuffle(f.reachable(origin), peers(peers, f), f.u8(ttl));
            case HyParView.Message.ShuffleReply(List<Address> peers) ->
                new HyParView.Message.ShuffleReply(peers(peers, f));
        };
    }

    private static List<Address> peers(List<Address> peers, Fields f) {
        return f.list(peers, HyParView.MAX_SHUFFLED, 7, ADDRESS, (peer, fields) -> f.reachable(peer));
    }

    private static int sequence(int sequence, Fields f) {
        return f.varint(sequence, 0, MAX_SEQUENCE);
    }

    private static String name(String name, Fields f) {
        return f.string(name, 1, Member.MAX_NAME_BYTES);
    }

    private static long generation(long generation, Fields f) {
        return f.varint(generation, 0, Member.MAX_GENERATION);
    }

    private static long incarnation(long incarnation, Fields f) {
        return f.varint(incarnation, 0, Member.MAX_INCARNATION);
    }

    /** Returns the size of a member on the wire. */
    static int sizeBytes(Member member) {
        Fields sizer = Fields.sizer();
        member(member, sizer, UnaryOperator.identity());
        return sizer.sizeBytes();
    }

    private static Member member(Member member, Fields f, UnaryOperator<Member> onMember) {
        Address alternate = member.alternateAddress();
        int flags = f.u8(member.status().ordinal()
                | (member.rings().isEmpty() ? 0 : HAS_RINGS)
                | (alternate == null ? 0 : HAS_ALTERNATE));
        f.check((flags & STATUS_MASK) < STATUSES.size());
        Status status = STATUSES.get(flags & STATUS_MASK);
        String name = name(member.name(), f);
        long generation = generation(member.generation(), f);
        long incarnation = incarnation(member.incarnation(), f);
        Address address = f.reachable(member.address());
        int min = f.u8(member.minProtocol(), 1, 255);
        int max = f.u8(member.maxProtocol(), min, 255);
        Tags tags = member.tags().visitFields(f);
        List<RingMembership> rings = (flags & HAS_RINGS) == 0
                ? List.of()
                : f.list(member.rings(), OpenRing.MAX_PER_MEMBER, 8, RING, MessageCodec::ring);
        if ((flags & HAS_ALTERNATE) != 0) alternate = f.reachable(alternate == null ? ADDRESS : alternate);
        if (!f.isReading()) return member;
        f.check(alternate == null || alternate.v6() != address.v6());
        f.check(rings.isEmpty() == ((flags & HAS_RINGS) == 0));
        return onMember.apply(
                new Member(name, generation, incarnation, status, address, tags, min, max, rings, alternate));
    }

    private static OpenRing ring(RingMembership entry, Fields f) {
        OpenRing ring = (OpenRing) entry;
        long id = f.u48(ring.id());
        int expected = f.varint(ring.expected(), 0, OpenRing.MAX_EXPECTED);
        int weight = f.varint(ring.weight() + (ring.isUnsteady() ? UNSTEADY : 0), 0, UNSTEADY + OpenRing.MAX_WEIGHT);
        return new OpenRing(id, expected, weight % UNSTEADY, weight >= UNSTEADY);
    }

    private static List<Member> members(List<Member> members, Fields f, UnaryOperator<Member> onMember) {
        return f.list(
                members,
                Integer.MAX_VALUE,
                MIN_MEMBER_BYTES,
                MEMBER,
                (element, fields) -> member(element, f, onMember));
    }

    private static FailureReport report(FailureReport report, Fields f) {
        return new FailureReport(
                name(report.reporter(), f),
                f.list(report.confirmers(), FailureReport.MAX_CONFIRMERS, 2, "", MessageCodec::name),
                f.list(report.probes(), FailureReport.MAX_PROBES, 3, PROBE, MessageCodec::probe),
                f.u8(Math.min(255, report.localHealth())),
                f.varint(report.silentMillis(), 0, MAX_MILLIS));
    }

    private static FailureReport.Probe probe(FailureReport.Probe probe, Fields f) {
        ProbeType type = f.enumValue(probe.type(), PROBE_TYPES);
        return new FailureReport.Probe(
                type, f.enumValue(probe.result(), PROBE_RESULTS), f.varint(probe.durationMillis(), 0, MAX_MILLIS));
    }
}
