package dev.grapevine.topic;

import dev.grapevine.core.Guarantee;
import dev.grapevine.transfer.ContentId;
import dev.grapevine.transfer.TransferMessage;
import dev.grapevine.wire.Encodable;
import dev.grapevine.wire.Fields;
import dev.grapevine.wire.MalformedPacketException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The messages of the topic protocol. A numeric {@code source} is {@link PublisherId#key()}. */
public sealed interface TopicMessage extends Encodable {
    /** Largest sequence; no publisher reaches it. */
    long MAX_SEQUENCE = 1L << 56;

    /** Most hops that are counted; longer paths stay at this number. */
    int MAX_HOPS = 255;

    /** Most bytes sent with the message itself. Members fetch the content of a larger one from each other. */
    int MAX_BYTES = 1 << 20;

    /** Most entries in a list. */
    int MAX_ENTRIES = 4096;

    /** Most confirmed messages beyond a gap in one entry. */
    int MAX_OTHERS = 256;

    /** Most hashes in a comparison. */
    int MAX_HASHES = 256;

    /**
     * A message of a publisher.
     *
     * @param key of the source
     * @param source null if the receiver has confirmed earlier messages of the source, and so knows it
     * @param hops links from the publisher to the sender
     * @param ageMillis time since publication
     * @param asked whether the receiver requested it; otherwise it was pushed along the tree
     * @param bytes empty if it is large
     * @param content id of the bytes of a large message
     */
    record Payload(
            long key,
            @Nullable PublisherId source,
            long sequence,
            int hops,
            int ageMillis,
            boolean asked,
            byte[] bytes,
            @Nullable ContentId content)
            implements TopicMessage {
        @Override
        public Payload fields(Fields f) {
            int flags = f.u8((asked ? 1 : 0) | (content == null ? 0 : 2) | (source == null ? 4 : 0), 0, 7);
            PublisherId from = source == null || (flags & 4) != 0 ? null : source.pass(f);
            long passedKey = from == null ? f.i64(key) : f.isReading() ? from.key() : key;
            long passedSequence = f.varint(sequence, 1, MAX_SEQUENCE);
            int passedHops = f.varint(hops, 0, MAX_HOPS);
            int age = f.varint(ageMillis, 0, Integer.MAX_VALUE);
            ContentId large = (flags & 2) == 0 ? null : (content == null ? ContentId.NONE : content).pass(f);
            byte[] small = large == null ? f.bytes(bytes, MAX_BYTES) : bytes;
            return f.isReading()
                    ? new Payload(passedKey, from, passedSequence, passedHops, age, (flags & 1) != 0, small, large)
                    : this;
        }
    }

    /**
     * A message that the sender has, {@code hops} links from the publisher, and {@code before} more directly before it.
     *
     * @param before less than {@code sequence}; an announcement names at most 4096 messages
     */
    record Held(long source, long sequence, int hops, int before) implements Encodable {
        Held(long source, long sequence, int hops) {
            this(source, sequence, hops, 0);
        }

        long first() {
            return sequence - before;
        }

        @Override
        public Held visitFields(Fields f) {
            long key = f.i64(source);
            long last = f.varint(sequence, 1, MAX_SEQUENCE);
            int passedHops = f.varint(2 * hops + (before > 0 ? 1 : 0), 0, 2 * MAX_HOPS + 1);
            int more = passedHops % 2 == 0 ? 0 : f.varint(before, 0, (int) Math.min(MAX_ENTRIES, last - 1));
            return f.isReading() ? new Held(key, last, passedHops / 2, more) : this;
        }
    }

    /** When a node that lacks an announced message should request it. */
    enum Urgency {
        /** If the tree does not bring it; at once if the node has no parent there. */
        LAZY,
        /** At once. The sender pushed the message without a confirmation, so a node that has it must confirm. */
        CONFIRM
    }

    /** Announces messages that the sender has. */
    record Announce(Urgency urgency, List<Held> held) implements TopicMessage {
        @Override
        public Announce fields(Fields f) {
            Urgency passed = f.enumValue(urgency, Examples.URGENCIES);
            List<Held> all = f.list(held, MAX_ENTRIES, 10, new Held(0, 1, 0));
            long named = 0; // few bytes may announce many messages
            for (Held each : all) named += 1L + each.before();
            f.check(named <= MAX_ENTRIES);
            return new Announce(passed, all);
        }
    }

    /**
     * Requests messages {@code first..last}. The answers are payloads, and {@link Gone} if the sender's window begins
     * later.
     *
     * @param graft whether to push that source's messages from now on
     */
    record Want(long source, long first, long last, boolean graft) implements TopicMessage {
        @Override
        public Want fields(Fields f) {
            long key = f.i64(source);
            long from = f.varint(first, 1, MAX_SEQUENCE);
            return new Want(key, from, from + f.varint(last - first, 0, MAX_SEQUENCE - from), f.flag(graft));
        }
    }

    /** Asks the receiver to announce that source's messages instead of pushing them. */
    record Prune(long source) implements TopicMessage {
        @Override
        public Prune fields(Fields f) {
            return new Prune(f.i64(source));
        }
    }

    /** The sender has, or no longer needs, everything up to {@code low}, and also {@code others}, all above it. */
    record Acked(long source, long low, List<Long> others) implements Encodable {
        @Override
        public Acked visitFields(Fields f) {
            long key = f.i64(source);
            long upTo = f.varint(low, 0, MAX_SEQUENCE);
            int count = f.count(others.size(), MAX_OTHERS, 1);
            List<Long> passed = f.isReading() ? new ArrayList<>(count) : others;
            long last = upTo;
            for (int i = 0; i < count; i++) {
                last += f.varint(f.isReading() ? 1 : others.get(i) - last, 1, MAX_SEQUENCE - last);
                if (f.isReading()) passed.add(last);
            }
            return new Acked(key, upTo, passed);
        }
    }

    /** Confirms messages. */
    record Ack(List<Acked> acked) implements TopicMessage {
        @Override
        public Ack fields(Fields f) {
            return new Ack(f.list(acked, MAX_ENTRIES, 10, new Acked(0, 0, List.of())));
        }
    }

    /**
     * Requests the {@link Tops} of all sources whose hash differs.
     *
     * @param hashes their number is a power of two; the lowest bits of a source's key are the index
     */
    record Compare(int ageMillis, List<Integer> hashes) implements TopicMessage {
        @Override
        public Compare fields(Fields f) {
            int age = f.varint(ageMillis, 0, Integer.MAX_VALUE);
            List<Integer> passed = f.list(hashes, MAX_HASHES, 4, 0, (hash, same) -> f.i32(hash));
            f.check(Integer.bitCount(passed.size()) == 1);
            return new Compare(age, passed);
        }
    }

    /** The sender has seen everything of {@code source} up to {@code top}. */
    record Top(long source, long top) implements Encodable {
        @Override
        public Top visitFields(Fields f) {
            return new Top(f.i64(source), f.varint(top, 0, MAX_SEQUENCE));
        }
    }

    /** Up to where the sender has the messages of some sources. */
    record Tops(List<Top> tops) implements TopicMessage {
        @Override
        public Tops fields(Fields f) {
            return new Tops(f.list(tops, MAX_ENTRIES, 9, new Top(0, 0)));
        }
    }

    /**
     * The sender no longer stores messages up to {@code last}. The newest of them was published {@code ageMillis} ago, or
     * up to {@code sleptMillis} earlier: a machine that had it may have slept since then.
     */
    record Gone(PublisherId source, long last, int ageMillis, int sleptMillis) implements TopicMessage {
        @Override
        public Gone fields(Fields f) {
            return new Gone(
                    source.pass(f),
                    f.varint(last, 1, MAX_SEQUENCE),
                    f.varint(ageMillis, 0, Integer.MAX_VALUE),
                    f.varint(sleptMillis, 0, Integer.MAX_VALUE));
        }
    }

    /** The publisher asks each member for a {@link Report} as soon as it has everything up to {@code sequence}. */
    record Inquire(long source, long sequence) implements TopicMessage {
        @Override
        public Inquire fields(Fields f) {
            return new Inquire(f.i64(source), f.varint(sequence, 1, MAX_SEQUENCE));
        }
    }

    /** Reports to the publisher that everything up to {@code low} is here. */
    record Report(long source, long low) implements TopicMessage {
        @Override
        public Report fields(Fields f) {
            return new Report(f.i64(source), f.varint(low, 0, MAX_SEQUENCE));
        }
    }

    /** Transfers the content of a large message. */
    record Transfer(TransferMessage message) implements TopicMessage {
        @Override
        public Transfer fields(Fields f) {
            return new Transfer(message.visitFields(f));
        }
    }

    /** An example of each message, in the order of their types on the wire. */
    final class Examples {
        private static final List<Urgency> URGENCIES = List.of(Urgency.values());
        private static final PublisherId SOURCE = new PublisherId("-", "-", 0, Guarantee.BEST_EFFORT, 0);
        private static final List<TopicMessage> ALL = List.of(
                new Payload(0, SOURCE, 1, 0, 0, false, new byte[0], null),
                new Announce(Urgency.LAZY, List.of()),
                new Want(0, 1, 1, false),
                new Prune(0),
                new Ack(List.of()),
                new Compare(0, List.of()),
                new Tops(List.of()),
                new Gone(SOURCE, 1, 0, 0),
                new Inquire(0, 1),
                new Transfer(new TransferMessage.Absent(ContentId.NONE)),
                new Report(0, 0));
    }

    /** Passes the fields. A method of each message, since a pattern switch takes the JVM a millisecond to link. */
    TopicMessage fields(Fields f);

    @Override
    default TopicMessage visitFields(Fields f) {
        return f.typeTag(this, Examples.ALL).fields(f);
    }

    /**
     * Reads one message from the position of {@code from}.
     *
     * @throws MalformedPacketException if these bytes are no message
     */
    static TopicMessage decode(ByteBuffer from) {
        return Examples.ALL.getFirst().visitFields(Fields.reader(from));
    }
}
