package dev.grapevine.rumor;

import dev.grapevine.rumor.RumorMessage.Range;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** A set of sequence numbers, stored as ranges. Its memory depends on the number of ranges, not on the numbers. */
final class RangeSet {
    private final TreeMap<Long, Long> lastByFirst = new TreeMap<>();

    boolean contains(long number) {
        return contains(number, number);
    }

    boolean contains(long first, long last) {
        Map.Entry<Long, Long> range = lastByFirst.floorEntry(first);
        return range != null && range.getValue() >= last;
    }

    void add(Range range) {
        long first = range.first();
        long last = range.last();
        Map.Entry<Long, Long> other = lastByFirst.floorEntry(first);
        if (other != null && other.getValue() >= first - 1) first = other.getKey();
        for (; (other = lastByFirst.ceilingEntry(first)) != null && other.getKey() - 1 <= last; ) {
            last = Math.max(last, other.getValue());
            lastByFirst.remove(other.getKey());
        }
        lastByFirst.put(first, last);
    }

    int rangeCount() {
        return lastByFirst.size();
    }

    /** Adds the lowest gaps until at most this many ranges remain, which must be 1 or more. */
    void mergeLowest(int maxRanges) {
        while (lastByFirst.size() > maxRanges)
            add(new Range(lastByFirst.pollFirstEntry().getKey(), lastByFirst.firstKey()));
    }

    void remove(long number) {
        Map.Entry<Long, Long> range = lastByFirst.floorEntry(number);
        if (range == null || range.getValue() < number) return;
        lastByFirst.remove(range.getKey());
        if (range.getKey() < number) lastByFirst.put(range.getKey(), number - 1);
        if (range.getValue() > number) lastByFirst.put(number + 1, range.getValue());
    }

    /** Returns the part of this set that is {@code from} or above. */
    List<Range> from(long from) {
        List<Range> ranges = new ArrayList<>();
        Map.Entry<Long, Long> below = lastByFirst.lowerEntry(from);
        if (below != null && below.getValue() >= from) ranges.add(new Range(from, below.getValue()));
        lastByFirst.tailMap(from).forEach((first, last) -> ranges.add(new Range(first, last)));
        return ranges;
    }

    /** Returns the parts of {@code ranges} that are not in this set. */
    List<Range> missing(List<Range> ranges) {
        List<Range> missing = new ArrayList<>();
        for (Range range : ranges) {
            Map.Entry<Long, Long> existing = lastByFirst.floorEntry(range.first());
            long next = existing == null ? range.first() : Math.max(range.first(), existing.getValue() + 1);
            while (next <= range.last()) {
                existing = lastByFirst.ceilingEntry(next);
                long end = existing == null ? range.last() : Math.min(range.last(), existing.getKey() - 1);
                missing.add(new Range(next, end));
                if (existing == null) break;
                next = existing.getValue() + 1;
            }
        }
        return missing;
    }
}
