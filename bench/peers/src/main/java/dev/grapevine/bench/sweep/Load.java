package dev.grapevine.bench.sweep;

import dev.grapevine.Grapevine;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.BooleanSupplier;

/** An {@link Operation}, ready to run on a cluster. */
interface Load {
    /** Operations that may be under way hold at most this many bytes, or one operation for each caller. */
    int WINDOW_BYTES = 8 << 20;

    /** Runs operations on one of the calling threads until told to stop, and returns their number. */
    long run(BooleanSupplier goesOn);

    /** Waits until all operations so far count. */
    default void drain() {}

    static Load prepare(Trial trial, List<Grapevine> nodes) {
        return switch (trial.series().operation()) {
            case PUT, QUORUM, COUNTER -> new StateLoad(trial, nodes);
            case PUBLISH -> new TopicLoad(trial, nodes);
            case RPC -> new RpcLoad(trial, nodes);
        };
    }

    static long repeat(BooleanSupplier goesOn, Runnable operation) {
        long count = 0;
        do {
            operation.run();
            count++;
        } while (goesOn.getAsBoolean());
        return count;
    }

    static <T> T any(List<T> choices) {
        return choices.get(ThreadLocalRandom.current().nextInt(choices.size()));
    }

    /** No two are equal, so that no write can be skipped. */
    static byte[] payload(Trial trial) {
        return ByteBuffer.allocate(trial.get(Parameter.SIZE))
                .putLong(ThreadLocalRandom.current().nextLong())
                .array();
    }
}
