package dev.grapevine.state;

import dev.grapevine.wire.Fields;
import dev.grapevine.wire.Hash;
import dev.grapevine.wire.MalformedPacketException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A range tombstone for expired values: it frees any number of them in one small update. It is the value of a hidden entry, which
 * each replica applies to its own entries ({@link Purges}) and then collects like a tombstone.
 *
 * @param origin the writer of the values
 * @param deadlineMillis values with a later deadline, or none, stay
 * @param ranges the slots of their keys in that writer's log, ascending
 */
record Purge(Origin origin, long deadlineMillis, List<Range> ranges) {
    /** No checkpoint's key begins with it. */
    private static final String PREFIX = "p";

    /** The versions above {@code from}, up to {@code to}. */
    record Range(long from, long to) {}

    /** @param versions at least one, ascending */
    static Purge of(Origin origin, long deadlineMillis, long[] versions) {
        List<Range> ranges = new ArrayList<>();
        long from = versions[0] - 1;
        for (int i = 1; i < versions.length; i++) {
            if (versions[i] <= versions[i - 1] + 1) continue;
            ranges.add(new Range(from, versions[i - 1]));
            from = versions[i] - 1;
        }
        ranges.add(new Range(from, versions[versions.length - 1]));
        return new Purge(origin, deadlineMillis, ranges);
    }

    static boolean isKey(StateKey key) {
        return Checkpoint.isKey(key) && key.name().startsWith(PREFIX);
    }

    /** Returns the key of the one that is written with this dot. */
    static StateKey key(Origin writer, long version) {
        return StateKey.shared(
                Checkpoint.NAMESPACE,
                PREFIX + Long.toUnsignedString(Hash.join(writer.hash(), version), Character.MAX_RADIX));
    }

    long lastVersion() {
        return ranges.getLast().to;
    }

    /** Returns an entry of its slots as it is after this purge. In an LWW map the value leaves a delete, against which older writes lose. */
    Entry applyTo(StateKey key, Entry entry) {
        List<Sibling> remaining = new ArrayList<>(1);
        for (Sibling sibling : entry.siblings()) {
            if (!sibling.hasDeadline()
                    || sibling.deadlineMillis() > deadlineMillis
                    || !sibling.origin().equals(origin)) remaining.add(sibling);
            else if (Namespaces.isLww(key)) remaining.add(sibling.asPurged());
        }
        return new Entry(entry.context(), List.copyOf(remaining));
    }

    Value toValue() {
        Fields out = Fields.growingWriter();
        origin.visitFields(out);
        out.varint(deadlineMillis);
        long previous = 0;
        for (Range range : ranges) {
            out.varint(range.from - previous);
            out.varint(range.to - range.from);
            previous = range.to;
        }
        return Value.of(out.toByteArray());
    }

    /** Decodes a value; null if it is an invalid one from a peer. */
    static @Nullable Purge of(Value value) {
        try {
            ByteBuffer bytes = ByteBuffer.wrap(value.bytes());
            Fields in = Fields.reader(bytes);
            Origin origin = Origin.writer(0).visitFields(in);
            in.check(origin.shared());
            long deadlineMillis = in.varint(0L, 1, Sibling.MAX_DEADLINE_MILLIS);
            List<Range> ranges = new ArrayList<>();
            long to = 0;
            do {
                long from = to + in.varint(0L, 0, Origin.MAX_VERSION - to);
                to = from + in.varint(0L, 1, Origin.MAX_VERSION - from);
                ranges.add(new Range(from, to));
            } while (bytes.hasRemaining());
            return new Purge(origin, deadlineMillis, ranges);
        } catch (MalformedPacketException e) {
            return null;
        }
    }
}
