package dev.grapevine.state;

import dev.grapevine.wire.MalformedPacketException;
import dev.grapevine.wire.Wire;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Sums the counter entries in a data directory of 0.1.0, which are never written again. A key is a node's name, perhaps with a
 * zero and a suffix. A value has the totals of all the node's generations up to one, and then those of single generations.
 */
final class LegacyCounters {
    private final Map<String, CounterLedger> byNode = new LinkedHashMap<>();

    void add(StateKey key, Entry entry) {
        int end = key.name().indexOf('\0');
        CounterLedger node = byNode.computeIfAbsent(
                end < 0 ? key.name() : key.name().substring(0, end), absent -> new CounterLedger());
        for (Sibling sibling : entry.liveSiblings())
            node.join(read(ByteBuffer.wrap(sibling.value().bytes())));
    }

    private static CounterLedger read(ByteBuffer from) {
        try {
            CounterLedger ledger =
                    new CounterLedger(Wire.varint(from, Origin.MAX_GENERATION), CounterTotals.read(from));
            while (from.hasRemaining()) {
                long generation = Wire.varint(from, Origin.MAX_GENERATION);
                ledger.add(generation, generation, CounterTotals.read(from));
            }
            return ledger;
        } catch (MalformedPacketException e) {
            return new CounterLedger();
        }
    }

    long value() {
        long value = 0;
        for (CounterLedger node : byNode.values()) value += node.value();
        return value;
    }
}
