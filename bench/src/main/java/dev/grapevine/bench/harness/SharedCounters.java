package dev.grapevine.bench.harness;

import dev.grapevine.bench.library.Placement;
import java.io.IOException;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.StandardOpenOption;

/** A counter for each member, in memory that the processes of a cluster share. Publishers see their listeners' progress in it. */
public final class SharedCounters {
    private static final VarHandle LONGS = MethodHandles.byteBufferViewVarHandle(long[].class, ByteOrder.nativeOrder());
    private static final int SLOT_BYTES = 128; // so that no two share a cache line

    private final ByteBuffer memory;

    public SharedCounters(Placement placement) throws IOException {
        try (FileChannel file = FileChannel.open(
                placement.directory().resolve("counters"),
                StandardOpenOption.CREATE,
                StandardOpenOption.READ,
                StandardOpenOption.WRITE)) {
            memory = file.map(FileChannel.MapMode.READ_WRITE, 0, (long) placement.count() * SLOT_BYTES);
        }
    }

    public long get(int member) {
        return (long) LONGS.getAcquire(memory, member * SLOT_BYTES);
    }

    /** Also makes this thread's earlier writes visible to one that reads the value. */
    public void set(int member, long value) {
        LONGS.setRelease(memory, member * SLOT_BYTES, value);
    }

    public void increment(int member) {
        LONGS.getAndAdd(memory, member * SLOT_BYTES, 1L);
    }
}
