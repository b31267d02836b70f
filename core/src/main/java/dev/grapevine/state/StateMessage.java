package dev.grapevine.state;

import dev.grapevine.state.reconcile.ReconcileMessage;
import dev.grapevine.wire.Encodable;
import dev.grapevine.wire.Fields;
import dev.grapevine.wire.MalformedPacketException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The messages of replicated state ({@code docs/explanation/protocols/state.md}). */
public sealed interface StateMessage extends Encodable {
    /** A pre-encoded outgoing message. Received messages are always one of the other types. */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    record Encoded(byte[] bytes) implements StateMessage {
        static Encoded of(StateMessage message) {
            if (message instanceof Encoded encoded) return encoded;
            Fields out = Fields.growingWriter();
            message.visitFields(out);
            return new Encoded(out.toByteArray());
        }

        @Override
        public Encoded visitFields(Fields f) {
            f.raw(bytes, bytes.length);
            return this;
        }
    }

    /**
     * How far the sender has read an origin's updates; {@code origin} is {@link Origin#hash}.
     *
     * @param outOfOrderHash see {@link OriginLog#outOfOrderHash}
     */
    record OriginVersion(long origin, long version, int outOfOrderHash) {
        private static final OriginVersion PROTOTYPE = new OriginVersion(0, 0, 0);

        static OriginVersion of(OriginLog log) {
            return new OriginVersion(log.origin.hash(), log.maxVersion, log.outOfOrderHash());
        }

        /** Returns whether a peer at this version may have updates that the log lacks. */
        boolean hasNewsFor(@Nullable OriginLog log) {
            return version > (log == null ? 0 : log.maxVersion) || outOfOrderHash != 0 && !isSameAs(log);
        }

        boolean isSameAs(@Nullable OriginLog log) {
            return log == null
                    ? version == 0 && outOfOrderHash == 0
                    : version == log.maxVersion && outOfOrderHash == log.outOfOrderHash();
        }

        /** Returns the versions by origin hash, in the same order. */
        static Map<Long, Long> byOrigin(List<OriginVersion> versions) {
            Map<Long, Long> byOrigin = new LinkedHashMap<>();
            for (OriginVersion entry : versions) byOrigin.put(entry.origin(), entry.version());
            return byOrigin;
        }

        private OriginVersion visitFields(Fields f) {
            long originHash = f.i64(origin);
            long visited = f.varint(version << 1 | (outOfOrderHash == 0 ? 0 : 1), 0, Origin.MAX_VERSION << 1 | 1);
            return new OriginVersion(originHash, visited >>> 1, (visited & 1) == 0 ? 0 : f.i32(outOfOrderHash));
        }
    }

    /**
     * Starts an exchange: hashes over all of the sender's origins, and its recent changes, which usually explain any
     * difference.
     *
     * @param hashes one, or one per bucket of the origins' leading hash bits
     */
    record Summary(int[] hashes, List<OriginVersion> recent) implements StateMessage {}

    /**
     * The versions that the sender has.
     *
     * @param buckets how many hashes were compared; 0 if the receiver only requests what it lacks
     * @param listed the buckets whose origins are all included
     */
    record Digests(int buckets, List<Integer> listed, List<OriginVersion> versions) implements StateMessage {}

    /** Requests the updates of these origins above these versions. */
    record Request(List<OriginVersion> versions) implements StateMessage {}

    /**
     * Invites the receiver to {@link Pull} these origins, since it lacks more than gossip carries.
     *
     * @param isStream whether they are being written fast, so that the receiver should offer them to others in turn
     * @param isBinding whether the receiver should pull from nobody else: the writer waits for it, or it is its zone's gateway
     */
    record Offer(List<OriginVersion> versions, boolean isStream, boolean isBinding) implements StateMessage {
        /** Creates an offer that the receiver may ignore. */
        public Offer(List<OriginVersion> versions, boolean isStream) {
            this(versions, isStream, false);
        }
    }

    /**
     * Requests about {@code maxBytes} of the updates above these versions. The reply is one or more reliable deltas.
     *
     * @param id {@code 1..MAX_ID}
     * @param maxBytes 0 for a keepalive while the last reply is still arriving
     * @param sender the hash of the sender's shared origin
     * @param versions also cumulative acks, except those with an {@code outOfOrderHash}, below which there may be a gap
     * @param held later ranges that have arrived by broadcast and need not be sent, ascending for each origin
     */
    record Pull(int id, int maxBytes, long sender, List<OriginVersion> versions, List<VersionRange> held)
            implements StateMessage {
        static final int MAX_ID = 16_383;
        static final int MAX_HELD = 32;

        /** Creates a request for all updates. */
        public Pull(int id, int maxBytes, long sender, List<OriginVersion> versions) {
            this(id, maxBytes, sender, versions, List.of());
        }

        private Pull visitBody(Fields f) {
            return new Pull(
                    f.varint(id, 1, MAX_ID),
                    f.varint(maxBytes, 0, Integer.MAX_VALUE),
                    f.i64(sender),
                    StateMessage.versions(versions, f),
                    f.list(held, MAX_HELD, 10, VersionRange.PROTOTYPE, VersionRange::visitFields));
        }
    }

    /**
     * Carries updates.
     *
     * @param more whether the sender has more than fit
     * @param pullId of the {@link Pull} whose reply ends with this message; otherwise 0
     * @param broadcastBytes the size of this message if it is a broadcast, which the receiver forwards; otherwise 0
     */
    record Delta(List<Segment> segments, boolean more, int pullId, int broadcastBytes) implements StateMessage {
        /** Creates a delta for one member. */
        public Delta(List<Segment> segments, boolean more) {
            this(segments, more, 0, 0);
        }

        private Delta visitBody(Fields f) {
            boolean broadcast = f.flag(broadcastBytes > 0);
            List<Segment> visited = f.terminatedList(segments, Segment.PROTOTYPE, element -> element.visitFields(f));
            int end = f.varint(pullId << 1 | (more ? 1 : 0), 0, Pull.MAX_ID << 1 | 1);
            return new Delta(visited, (end & 1) != 0, end >>> 1, broadcast ? f.sizeBytes() : 0);
        }
    }

    /**
     * Asks some members to acknowledge a set of versions, or says which have; see {@link Watches}.
     *
     * @param id random id of the watch
     * @param view hash of the live members
     * @param target the versions that a member must have before it acks; empty in a reply
     * @param agreement if not 0, a hash of compaction steps that a member must share; see {@link CounterCompactor}
     * @param bits bit {@code i % 8} of byte {@code i / 8} stands for live member {@code i} in name order. In a request these
     *     are the receiver and those whom it must ask; in a reply, those that have acked
     * @param isRetry whether the request should take another path than the first one
     */
    record Watch(
            long id, long view, List<OriginVersion> target, long agreement, byte[] bits, boolean reply, boolean isRetry)
            implements StateMessage {}

    /** All members of the view with this hash have these versions, so their tombstones may be collected. */
    record Stable(long view, List<OriginVersion> versions) implements StateMessage {}

    /** Set reconciliation of entry ids; see {@link FullReconciliation}. */
    record Comparison(ReconcileMessage message) implements StateMessage {}

    /**
     * The initiator's request for the differing entries, to be followed by the responder's progress.
     *
     * @param exchange the number of the comparison, {@code 0..255}
     * @param session the id that the responses repeat. Unlike that number, it differs from those of earlier processes
     * @param ids of entries
     * @param keys further keys whose current entries it needs
     */
    record Fetch(int exchange, int session, Scope scope, long[] ids, List<StateKey> keys) implements StateMessage {
        /** The entries that the initiator needs besides the keys. */
        public enum Scope {
            /** Those with the ids. */
            LISTED,
            /** All others, since it has only the ids. */
            ALL_OTHERS,
            /** Those that have changed since the last round began, except for the ids. This begins the next round. */
            CHANGED
        }

        private static final List<Scope> SCOPES = List.of(Scope.values());
    }

    /**
     * The current state of the requested keys; {@link Entry#ABSENT} if the sender has nothing. Without items, a keepalive.
     *
     * @param awaitsPull whether the sender has more, and waits for {@link PullEntries}
     */
    record Entries(int session, List<KeyedEntry> items, boolean awaitsPull) implements StateMessage {}

    /** Asks for about {@code maxBytes} of further {@link Entries}; 0 is a keepalive. */
    record PullEntries(int exchange, int maxBytes) implements StateMessage {}

    /**
     * All requested entries were sent.
     *
     * @param sentCount how many in this session
     * @param missingIds those of the initiator's ids that the sender lacks, if the initiator listed them
     * @param completed the versions that the sender had completed when the round began
     * @param collected how far it has collected tombstones
     * @param digests of the sender's sets of ids that this session has compared, and whose changes it has sent; optional
     */
    record Finished(
            int session,
            int sentCount,
            long[] missingIds,
            VersionVector completed,
            VersionVector collected,
            long[] digests)
            implements StateMessage {
        static final int MAX_DIGESTS = 12; // two requests, each with three attempts that may be duplicated

        /** Returns whether the session began with the set that has this digest. */
        boolean continues(long digest) {
            return digests.length == 0 || Arrays.stream(digests).anyMatch(compared -> compared == digest);
        }

        private Finished visitBody(Fields f) {
            return new Finished(
                    f.i32(session),
                    f.varint(sentCount, 0, Integer.MAX_VALUE),
                    f.ids(missingIds, Integer.MAX_VALUE),
                    completed.visitFields(f),
                    collected.visitFields(f),
                    f.hasMore(digests.length > 0) ? f.longs(digests, MAX_DIGESTS) : digests);
        }
    }

    /** Asks for the receiver's wall clock; see {@link MajorityClock}. */
    record TimeRequest() implements StateMessage {}

    /** The sender's wall clock, and whether that has stepped forward since its process started. */
    record TimeReply(long epochMillis, boolean hasStepped) implements StateMessage {}

    /** Compares the contents of replicas. */
    record Audit(AuditMessage message) implements StateMessage {}

    /** Answers a message whose {@link Stamp} does not show that the two replicas can merge. */
    record Handshake(Lineage lineage, boolean isReply) implements StateMessage {}

    /** Wraps every other message of a node that knows its cluster's id; see {@link HistoryGuard}. */
    record Stamped(Stamp stamp, StateMessage message) implements StateMessage {}

    /** Maximum number of hashes in a {@link Summary}. */
    int MAX_HASHES = 1 << 12;

    /** Maximum number of members in a view. */
    int MAX_VIEW = 1 << 20;

    /** One prototype per message, in wire type order. */
    final class Examples {
        static final List<StateMessage> ALL = List.of(
                new Summary(new int[1], List.of()),
                new Offer(List.of(), false),
                new Digests(0, List.of(), List.of()),
                new Request(List.of()),
                new Delta(List.of(), false),
                new Watch(0, 0, List.of(), 0, new byte[0], false, false),
                new Comparison(new ReconcileMessage.Want(0, 0, 0)),
                new Fetch(0, 0, Fetch.Scope.LISTED, new long[0], List.of()),
                new Entries(0, List.of(), false),
                new Finished(0, 0, new long[0], VersionVector.EMPTY, VersionVector.EMPTY, new long[0]),
                new Pull(1, 0, 0, List.of()),
                new PullEntries(0, 0),
                new Stable(0, List.of()),
                new TimeRequest(),
                new TimeReply(0, false),
                new Audit(new AuditMessage.Verify(0)),
                new Handshake(new Lineage(Horizon.NONE, List.of(), 0, false, false, true), false),
                new Stamped(Stamp.NONE, new TimeRequest()));
        private static final List<StateMessage> WRAPPED = ALL.subList(0, ALL.size() - 1);
    }

    @Override
    default StateMessage visitFields(Fields f) {
        return visitOneOf(Examples.ALL, f);
    }

    private StateMessage visitOneOf(List<StateMessage> types, Fields f) {
        return switch (f.typeTag(this, types)) {
            case Summary(int[] hashes, List<OriginVersion> recent) -> {
                int[] visited = f.ints(hashes, f.varint(hashes.length, 1, MAX_HASHES));
                f.check(Integer.bitCount(visited.length) == 1);
                yield new Summary(visited, versions(recent, f));
            }
            case Offer(List<OriginVersion> versions, boolean isStream, boolean isBinding) ->
                new Offer(versions(versions, f), f.flag(isStream), f.flag(isBinding));
            case Pull pull -> pull.visitBody(f);
            case Digests(int buckets, List<Integer> listed, List<OriginVersion> versions) -> {
                int count = f.varint(buckets, 0, MAX_HASHES);
                f.check(Integer.bitCount(count) <= 1);
                int last = Math.max(0, count - 1);
                List<Integer> visited =
                        f.list(listed, Integer.MAX_VALUE, 1, 0, (element, fields) -> f.varint(element, 0, last));
                yield new Digests(count, visited, versions(versions, f));
            }
            case Request(List<OriginVersion> versions) -> new Request(versions(versions, f));
            case Delta delta -> delta.visitBody(f);
            case Watch(
                    long id,
                    long view,
                    List<OriginVersion> target,
                    long agreement,
                    byte[] bits,
                    boolean reply,
                    boolean isRetry) ->
                new Watch(
                        f.i64(id),
                        f.i64(view),
                        versions(target, f),
                        f.flag(agreement != 0) ? f.i64(agreement) : 0,
                        f.bytes(bits, MAX_VIEW / 8),
                        f.flag(reply),
                        f.flag(isRetry));
            case Comparison(ReconcileMessage inner) -> new Comparison(inner.visitFields(f));
            case Fetch(int exchange, int session, Fetch.Scope scope, long[] ids, List<StateKey> keys) ->
                new Fetch(
                        f.u8(exchange),
                        f.i32(session),
                        f.enumValue(scope, Fetch.SCOPES),
                        f.ids(ids, Integer.MAX_VALUE),
                        f.list(keys, Integer.MAX_VALUE, 3, StateKey.PROTOTYPE, StateKey::visitFields));
            case Entries(int session, List<KeyedEntry> items, boolean awaitsPull) ->
                new Entries(f.i32(session), entries(items, f), f.flag(awaitsPull));
            case PullEntries(int exchange, int maxBytes) ->
                new PullEntries(f.u8(exchange), f.varint(maxBytes, 0, Integer.MAX_VALUE));
            case Finished finished -> finished.visitBody(f);
            case TimeRequest request -> request;
            case TimeReply(long epochMillis, boolean hasStepped) ->
                new TimeReply(f.u48(epochMillis), f.flag(hasStepped));
            case Handshake(Lineage lineage, boolean isReply) -> {
                Handshake head = new Handshake(lineage.visitFields(f), f.flag(isReply));
                yield new Handshake(head.lineage().visitHasData(f), head.isReply());
            }
            case Stamped(Stamp stamp, StateMessage message) ->
                new Stamped(
                        stamp.visitFields(f),
                        f.isReading() ? message.visitOneOf(Examples.WRAPPED, f) : message.visitFields(f));
            case Stable(long view, List<OriginVersion> versions) -> new Stable(f.i64(view), versions(versions, f));
            case Audit(AuditMessage inner) -> new Audit(inner.visitFields(f));
            case Encoded encoded -> throw new IllegalArgumentException("message is already encoded");
        };
    }

    private static List<KeyedEntry> entries(List<KeyedEntry> items, Fields f) {
        KeyedEntry prototype = new KeyedEntry(StateKey.PROTOTYPE, Entry.ABSENT);
        return f.list(items, Integer.MAX_VALUE, 5, prototype, (item, fields) -> {
            StateKey key = item.key().visitFields(f);
            return new KeyedEntry(key, item.entry().visitFields(f, key));
        });
    }

    private static List<OriginVersion> versions(List<OriginVersion> versions, Fields f) {
        return f.list(versions, Integer.MAX_VALUE, 9, OriginVersion.PROTOTYPE, OriginVersion::visitFields);
    }

    /**
     * Reads one message.
     *
     * @throws MalformedPacketException if the bytes are not a valid message or exceed a limit
     */
    static StateMessage decode(ByteBuffer from) {
        return Examples.ALL.getFirst().visitFields(Fields.reader(from));
    }
}
