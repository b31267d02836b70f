package dev.grapevine.state;

import dev.grapevine.core.Limit;
import dev.grapevine.core.Limits;
import dev.grapevine.internal.Invariant;
import dev.grapevine.wire.Fields;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;

/**
 * The origins whose processes have ended and whose values were all overwritten, in the order in which they retired. With
 * them a replica recognizes the stale copies of a member that returns. Immutable.
 *
 * <p>Retirements are numbered, and only the latest are kept. The <em>horizon</em> is the number that a replica must have
 * reached, or it may hold values of origins that the others have forgotten; see {@link HistoryGuard}.
 *
 * @param rows three numbers for each retirement, oldest first: the origin's hash, its last version, and a time in epoch
 *     milliseconds that is not before its start
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
record RetiredOrigins(Position position, long[] rows) {
    static final RetiredOrigins NONE = new RetiredOrigins(Position.START, new long[0]);

    private static final int COLUMNS = 3;
    private static final long MAX_COUNT = 1L << 48;

    /**
     * How much of the history a replica has.
     *
     * @param count the number of its latest retirement
     * @param size how many it has kept
     * @param horizon starts below 0, so that it has as far to go in a new cluster as in an old one
     * @param horizonMillis no origin up to the horizon started later than this
     */
    record Position(long count, int size, long horizon, long horizonMillis) {
        /** How far the horizon stays behind at most. */
        private static final int WINDOW = Limit.RETIRED_ORIGINS.defaultValue();

        static final Position START = new Position(0, 0, -WINDOW, 0);

        /** Returns whether the replica has skipped retirements after the horizon, and has yet to fetch them. */
        boolean isPartial() {
            return count - size > Math.max(0, horizon);
        }

        /** Returns a number that is greater on a replica which knows more. */
        long progress() {
            return isPartial() ? size : count;
        }

        Position visitFields(Fields f) {
            long last = f.varint(count, 0, MAX_COUNT);
            return new Position(
                    last,
                    f.varint(size, 0, (int) Math.min(last, Integer.MAX_VALUE)),
                    f.varint(horizon + WINDOW, 0, last + WINDOW) - WINDOW,
                    f.varint(horizonMillis, 0, Origin.MAX_GENERATION));
        }
    }

    /** Returns a history that has skipped to this position. */
    static RetiredOrigins emptyAt(Position position) {
        return new RetiredOrigins(new Position(position.count, 0, position.horizon, position.horizonMillis), NONE.rows);
    }

    /** Returns the version up to which all values of an origin were overwritten; 0 if it is not listed. */
    long lastVersion(long originHash) {
        for (int at = rows.length - COLUMNS; at >= 0; at -= COLUMNS) if (rows[at] == originHash) return rows[at + 1];
        return 0;
    }

    /** Returns whether a replica has completed all origins that are listed. */
    boolean isCoveredBy(Entry.Seen seen) {
        for (int at = 0; at < rows.length; at += COLUMNS)
            if (!seen.covers(Origin.writer(rows[at]), rows[at + 1])) return false;
        return true;
    }

    /** Adds a retirement, unless it is known. An origin that returned and wrote again retires again. */
    RetiredOrigins with(long originHash, long version, long epochMillis) {
        if (lastVersion(originHash) >= version) return this;
        return append(new long[] {originHash, version, epochMillis}, COLUMNS);
    }

    private RetiredOrigins append(long[] added, int length) {
        long[] longer = Arrays.copyOf(rows, rows.length + length);
        System.arraycopy(added, 0, longer, rows.length, length);
        long count = Math.min(MAX_COUNT, position.count + length / COLUMNS);
        return new RetiredOrigins(
                new Position(count, longer.length / COLUMNS, position.horizon, position.horizonMillis), longer);
    }

    /** Returns the longer of two histories, followed by the retirements that only the other one has. */
    RetiredOrigins merge(RetiredOrigins other, Limits limits) {
        if (other.position.count < position.horizon || position.count < other.position.horizon) return this;
        if (other.position.progress() > position.progress()) return other.merge(this, limits);
        Map<Long, Long> known = new HashMap<>(); // never iterated
        for (int at = 0; at < rows.length; at += COLUMNS) known.put(rows[at], rows[at + 1]);
        long[] added = new long[other.rows.length];
        int length = 0;
        for (int at = other.offsetAfter(position.horizon); at < other.rows.length; at += COLUMNS) {
            if (known.getOrDefault(other.rows[at], 0L) >= other.rows[at + 1]) continue;
            System.arraycopy(other.rows, at, added, length, COLUMNS);
            length += COLUMNS;
        }
        return append(added, length).withHorizon(other.position.horizon, other.position.horizonMillis, limits);
    }

    /** Advances the horizon, at most to {@link Position#count}, and forgets what lies well before it. */
    RetiredOrigins withHorizon(long horizon, long horizonMillis, Limits limits) {
        if (horizon <= position.horizon) return this;
        Invariant.check(
                rows.length == COLUMNS * position.size, "a history has a row for each retirement that it keeps");
        long millis = Math.max(horizonMillis, position.horizonMillis);
        for (int at = 0; at < offsetAfter(horizon); at += COLUMNS) millis = Math.max(millis, rows[at + 2]);
        // Some are kept beyond the horizon, because a replica that was apart has counted retirements of its own.
        int margin = Math.ceilDiv(limits.get(Limit.RETIRED_ORIGINS), 4);
        long[] kept = Arrays.copyOfRange(rows, offsetAfter(horizon - margin), rows.length);
        return new RetiredOrigins(new Position(position.count, kept.length / COLUMNS, horizon, millis), kept);
    }

    private int offsetAfter(long number) {
        return COLUMNS * Math.clamp(number - (position.count - position.size), 0, position.size);
    }

    RetiredOrigins visitFields(Fields f) {
        Position visited = position.visitFields(f);
        f.require((Long.BYTES + 2L) * visited.size);
        long[] numbers = f.isReading() ? new long[COLUMNS * visited.size] : rows.clone();
        for (int at = 0; at < numbers.length; at += COLUMNS) {
            numbers[at] = f.i64(numbers[at]);
            numbers[at + 1] = f.varint(numbers[at + 1], 1, Origin.MAX_VERSION);
            numbers[at + 2] = f.varint(numbers[at + 2], 0, Origin.MAX_GENERATION);
        }
        return new RetiredOrigins(visited, numbers);
    }
}
