package dev.grapevine.state;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.management.ManagementFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

@Isolated // it measures the heap
class StoreMemoryIT {
    private static final int ENTRIES = 300_000;

    @Test
    void anEntryWithAllIndexesTakesLessThan170Bytes() {
        long emptyBytes = usedBytes();
        StateStore store = Stores.empty();
        for (int i = 0; i < ENTRIES; i++) {
            StateKey key = StateKey.shared("lx", "key-" + (10_000_000 + i));
            store.put(Origin.writer(i % 3), key, null, Value.of(new byte[32]), 1L << 56);
            store.visible.changes.clear();
        }
        assertThat((usedBytes() - emptyBytes) / ENTRIES).isLessThan(170);
        assertThat(store.size()).isEqualTo(ENTRIES);
    }

    private static long usedBytes() {
        long least = Long.MAX_VALUE;
        for (int i = 0; i < 4; i++) { // the serial collector compacts fully only every fourth time
            System.gc();
            least = Math.min(
                    least,
                    ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed());
        }
        return least;
    }
}
