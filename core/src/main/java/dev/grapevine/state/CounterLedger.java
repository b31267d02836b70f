package dev.grapevine.state;

import dev.grapevine.core.CoverageProbe;
import dev.grapevine.wire.Fields;
import dev.grapevine.wire.Hash;
import dev.grapevine.wire.Wire;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongPredicate;

/**
 * The totals of a counter's folded {@linkplain CounterRun runs}: a line for each, and one sum for the old ones. Lines merge by
 * maximum, so a run counts once however many members fold it, and with its latest totals.
 *
 * <p>A line enters the sum only when a {@link Checkpoint} up to the {@link Horizon} has listed a write of its totals. So every
 * member that may still merge has all that is in the sum, and of two sums the later wins. It may have more, which is for
 * {@link #exceedsSumOf} to tell.
 */
final class CounterLedger {
    private static final long UNLISTED = Long.MAX_VALUE;

    /**
     * @param foldedMillis the time in the id of the newest checkpoint when the line was added
     * @param firstFoldedMillis the earliest such time, if several members have added it
     * @param listedMillis the time in the id of a checkpoint by which a write of these totals was listed, or {@link #UNLISTED}
     * @param isDeleted see {@link CounterDeletes}. Its totals then stay at 0
     */
    private record Line(
            long foldedMillis, long firstFoldedMillis, long listedMillis, CounterTotals totals, boolean isDeleted) {
        /** Returns a line that changes only the totals of another. */
        static Line undated(CounterTotals totals, boolean isDeleted) {
            return new Line(0, Long.MAX_VALUE, UNLISTED, totals, isDeleted);
        }

        Line max(Line other) {
            boolean deleted = isDeleted || other.isDeleted;
            CounterTotals joined = deleted ? CounterTotals.NONE : totals.max(other.totals);
            return new Line(
                    Math.max(foldedMillis, other.foldedMillis),
                    Math.min(firstFoldedMillis, other.firstFoldedMillis),
                    Math.min(listedMillisOf(joined), other.listedMillisOf(joined)),
                    joined,
                    deleted);
        }

        private long listedMillisOf(CounterTotals wanted) {
            return totals.equals(wanted) ? listedMillis : UNLISTED;
        }

        Line listedBy(long millis) {
            long listed = Math.clamp(millis, firstFoldedMillis, CounterRun.MAX_TIMESTAMP);
            return new Line(foldedMillis, firstFoldedMillis, Math.min(listedMillis, listed), totals, isDeleted);
        }
    }

    private final Map<Long, Line> lines = new TreeMap<>(); // by the id of the run
    private long watermark; // the sum has the lines up to this time
    private CounterTotals sum = CounterTotals.NONE;

    boolean hasLines() {
        return !lines.isEmpty();
    }

    /** Returns whether a line waits for a checkpoint. */
    boolean hasUnlistedLines() {
        return lines.values().stream().anyMatch(line -> line.listedMillis == UNLISTED);
    }

    /** Notes that the checkpoints up to this time list a write of that ledger, which has been joined into this one. */
    void noteListed(CounterLedger written, long checkpointMillis) {
        written.lines.forEach((run, listed) ->
                lines.computeIfPresent(run, (id, line) -> line.max(listed.listedBy(checkpointMillis))));
    }

    boolean lists(long run) {
        return lines.containsKey(run);
    }

    long value() {
        long value = sum.value();
        for (Line line : lines.values()) value += line.totals.value();
        return value;
    }

    /** Adds a line for a run, unless it has one. */
    void add(long run, long foldedMillis, CounterTotals totals) {
        long millis = Math.min(Math.max(foldedMillis, watermark + 1), CounterRun.MAX_TIMESTAMP);
        lines.putIfAbsent(run, new Line(millis, millis, UNLISTED, totals, false));
    }

    /** Raises the totals of a run, if it has a line. */
    void raise(long run, CounterTotals totals) {
        lines.computeIfPresent(run, (id, line) -> line.max(Line.undated(totals, false)));
    }

    Set<Long> runs() {
        return lines.keySet();
    }

    /** Stops counting the lines of these runs. */
    void delete(LongPredicate isDeleted) {
        lines.replaceAll((run, line) ->
                !line.isDeleted && isDeleted.test(run) ? line.max(Line.undated(CounterTotals.NONE, true)) : line);
    }

    /**
     * Returns the lines that outlast a delete of this ledger's entry: those of runs which no delete has named. The deleting
     * member had all that was folded before the horizon, perhaps only in its sum, which has no names.
     */
    CounterLedger survivors(LongPredicate isDeleted, long horizonMillis) {
        CounterLedger survivors = new CounterLedger();
        lines.forEach((run, line) -> {
            if (!line.isDeleted && line.firstFoldedMillis >= horizonMillis && !isDeleted.test(run))
                survivors.lines.put(run, line);
        });
        return survivors;
    }

    void join(CounterLedger other) {
        if (other.watermark == watermark) sum = sum.max(other.sum);
        else if (other.watermark > watermark) sum = other.sum;
        lines.entrySet().removeIf(own -> other.hasSummed(own.getKey(), own.getValue()));
        other.lines.forEach((run, line) -> {
            if (!hasSummed(run, line)) lines.merge(run, line, Line::max);
        });
        watermark = Math.max(watermark, other.watermark);
        lines.values().removeIf(line -> line.foldedMillis <= watermark);
    }

    /** Returns whether this ledger knows of an earlier fold for one of the other's lines. */
    boolean hasEarlierFoldThan(CounterLedger other) {
        for (Map.Entry<Long, Line> theirs : other.lines.entrySet())
            if (lines.get(theirs.getKey()) instanceof Line own
                    && own.firstFoldedMillis < theirs.getValue().firstFoldedMillis) return true;
        return false;
    }

    /** Returns whether another ledger's line is in the sum, perhaps without this one having heard of its later fold. */
    private boolean hasSummed(long run, Line line) {
        return line.firstFoldedMillis <= watermark && !lines.containsKey(run);
    }

    /**
     * Returns whether this ledger counts more than a later one for the lines which that has summed. Then some changes have
     * taken longer than {@code maxSeparation} to reach its writer, by way of members that were each in time.
     */
    boolean exceedsSumOf(CounterLedger later) {
        if (later.watermark <= watermark) return false;
        CounterTotals own = sum;
        for (Map.Entry<Long, Line> line : lines.entrySet())
            if (later.hasSummed(line.getKey(), line.getValue())) own = own.plus(line.getValue().totals);
        return !own.max(later.sum).equals(later.sum);
    }

    /**
     * Moves the lines that were listed before the horizon to the sum. The watermark stays below the first fold of every line that
     * remains, so sums with the same watermark are of the same runs.
     *
     * @param withEntries the runs that would count again without their lines
     */
    void sumUp(long horizonMillis, List<CounterRun> withEntries) {
        long end = horizonMillis;
        for (CounterRun run : withEntries)
            if (lines.get(run.id()) instanceof Line line) end = Math.min(end, line.foldedMillis);
        for (Line line : lines.values()) if (line.listedMillis >= horizonMillis) end = Math.min(end, line.foldedMillis);
        List<Line> latestFirst = new ArrayList<>(lines.values());
        latestFirst.sort(Comparator.comparingLong(Line::foldedMillis).reversed());
        for (Line line : latestFirst) {
            if (line.foldedMillis >= end) {
                end = Math.min(end, line.firstFoldedMillis);
                continue;
            }
            sum = sum.plus(line.totals);
            watermark = Math.max(watermark, line.foldedMillis);
            CoverageProbe.COUNTER_WATERMARK_RAISED.hit();
        }
        lines.values().removeIf(line -> line.foldedMillis <= watermark);
    }

    /** Returns a hash of all but the totals in the lines, which running writers may still raise. */
    long hash() {
        long hash = Hash.join(watermark, Hash.join(sum.increments(), sum.decrements()));
        for (long run : lines.keySet()) hash = Hash.join(hash, run);
        return hash;
    }

    boolean isSameAs(CounterLedger other) {
        return watermark == other.watermark && sum.equals(other.sum) && lines.equals(other.lines);
    }

    void write(Fields out) {
        assert lines.values().stream().allMatch(line -> line.foldedMillis >= watermark)
                : "a ledger has lines only above its watermark";
        out.varint(watermark);
        sum.write(out);
        out.varint(lines.size());
        lines.forEach((run, line) -> {
            out.varint(run);
            out.flag(line.isDeleted);
            out.varint(line.foldedMillis - watermark);
            out.varint(line.foldedMillis - line.firstFoldedMillis);
            out.varint(line.listedMillis == UNLISTED ? 0 : 1 + line.listedMillis - line.firstFoldedMillis);
            line.totals.write(out);
        });
    }

    /** @throws MalformedPacketException if the bytes are not what {@link #write} wrote */
    static CounterLedger read(ByteBuffer from) {
        CounterLedger ledger = new CounterLedger();
        ledger.watermark = Wire.varint(from, CounterRun.MAX_TIMESTAMP);
        ledger.sum = CounterTotals.read(from);
        for (long count = Wire.varint(from, from.remaining()); count > 0; count--) {
            long run = Wire.varint(from, Long.MAX_VALUE);
            boolean isDeleted = Wire.varint(from, 1) == 1;
            long foldedMillis = ledger.watermark + Wire.varint(from, CounterRun.MAX_TIMESTAMP - ledger.watermark);
            long firstFoldedMillis = foldedMillis - Wire.varint(from, foldedMillis);
            long listed = Wire.varint(from, 1 + CounterRun.MAX_TIMESTAMP - firstFoldedMillis);
            long listedMillis = listed == 0 ? UNLISTED : firstFoldedMillis + listed - 1;
            ledger.lines.put(
                    run, new Line(foldedMillis, firstFoldedMillis, listedMillis, CounterTotals.read(from), isDeleted));
        }
        return ledger;
    }
}
