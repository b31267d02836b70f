package dev.grapevine.inspect;

import java.io.IOException;
import java.time.Duration;

/** Takes snapshots of a cluster. */
@FunctionalInterface
public interface SnapshotSource {
    /** @throws IOException if no member responds; the message suggests a remedy */
    InspectionSnapshot snapshot() throws IOException, InterruptedException;

    /** Waits until the next poll. A source that receives events as they happen returns early when one arrives. */
    default void await(Duration interval) throws InterruptedException {
        Thread.sleep(interval);
    }
}
