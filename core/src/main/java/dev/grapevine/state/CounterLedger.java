package dev.grapevine.state;

import dev.grapevine.core.CoverageProbe;
import dev.grapevine.internal.Invariant;
import dev.grapevine.wire.Fields;
import dev.grapevine.wire.Hash;
import dev.grapevine.wire.Wire;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The totals of a counter's folded {@linkplain CounterRun runs}: one sum for all up to a <em>watermark</em>, and a line for each
 * later one. Lines merge by maximum and the higher watermark wins, so a run counts once however many members fold it.
 */
final class CounterLedger {
    private static final long MAX_FOLDS = 1L << 48;

    /** @param fold the number of the fold that added the line */
    private record Line(long timestamp, long fold, CounterTotals totals) {
        Line max(Line other) {
            return new Line(Math.max(timestamp, other.timestamp), Math.max(fold, other.fold), totals.max(other.totals));
        }
    }

    private final Map<Long, Line> lines = new TreeMap<>(); // by the id of the run
    private long watermark;
    private CounterTotals sum = CounterTotals.NONE;
    private long folds;

    long watermark() {
        return watermark;
    }

    boolean lists(long run) {
        return lines.containsKey(run);
    }

    long value() {
        long value = sum.value();
        for (Line line : lines.values()) value += line.totals.value();
        return value;
    }

    long lastTimestamp() {
        long last = watermark;
        for (Line line : lines.values()) last = Math.max(last, line.timestamp);
        return last;
    }

    long countAfter(long timestamp) {
        return lines.values().stream()
                .filter(line -> line.timestamp > timestamp)
                .count();
    }

    /** Adds a line for a run above the watermark, or raises the totals of the one that it has. */
    void add(long run, long timestamp, CounterTotals totals) {
        Line line = lines.get(run);
        if (line != null) lines.put(run, new Line(line.timestamp, line.fold, line.totals.max(totals)));
        else if (timestamp > watermark) lines.put(run, new Line(timestamp, folds, totals));
    }

    void join(CounterLedger other) {
        if (other.watermark == watermark) sum = sum.max(other.sum);
        else if (other.watermark > watermark) sum = other.sum;
        watermark = Math.max(watermark, other.watermark);
        folds = Math.max(folds, other.folds);
        other.lines.forEach((run, line) -> lines.merge(run, line, Line::max));
        lines.values().removeIf(line -> line.timestamp <= watermark);
    }

    /**
     * Begins a fold. Moves the oldest lines to the sum, up to one of the last folds or a run that has an entry.
     *
     * @param keptFolds how many keep their lines, so that later totals of their runs still count
     */
    void beginFold(List<CounterRun> withEntries, int keptFolds) {
        long watermarkBefore = watermark;
        long end = Long.MAX_VALUE;
        for (Line line : lines.values()) if (folds - line.fold < keptFolds) end = Math.min(end, line.timestamp);
        for (CounterRun run : withEntries) {
            Line line = lines.get(run.id());
            end = Math.min(end, line == null ? run.timestamp() : line.timestamp);
        }
        for (Line line : lines.values()) {
            if (line.timestamp >= end) continue;
            sum = sum.plus(line.totals);
            watermark = Math.max(watermark, line.timestamp);
        }
        lines.values().removeIf(line -> line.timestamp <= watermark);
        Invariant.check(
                watermark == watermarkBefore || watermark < end,
                "the watermark stays below every run that has an entry");
        if (watermark > watermarkBefore) CoverageProbe.COUNTER_WATERMARK_RAISED.hit();
        folds = Math.min(MAX_FOLDS, folds + 1);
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
        assert lines.values().stream().allMatch(line -> line.timestamp >= watermark && line.fold <= folds)
                : "a ledger has lines only for past folds and above its watermark";
        out.varint(watermark);
        sum.write(out);
        out.varint(folds);
        out.varint(lines.size());
        lines.forEach((run, line) -> {
            out.varint(run);
            out.varint(line.timestamp - watermark);
            out.varint(folds - line.fold);
            line.totals.write(out);
        });
    }

    /** @throws MalformedPacketException if the bytes are not what {@link #write} wrote */
    static CounterLedger read(ByteBuffer from) {
        CounterLedger ledger = new CounterLedger();
        ledger.watermark = Wire.varint(from, CounterRun.MAX_TIMESTAMP);
        ledger.sum = CounterTotals.read(from);
        ledger.folds = Wire.varint(from, MAX_FOLDS);
        for (long count = Wire.varint(from, from.remaining()); count > 0; count--)
            ledger.lines.put(
                    Wire.varint(from, Long.MAX_VALUE),
                    new Line(
                            ledger.watermark + Wire.varint(from, CounterRun.MAX_TIMESTAMP - ledger.watermark),
                            ledger.folds - Wire.varint(from, ledger.folds),
                            CounterTotals.read(from)));
        return ledger;
    }
}
