package dev.grapevine.state;

import dev.grapevine.state.reconcile.ReconcileMessage;
import dev.grapevine.transfer.ContentId;
import dev.grapevine.transfer.TransferMessage;
import dev.grapevine.wire.Encodable;
import dev.grapevine.wire.Fields;
import dev.grapevine.wire.MalformedPacketException;
import java.nio.ByteBuffer;
import java.util.List;

/** The messages of replicated state ({@code docs/protocols/state.md}). */
public sealed interface StateMessage extends Encodable {
    /** A message ready to send. A received message is one of the others. */
    @SuppressWarnings("ArrayRecordComponent") // made once, never compared
    record Encoded(byte[] bytes) implements StateMessage {
        static Encoded of(StateMessage message) {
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
     * @param beyond stands for updates that the sender has above {@code version}, 0 for none
     */
    record Mark(long origin, long version, int beyond) {
        private static final Mark EXAMPLE = new Mark(0, 0, 0);

        private Mark pass(Fields f) {
            long of = f.i64(origin);
            long passed = f.varint(version << 1 | (beyond == 0 ? 0 : 1), 0, Origin.MAX_VERSION << 1 | 1);
            return new Mark(of, passed >>> 1, (passed & 1) == 0 ? 0 : f.i32(beyond));
        }
    }

    /**
     * Begins an exchange: hashes of everything that the sender has, and its recent changes, which usually include the
     * few differences.
     *
     * @param hashes one, or several by the leading bits of the origins' hashes
     * @param content a hash of the visible values; 0 while they change
     * @param allowed rate of updates that the sender may make, per second and times 1000, for flow control
     * @param wanted rate that the sender would like to have
     */
    record Summary(int[] hashes, int content, long allowed, long wanted, List<Mark> recent) implements StateMessage {}

    /** Answers a {@link Summary} with the receiver's new rate. */
    record Rate(long allowed) implements StateMessage {}

    /**
     * The versions that the sender has.
     *
     * @param buckets how many hashes were compared; 0 if the marks are in no order
     * @param listed the buckets whose marks are all here
     */
    record Digests(int buckets, List<Integer> listed, List<Mark> marks) implements StateMessage {}

    /** Requests the updates of these origins above these versions. */
    record Request(List<Mark> marks) implements StateMessage {}

    /**
     * Updates.
     *
     * @param more whether the sender stopped because of its budget
     * @param relayedBytes the size of this message if all members get it, since the receiver then passes it on; else 0
     */
    record Delta(List<Segment> segments, boolean more, int relayedBytes) implements StateMessage {
        /** Updates for one member. */
        public Delta(List<Segment> segments, boolean more) {
            this(segments, more, 0);
        }
    }

    /**
     * Collects which members have seen a cut, with one bit per member of the view in the order of their names.
     *
     * @param id random number of the watch
     * @param view hash of the view's members
     * @param cut versions to be seen
     * @param bits bit {@code i % 8} of byte {@code i / 8}: member {@code i} has seen the cut
     * @param reply whether this answers another one
     * @param next how many members after the receiver get the watch through it
     */
    record Watch(long id, long view, List<Mark> cut, byte[] bits, boolean reply, int next) implements StateMessage {}

    /** Compares all entries by their ids ({@link Repairs}). */
    record Comparison(ReconcileMessage message) implements StateMessage {}

    /**
     * The initiator of a comparison knows the differences. It requests entries, and the responder's progress after them.
     *
     * @param exchange the number of the comparison, {@code 0..255}
     * @param others whether it has just these ids, and needs all other entries
     * @param ids of entries
     * @param keys further keys whose present state it needs
     * @param old writers of its differing entries, since the responder may have put them aside
     */
    record Fetch(int exchange, boolean others, long[] ids, List<StateKey> keys, long[] old) implements StateMessage {}

    /** The present state of the requested keys; {@link Entry#ABSENT} if the sender has nothing. */
    record Entries(int exchange, List<KeyedEntry> items) implements StateMessage {}

    /**
     * All requested entries were sent.
     *
     * @param given how many in this comparison
     * @param lacking those of the initiator's ids that the sender lacks, if the initiator listed them
     * @param seen the updates that the sender had completed at the first request
     * @param collected up to where it has forgotten removals
     * @param ages of the origins that are over and left nothing, milliseconds
     */
    record Finished(
            int exchange, int given, long[] lacking, VersionVector seen, VersionVector collected, VersionVector ages)
            implements StateMessage {}

    /** Moves the bytes of a large value. */
    record Transfer(TransferMessage message) implements StateMessage {}

    /** Most hashes in a {@link Summary}. */
    int MAX_HASHES = 1 << 12;

    /** Most members in a view. */
    int MAX_VIEW = 1 << 20;

    /** An example of each message, in the order of their types on the wire. */
    final class Examples {
        static final List<StateMessage> ALL = List.of(
                new Summary(new int[1], 0, 0, 0, List.of()),
                new Rate(0),
                new Digests(0, List.of(), List.of()),
                new Request(List.of()),
                new Delta(List.of(), false),
                new Watch(0, 0, List.of(), new byte[0], false, 0),
                new Comparison(new ReconcileMessage.Want(0, 0, 0)),
                new Fetch(0, false, new long[0], List.of(), new long[0]),
                new Entries(0, List.of()),
                new Finished(0, 0, new long[0], VersionVector.EMPTY, VersionVector.EMPTY, VersionVector.EMPTY),
                new Transfer(new TransferMessage.Absent(ContentId.NONE)));
    }

    @Override
    default StateMessage visitFields(Fields f) {
        return switch (f.typeTag(this, Examples.ALL)) {
            case Summary(int[] hashes, int content, long allowed, long wanted, List<Mark> recent) -> {
                int[] all = f.ints(hashes, f.varint(hashes.length, 1, MAX_HASHES));
                f.check(Integer.bitCount(all.length) == 1);
                yield new Summary(all, f.i32(content), rate(allowed, f), rate(wanted, f), marks(recent, f));
            }
            case Rate(long allowed) -> new Rate(rate(allowed, f));
            case Digests(int buckets, List<Integer> listed, List<Mark> marks) -> {
                int count = f.varint(buckets, 0, MAX_HASHES);
                f.check(Integer.bitCount(count) <= 1);
                int last = Math.max(0, count - 1);
                List<Integer> all = f.list(listed, Integer.MAX_VALUE, 1, 0, (each, same) -> f.varint(each, 0, last));
                yield new Digests(count, all, marks(marks, f));
            }
            case Request(List<Mark> marks) -> new Request(marks(marks, f));
            case Delta(List<Segment> segments, boolean more, int relayedBytes) -> {
                boolean toAll = f.flag(relayedBytes > 0);
                List<Segment> all = f.terminatedList(segments, Segment.EXAMPLE, each -> each.pass(f));
                yield new Delta(all, f.flag(more), toAll ? f.sizeBytes() : 0);
            }
            case Watch(long id, long view, List<Mark> cut, byte[] bits, boolean reply, int next) ->
                new Watch(
                        f.i64(id),
                        f.i64(view),
                        marks(cut, f),
                        f.bytes(bits, MAX_VIEW / 8),
                        f.flag(reply),
                        f.varint(next, 0, MAX_VIEW));
            case Comparison(ReconcileMessage about) -> new Comparison(about.visitFields(f));
            case Fetch(int exchange, boolean others, long[] ids, List<StateKey> keys, long[] old) ->
                new Fetch(
                        f.u8(exchange),
                        f.flag(others),
                        f.ids(ids, Integer.MAX_VALUE),
                        f.list(keys, Integer.MAX_VALUE, 3, StateKey.EXAMPLE, StateKey::pass),
                        f.longs(old, Integer.MAX_VALUE));
            case Entries(int exchange, List<KeyedEntry> items) -> {
                KeyedEntry example = new KeyedEntry(StateKey.EXAMPLE, Entry.ABSENT);
                yield new Entries(f.u8(exchange), f.list(items, Integer.MAX_VALUE, 5, example, (item, same) -> {
                    StateKey key = item.key().pass(f);
                    return new KeyedEntry(key, item.entry().pass(f, key));
                }));
            }
            case Finished(
                    int exchange,
                    int given,
                    long[] lacking,
                    VersionVector seen,
                    VersionVector collected,
                    VersionVector ages) ->
                new Finished(
                        f.u8(exchange),
                        f.varint(given, 0, Integer.MAX_VALUE),
                        f.ids(lacking, Integer.MAX_VALUE),
                        seen.pass(f),
                        collected.pass(f),
                        ages.pass(f));
            case Transfer(TransferMessage about) -> new Transfer(about.visitFields(f));
            case Encoded encoded -> throw new IllegalArgumentException("this message is encoded already");
        };
    }

    private static long rate(long rate, Fields f) {
        return f.varint(rate, 0, Origin.MAX_VERSION);
    }

    private static List<Mark> marks(List<Mark> marks, Fields f) {
        return f.list(marks, Integer.MAX_VALUE, 9, Mark.EXAMPLE, Mark::pass);
    }

    /**
     * Reads a message that fills the rest of {@code from}.
     *
     * @throws MalformedPacketException if these bytes are no message, or exceed a limit
     */
    static StateMessage decode(ByteBuffer from) {
        Fields f = Fields.reader(from);
        StateMessage message = Examples.ALL.getFirst().visitFields(f);
        f.check(!from.hasRemaining());
        return message;
    }
}
