package dev.grapevine.examples.dynamo;

import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;

/** A set of writes to one key: for each actor, all those up to a counter. The paper's vector clock (section 4.4). */
record VersionVector(Map<String, Long> counters) {
    static final VersionVector EMPTY = new VersionVector(Map.of());

    VersionVector {
        counters = Collections.unmodifiableMap(new TreeMap<>(counters));
    }

    boolean contains(Dot dot) {
        return dot.counter() <= counters.getOrDefault(dot.actor(), 0L);
    }

    Dot next(String actor) {
        return new Dot(actor, counters.getOrDefault(actor, 0L) + 1);
    }

    VersionVector with(Dot dot) {
        return union(new VersionVector(Map.of(dot.actor(), dot.counter())));
    }

    VersionVector union(VersionVector other) {
        Map<String, Long> union = new TreeMap<>(counters);
        other.counters.forEach((actor, counter) -> union.merge(actor, counter, Math::max));
        return new VersionVector(union);
    }
}
