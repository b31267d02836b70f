package dev.grapevine.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class WriteAheadLogIT {
    @TempDir
    Path directory;

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    @Test
    void entriesSurviveClosingAndOpening() {
        try (StoredMap map = new StoredMap(directory, Duration.ofSeconds(1))) {
            assertThat(map.state).isEmpty();
            for (int i = 0; i < 1000; i++) map.put(bytes("k" + i), bytes("old"));
            for (int i = 0; i < 1000; i += 2) map.put(bytes("k" + i), bytes("new" + i));
            map.put(bytes("k1"), null);
            map.put(bytes("nothing"), null);
        }
        try (StoredMap map = new StoredMap(directory, Duration.ZERO)) {
            assertThat(map.state).hasSize(999);
            assertThat(map.log.isIntact()).isTrue();
            assertThat(map.get(bytes("k1"))).isNull();
            assertThat(map.get(bytes("k2"))).isEqualTo(bytes("new2"));
            assertThat(map.get(bytes("k3"))).isEqualTo(bytes("old"));
        }
    }

    @Test
    void flushedEntriesCanBeReadFromACopyOfTheFiles() throws Exception {
        try (StoredMap map = new StoredMap(directory, Duration.ZERO)) {
            map.put(bytes("a"), bytes("1"));
            map.flush().get(10, TimeUnit.SECONDS);
            Path copy = directory.resolve("copy");
            Files.createDirectories(copy.resolve("entries"));
            Files.copy(directory.resolve("entries/log"), copy.resolve("entries/log"));
            try (StoredMap other = new StoredMap(copy, Duration.ofDays(1))) {
                assertThat(other.get(bytes("a"))).isEqualTo(bytes("1"));
            }
        }
    }

    @Test
    void aLogThatOutgrowsItsSnapshotIsCompacted() throws Exception {
        try (StoredMap map = new StoredMap(new DirectoryDisk(directory), 10_000)) {
            for (int i = 0; i < 300; i++) {
                map.put(bytes("only"), new byte[1000]);
                map.flush().get(10, TimeUnit.SECONDS);
            }
            assertThat(Files.size(directory.resolve("entries/log"))).isLessThan(15_000);
        }
    }

    @Test
    void theLogIsCompactedAcrossManyRestarts() throws Exception {
        for (int restart = 0; restart < 60; restart++)
            try (StoredMap map = new StoredMap(new DirectoryDisk(directory), 10_000)) {
                map.put(bytes("only"), new byte[1000]);
                map.flush().get(10, TimeUnit.SECONDS);
            }
        assertThat(Files.size(directory.resolve("entries/log"))).isLessThan(15_000);
    }

    @Test
    void changesBeforeAFlushShareOneFsync() throws Exception {
        FaultyDisk disk = new FaultyDisk(new SplittableRandom(3));
        try (StoredMap map = new StoredMap(disk, 10_000)) {
            map.put(bytes("a"), bytes("1"));
            map.flush().get(10, TimeUnit.SECONDS);
            disk.fsyncs.drainPermits();

            for (int i = 0; i < 100; i++) map.put(bytes("k" + i), bytes("3"));
            map.flush().get(10, TimeUnit.SECONDS);

            assertThat(disk.fsyncs.availablePermits()).isEqualTo(1);
        }
    }

    @Test
    void failedWritesAreRetriedWithoutLoss() throws Exception {
        FaultyDisk disk = new FaultyDisk(new SplittableRandom(3));
        try (StoredMap map = new StoredMap(disk, 10_000)) {
            BlockingQueue<Optional<IOException>> errors = new LinkedBlockingQueue<>();
            map.log.onError(error -> {
                map.offer(); // as a node does on its event loop
                errors.add(Optional.ofNullable(error));
            });
            disk.errorProbability = 1;
            map.put(bytes("a"), bytes("1"));
            assertThatThrownBy(() -> map.flush().get(10, TimeUnit.SECONDS)).hasMessageContaining("the disk is full");
            assertThat(errors.poll(10, TimeUnit.SECONDS)).isPresent();
            disk.errorProbability = 0;
            map.flush().get(10, TimeUnit.SECONDS);
            while (errors.poll(10, TimeUnit.SECONDS).isPresent()) {} // until the recovery is reported
        }
        try (StoredMap map = new StoredMap(disk, 10_000)) {
            assertThat(map.get(bytes("a"))).isEqualTo(bytes("1"));
        }
    }

    @Test
    void anInterruptDoesNotCloseTheLog() {
        try (StoredMap map = new StoredMap(directory, Duration.ofDays(1))) {
            List<IOException> errors = new CopyOnWriteArrayList<>();
            map.log.onError(errors::add);
            for (int i = 0; i < 50; i++) {
                map.put(bytes("a"), bytes("value " + i));
                Thread.currentThread().interrupt();
                map.flush().join();
                assertThat(Thread.interrupted()).isTrue();
            }
            assertThat(errors).isEmpty();
        }
    }

    @Test
    void aDeletedLogIsRewritten() throws Exception {
        try (StoredMap map = new StoredMap(directory, Duration.ZERO)) {
            BlockingQueue<Optional<IOException>> errors = new LinkedBlockingQueue<>();
            map.log.onError(error -> {
                map.offer(); // as a node does on its event loop
                errors.add(Optional.ofNullable(error));
            });
            map.put(bytes("a"), bytes("1"));
            map.flush().get(10, TimeUnit.SECONDS);
            Files.delete(directory.resolve("entries/log"));
            Files.delete(directory.resolve("entries"));
            map.put(bytes("b"), bytes("2"));
            assertThat(errors.poll(10, TimeUnit.SECONDS)).isPresent();
            map.flush().get(10, TimeUnit.SECONDS);
        }
        try (StoredMap map = new StoredMap(directory, Duration.ZERO)) {
            assertThat(map.state).hasSize(2);
        }
    }

    /** With a pause before each of its 1,000 steps, the rewrite would outlast the wait. */
    @Test
    void aRewriteAfterAFailureDoesNotPauseBetweenItsSteps() throws Exception {
        FaultyDisk disk = new FaultyDisk(new SplittableRandom(3));
        try (StoredMap map = new StoredMap(disk, 1)) {
            for (int i = 0; i < 1000; i++) map.put(bytes("k" + i), bytes("1"));
            map.flush().get(60, TimeUnit.SECONDS);
            disk.errorProbability = 1; // also for the rollback, so the file is given up
            map.put(bytes("a"), bytes("1"));
            assertThatThrownBy(() -> map.flush().get(60, TimeUnit.SECONDS)).hasMessageContaining("the disk is full");

            BlockingQueue<Optional<IOException>> errors = new LinkedBlockingQueue<>();
            map.log.onError(error -> {
                disk.errorProbability = 0;
                map.offer(); // as a node does on its event loop
                errors.add(Optional.ofNullable(error));
            });
            assertThat(errors.poll(60, TimeUnit.SECONDS)).isPresent();
            map.flush().get(60, TimeUnit.SECONDS);
        }
    }

    @Test
    void flushFailsAfterClose() {
        StoredMap map = new StoredMap(directory, Duration.ZERO);
        map.close();
        map.put(bytes("late"), bytes("1"));
        assertThatThrownBy(() -> map.flush().get(10, TimeUnit.SECONDS)).hasMessageContaining("closed");
        map.close();
    }

    @Test
    void closingOnAHungDiskReportsTheLossAndKeepsTheLock() throws Exception {
        FaultyDisk disk = new FaultyDisk(new SplittableRandom(3));
        StoredMap map = new StoredMap(disk, 10_000);
        disk.responding.acquire();
        map.put(bytes("a"), bytes("1"));

        assertThatThrownBy(() -> map.log.close(Duration.ofMillis(50))).hasMessageContaining("unwritten changes");
        assertThat(disk.released.getCount()).isOne();

        disk.responding.release();
        assertThat(disk.released.await(10, TimeUnit.SECONDS)).isTrue();
    }

    @Test
    void closingOnAFailingDiskReportsTheLoss() throws Exception {
        FaultyDisk disk = new FaultyDisk(new SplittableRandom(3));
        StoredMap map = new StoredMap(disk, 10_000);
        map.put(bytes("a"), bytes("1"));
        map.flush().get(10, TimeUnit.SECONDS);
        disk.errorProbability = 1;
        map.put(bytes("b"), bytes("1"));
        assertThatThrownBy(map::close).hasMessageContaining("unwritten changes: the disk is full");
    }
}
