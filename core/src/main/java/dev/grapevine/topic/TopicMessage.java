package dev.grapevine.topic;

import dev.grapevine.core.Guarantee;
import dev.grapevine.wire.Encodable;
import dev.grapevine.wire.Fields;
import dev.grapevine.wire.MalformedPacketException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The topic protocol's messages. A numeric {@code publisher} is a {@link PublisherId#key()}; numbers are those of {@link Batch}es. */
public sealed interface TopicMessage extends Encodable {
    /** Largest batch number; no publisher reaches it. */
    long MAX_NUMBER = 1L << 56;

    /** The hop count saturates at this value. */
    int MAX_HOPS = 255;

    /** Maximum size of a message. */
    int MAX_BYTES = 1 << 20;

    /** Maximum number of entries in a list. */
    int MAX_ENTRIES = 4096;

    /** Maximum number of selective acks in one entry. */
    int MAX_SELECTIVE_ACKS = 256;

    /** Maximum number of hashes in a comparison. */
    int MAX_HASHES = 256;

    /**
     * A published batch.
     *
     * @param key of the publisher
     * @param publisher null if the receiver has acked earlier batches and so knows it
     * @param hops links from the publisher to the sender
     * @param ageMillis time since publication, at most
     * @param guessedMillis the part of that which is a guess, because a node on its way was paused or may have been suspended
     * @param requested whether the receiver requested it; otherwise it was pushed along the tree
     */
    record Payload(
            long key,
            @Nullable PublisherId publisher,
            int hops,
            int ageMillis,
            int guessedMillis,
            boolean requested,
            Batch batch)
            implements TopicMessage {
        Payload(long key, @Nullable PublisherId publisher, int hops, int ageMillis, boolean requested, Batch batch) {
            this(key, publisher, hops, ageMillis, 0, requested, batch);
        }

        /** Returns the time since publication, at least. */
        int minAgeMillis() {
            return ageMillis - guessedMillis;
        }

        @Override
        public Payload visitBody(Fields f) {
            int flags = f.u8((requested ? 1 : 0) | (publisher == null ? 2 : 0) | (guessedMillis > 0 ? 4 : 0), 0, 7);
            PublisherId from = publisher == null || (flags & 2) != 0 ? null : publisher.visitFields(f);
            long visitedKey = from == null ? f.i64(key) : f.isReading() ? from.key() : key;
            int visitedHops = f.varint(hops, 0, MAX_HOPS);
            int age = f.varint(ageMillis, 0, Integer.MAX_VALUE);
            int guessed = (flags & 4) == 0 ? 0 : f.varint(guessedMillis, 0, age);
            Batch visited = batch.visitFields(f);
            return f.isReading()
                    ? new Payload(visitedKey, from, visitedHops, age, guessed, (flags & 1) != 0, visited)
                    : this;
        }
    }

    /**
     * A batch that the sender has, {@code hops} links from the publisher, and the {@code before} batches that
     * precede it.
     *
     * @param before less than {@code number}; an announcement covers at most 4096 batches
     */
    record Available(long publisher, long number, int hops, int before) implements Encodable {
        Available(long publisher, long number, int hops) {
            this(publisher, number, hops, 0);
        }

        long first() {
            return number - before;
        }

        @Override
        public Available visitFields(Fields f) {
            long key = f.i64(publisher);
            long last = f.varint(number, 1, MAX_NUMBER);
            int visitedHops = f.varint(2 * hops + (before > 0 ? 1 : 0), 0, 2 * MAX_HOPS + 1);
            int more = visitedHops % 2 == 0 ? 0 : f.varint(before, 0, (int) Math.min(MAX_ENTRIES, last - 1));
            return f.isReading() ? new Available(key, last, visitedHops / 2, more) : this;
        }
    }

    /** When a node that lacks an announced batch should request it. */
    enum Urgency {
        /** Only if the tree does not deliver it; immediately if the node has no parent. */
        LAZY,
        /** Immediately. The sender pushed the batch and got no ack, so a node that has it must ack. */
        ACK_NEEDED
    }

    /** Announces batches that the sender has (Plumtree's IHAVE). */
    record Announce(Urgency urgency, List<Available> available) implements TopicMessage {
        @Override
        public Announce visitBody(Fields f) {
            Urgency visited = f.enumValue(urgency, Examples.URGENCIES);
            List<Available> all = f.list(available, MAX_ENTRIES, 10, new Available(0, 1, 0));
            long count = 0; // a few bytes can announce many batches
            for (Available range : all) count += 1L + range.before();
            f.check(count <= MAX_ENTRIES);
            return new Announce(visited, all);
        }
    }

    /**
     * Requests batches {@code first..last}. The responses are payloads, and {@link Gone} for evicted ones.
     *
     * @param graft whether to push that publisher's batches eagerly from now on
     */
    record Want(long publisher, long first, long last, boolean graft) implements TopicMessage {
        @Override
        public Want visitBody(Fields f) {
            long key = f.i64(publisher);
            long from = f.varint(first, 1, MAX_NUMBER);
            return new Want(key, from, from + f.varint(last - first, 0, MAX_NUMBER - from), f.flag(graft));
        }
    }

    /** Asks the receiver to announce that publisher's batches instead of pushing them. */
    record Prune(long publisher) implements TopicMessage {
        @Override
        public Prune visitBody(Fields f) {
            return new Prune(f.i64(publisher));
        }
    }

    /**
     * A cumulative ack up to {@code low}, which includes skipped batches, and selective acks above it.
     *
     * @param limit the {@link Position#offset} below which the sender has room for new batches; 0 for best effort
     * @param paused the hash of each topic that must wait for a subscriber
     */
    record Acked(long publisher, long low, List<Long> selective, long limit, List<Long> paused) implements Encodable {
        @Override
        public Acked visitFields(Fields f) {
            long key = f.i64(publisher);
            long upTo = f.varint(low, 0, MAX_NUMBER);
            int count = f.count(selective.size(), MAX_SELECTIVE_ACKS, 1);
            List<Long> visited = f.isReading() ? new ArrayList<>(count) : selective;
            long last = upTo;
            for (int i = 0; i < count; i++) {
                last += f.varint(f.isReading() ? 1 : selective.get(i) - last, 1, MAX_NUMBER - last);
                if (f.isReading()) visited.add(last);
            }
            return new Acked(
                    key,
                    upTo,
                    visited,
                    f.varint(limit, 0, Position.MAX_OFFSET),
                    f.list(paused, MAX_ENTRIES, 8, 0L, (topic, fields) -> f.i64(topic)));
        }
    }

    /** Acks batches. */
    record Ack(List<Acked> acked) implements TopicMessage {
        @Override
        public Ack visitBody(Fields f) {
            return new Ack(f.list(acked, MAX_ENTRIES, 10, new Acked(0, 0, List.of(), 0, List.of())));
        }
    }

    /**
     * Starts anti-entropy: requests the {@link Watermarks} of all publishers in differing buckets.
     *
     * @param hashes one per bucket; their number is a power of two, and the low bits of a publisher's key are the index
     */
    record Compare(int ageMillis, List<Integer> hashes) implements TopicMessage {
        @Override
        public Compare visitBody(Fields f) {
            int age = f.varint(ageMillis, 0, Integer.MAX_VALUE);
            List<Integer> visited = f.list(hashes, MAX_HASHES, 4, 0, (hash, fields) -> f.i32(hash));
            f.check(Integer.bitCount(visited.size()) == 1);
            return new Compare(age, visited);
        }
    }

    /** The sender has seen every batch from {@code publisher} up to batch number {@code top}. */
    record Watermark(long publisher, long top) implements Encodable {
        @Override
        public Watermark visitFields(Fields f) {
            return new Watermark(f.i64(publisher), f.varint(top, 0, MAX_NUMBER));
        }
    }

    /** The sender's high-water marks for some publishers. */
    record Watermarks(List<Watermark> watermarks) implements TopicMessage {
        @Override
        public Watermarks visitBody(Fields f) {
            return new Watermarks(f.list(watermarks, MAX_ENTRIES, 9, new Watermark(0, 0)));
        }
    }

    /**
     * The sender has evicted the batches up to {@code last}. The newest was published {@code ageMillis} ago, or up to
     * {@code suspendedMillis} earlier if a holder's host was suspended since.
     */
    record Gone(PublisherId publisher, Position last, int ageMillis, int suspendedMillis, List<TopicEnd> ends)
            implements TopicMessage {
        @Override
        public Gone visitBody(Fields f) {
            return new Gone(
                    publisher.visitFields(f),
                    last.visitFields(f),
                    f.varint(ageMillis, 0, Integer.MAX_VALUE),
                    f.varint(suspendedMillis, 0, Integer.MAX_VALUE),
                    f.list(ends, TopicSequences.MAX_IDLE, 4, new TopicEnd("-", 1, 1)));
        }
    }

    /** The last message that the sender knows of on a topic, which was in the evicted batch {@code number}. */
    record TopicEnd(String topic, long sequence, long number) implements Encodable {
        @Override
        public TopicEnd visitFields(Fields f) {
            return new TopicEnd(
                    f.string(topic, 1, Run.MAX_TOPIC_BYTES),
                    f.varint(sequence, 1, MAX_NUMBER),
                    f.varint(number, 1, MAX_NUMBER));
        }
    }

    /** The publisher asks each member for a {@link Report} as soon as it has everything up to {@code number}. */
    record Inquire(long publisher, long number) implements TopicMessage {
        @Override
        public Inquire visitBody(Fields f) {
            return new Inquire(f.i64(publisher), f.varint(number, 1, MAX_NUMBER));
        }
    }

    /**
     * Reports to the publisher that this process of a member has received batches {@code first..last}, with their
     * payloads.
     */
    record Report(long publisher, String member, long generation, long first, long last) implements TopicMessage {
        @Override
        public Report visitBody(Fields f) {
            return new Report(
                    f.i64(publisher),
                    f.string(member, 1, PublisherId.MAX_ORIGIN_BYTES),
                    f.varint(generation, 0, MAX_NUMBER),
                    f.varint(first, 1, MAX_NUMBER),
                    f.varint(last, 1, MAX_NUMBER));
        }
    }

    /** Asks a neighbor for an {@link Ack} with its limit, like TCP's zero-window probe. */
    record WindowProbe(long publisher) implements TopicMessage {
        @Override
        public WindowProbe visitBody(Fields f) {
            return new WindowProbe(f.i64(publisher));
        }
    }

    /**
     * Batches from {@code first} on are on their way over a slow link, so they need no request. Like SIP's "100 Trying", it
     * overtakes the response.
     *
     * @param hops how often it was passed down the tree
     */
    record InTransit(long publisher, long first, int hops) implements TopicMessage {
        @Override
        public InTransit visitBody(Fields f) {
            return new InTransit(f.i64(publisher), f.varint(first, 1, MAX_NUMBER), f.varint(hops, 0, MAX_HOPS));
        }
    }

    /** Asks the parent to push only the bodies of these topics. */
    record Interest(long publisher, TopicFilter topics) implements TopicMessage {
        @Override
        public Interest visitBody(Fields f) {
            return new Interest(f.i64(publisher), topics.visitFields(f));
        }
    }

    /** One prototype per message, in wire type order. */
    final class Examples {
        private static final List<Urgency> URGENCIES = List.of(Urgency.values());
        private static final PublisherId PUBLISHER = new PublisherId("-", 0, Guarantee.BEST_EFFORT, 0);
        private static final Position FIRST = new Position(1, 1, 0, TopicSummary.ALL);
        private static final List<TopicMessage> ALL = List.of(
                new Payload(
                        0,
                        PUBLISHER,
                        0,
                        0,
                        false,
                        new Batch(FIRST, Runs.of(List.of(new Run("-", 1, Messages.of(new byte[0])))))),
                new Announce(Urgency.LAZY, List.of()),
                new Want(0, 1, 1, false),
                new Prune(0),
                new Ack(List.of()),
                new Compare(0, List.of()),
                new Watermarks(List.of()),
                new Gone(PUBLISHER, FIRST, 0, 0, List.of()),
                new Inquire(0, 1),
                new Interest(0, TopicFilter.ALL),
                new Report(0, "-", 0, 1, 1),
                new WindowProbe(0),
                new InTransit(0, 1, 0));
    }

    /** Visits the fields that follow the type tag. */
    TopicMessage visitBody(Fields f);

    @Override
    default TopicMessage visitFields(Fields f) {
        return f.typeTag(this, Examples.ALL).visitBody(f);
    }

    /**
     * Reads one message from the position of {@code from}.
     *
     * @throws MalformedPacketException if the bytes are not a valid message
     */
    static TopicMessage decode(ByteBuffer from) {
        return Examples.ALL.getFirst().visitFields(Fields.reader(from));
    }
}
