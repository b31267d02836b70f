package dev.grapevine.state;

import dev.grapevine.wire.Fields;
import dev.grapevine.wire.Wire;
import java.nio.ByteBuffer;

/** The two sums of a PN-counter, which only grow. They saturate at {@link Long#MAX_VALUE}. */
record CounterTotals(long increments, long decrements) {
    static final CounterTotals NONE = new CounterTotals(0, 0);

    static CounterTotals of(long delta) {
        return new CounterTotals(Math.max(0, delta), Math.max(0, -delta));
    }

    long value() {
        return increments - decrements;
    }

    CounterTotals max(CounterTotals other) {
        return new CounterTotals(Math.max(increments, other.increments), Math.max(decrements, other.decrements));
    }

    CounterTotals plus(CounterTotals other) {
        return new CounterTotals(plus(increments, other.increments), plus(decrements, other.decrements));
    }

    private static long plus(long sum, long amount) {
        return Math.min(sum, Long.MAX_VALUE - amount) + amount;
    }

    static CounterTotals read(ByteBuffer from) {
        return new CounterTotals(Wire.varint(from, Long.MAX_VALUE), Wire.varint(from, Long.MAX_VALUE));
    }

    void write(Fields out) {
        out.varint(increments);
        out.varint(decrements);
    }
}
