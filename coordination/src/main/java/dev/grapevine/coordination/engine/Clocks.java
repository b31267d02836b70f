package dev.grapevine.coordination.engine;

import dev.grapevine.wire.Fields;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The wall clocks of some members, as a histogram. Its size follows how far they are apart, not how many they are.
 *
 * @param counts by milliseconds since 1970
 */
record Clocks(SortedMap<Long, Integer> counts) {
    static final Clocks NONE = new Clocks(Collections.emptySortedMap());

    static Clocks of(long epochMillis) {
        return new Clocks(new TreeMap<>(Map.of(Math.clamp(epochMillis, 0, JobRecord.NEVER), 1)));
    }

    Clocks plus(Clocks other) {
        SortedMap<Long, Integer> sum = new TreeMap<>(counts);
        other.counts.forEach((millis, count) -> sum.merge(millis, count, Integer::sum));
        return new Clocks(sum);
    }

    long size() {
        return counts.values().stream().mapToLong(count -> count).sum();
    }

    /** Returns each member's clock, in ascending order. */
    List<Long> toList() {
        List<Long> all = new ArrayList<>();
        counts.forEach((millis, count) -> all.addAll(Collections.nCopies(count, millis)));
        return all;
    }

    Clocks visitFields(Fields f) {
        SortedMap<Long, Integer> visited = new TreeMap<>();
        f.deltaList(
                        List.copyOf(counts.entrySet()),
                        GroupMessage.MAX_MEMBERS,
                        2,
                        Map.entry(0L, 0),
                        (bin, last) -> Map.entry(
                                last.getKey()
                                        + f.varint(bin.getKey() - last.getKey(), 0, JobRecord.NEVER - last.getKey()),
                                f.varint(bin.getValue().intValue(), 1, GroupMessage.MAX_MEMBERS)))
                .forEach(bin -> visited.put(bin.getKey(), bin.getValue()));
        return new Clocks(visited);
    }
}
