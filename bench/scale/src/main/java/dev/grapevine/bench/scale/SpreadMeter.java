package dev.grapevine.bench.scale;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Measures how long updates take to reach every member of their audience. */
final class SpreadMeter {
    /** One update on its way. */
    final class Update {
        private final long startNanos = clock.getAsLong();
        private final BitSet awaited;
        private long lastNanos = startNanos;

        private Update(BitSet audience) {
            awaited = (BitSet) audience.clone();
        }

        boolean awaits(int member) {
            return awaited.get(member);
        }

        void reached(int member) {
            if (!awaits(member)) return;
            awaited.clear(member);
            lastNanos = clock.getAsLong();
        }

        boolean isComplete() {
            return awaited.isEmpty();
        }

        private double seconds() {
            return isComplete() ? (lastNanos - startNanos) / 1e9 : Double.POSITIVE_INFINITY;
        }
    }

    private final LongSupplier clock;
    private final List<Update> updates = new ArrayList<>();

    SpreadMeter(LongSupplier nanoClock) {
        clock = nanoClock;
    }

    Update begin(BitSet audience) {
        updates.add(new Update(audience));
        return updates.getLast();
    }

    /** Stops waiting for a member whose process has ended. */
    void forget(int member) {
        for (Update update : updates) update.awaited.clear(member);
    }

    boolean isComplete() {
        return updates.stream().allMatch(Update::isComplete);
    }

    int count() {
        return updates.size();
    }

    /** Returns null if there was no update. */
    Measurement.@Nullable Spread result() {
        if (updates.isEmpty()) return null;
        double[] seconds =
                updates.stream().mapToDouble(Update::seconds).sorted().toArray();
        return new Measurement.Spread(
                seconds.length,
                finite(seconds[seconds.length / 2]),
                finite(seconds[seconds.length - 1]),
                updates.stream()
                        .mapToLong(update -> update.awaited.cardinality())
                        .sum());
    }

    private static @Nullable Double finite(double seconds) {
        return Double.isFinite(seconds) ? Math.rint(seconds * 1e6) / 1e6 : null;
    }
}
