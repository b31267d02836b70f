package dev.grapevine.bench.service;

import dev.grapevine.bench.harness.Callers;
import dev.grapevine.bench.harness.Request;
import dev.grapevine.bench.harness.Worker;
import java.nio.ByteBuffer;
import java.util.stream.LongStream;

/** A member's listener for the writes of the others. The processes of one machine share {@link System#nanoTime}. */
final class Audience {
    private static final int WRITER_OFFSET = 16;

    private long heard;
    private LongStream.Builder latencies = LongStream.builder();

    /** @param isTimed whether to keep the latency of each write, which a burst has no memory for */
    record Listen(boolean isTimed) implements Request.Action {
        @Override
        public void perform(Worker worker) throws Exception {
            Audience audience = of(worker);
            int self = worker.placement().index();
            worker.peer().map().onNewKey(value -> {
                if (value.length > WRITER_OFFSET && value[WRITER_OFFSET] != self) audience.hear(value, isTimed);
            });
        }
    }

    /** Returns the number of writes that were heard since the last {@link Drain}. */
    record Count() implements Request<Long> {
        @Override
        public Long run(Worker worker) throws Exception {
            return of(worker).count();
        }
    }

    /** Returns the latencies in nanoseconds, and starts anew. */
    record Drain() implements Request<long[]> {
        @Override
        public long[] run(Worker worker) throws Exception {
            return of(worker).drain();
        }
    }

    /** Returns a value that says who wrote it, and when. */
    static byte[] value(int writer, int sizeBytes) {
        return ByteBuffer.wrap(Callers.payload(sizeBytes))
                .put(WRITER_OFFSET, (byte) writer)
                .putLong(0, System.nanoTime())
                .array();
    }

    private static Audience of(Worker worker) throws Exception {
        return worker.once(Audience.class, Audience::new);
    }

    private synchronized void hear(byte[] value, boolean isTimed) {
        heard++;
        if (isTimed) latencies.add(System.nanoTime() - ByteBuffer.wrap(value).getLong());
    }

    private synchronized long count() {
        return heard;
    }

    private synchronized long[] drain() {
        long[] all = latencies.build().toArray();
        latencies = LongStream.builder();
        heard = 0;
        return all;
    }
}
