package dev.grapevine.agent.catalog;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.time.InstantSource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A hybrid logical clock for indexes, in {@code 2..Integer.MAX_VALUE} because some clients parse them as an {@code int}.
 *
 * <p>It counts the seconds since 2025, so that it continues after a restart. It runs ahead only while clients see more
 * than one change a second: changes with no read between them share an index. A file, if there is one, preserves that
 * lead. At the end of the range it falls back to the time; Consul's clients start over when an index decreases.
 */
final class IndexClock {
    private static final Logger LOG = LoggerFactory.getLogger(IndexClock.class);
    private static final long EPOCH_SECONDS =
            Instant.parse("2025-01-01T00:00:00Z").getEpochSecond();
    private static final long RESERVED_PER_WRITE = 1_000;

    private final InstantSource time;
    private long current; // all fields are guarded by this
    private boolean isPublished;
    private @Nullable Path file;
    private long reserved; // the file's content, which exceeds all published indexes

    IndexClock(InstantSource time) {
        this.time = time;
    }

    /** Continues after the indexes that an earlier process has reserved in this file. */
    synchronized void persistIn(Path newFile) {
        file = newFile;
        try {
            current =
                    Math.max(current, Integer.parseInt(Files.readString(newFile).strip()));
        } catch (NoSuchFileException firstStart) {
            // Nothing was published.
        } catch (IOException | NumberFormatException e) {
            LOG.warn("cannot read {}, so indexes may be lower than before the restart: {}", newFile, e.toString());
        }
    }

    /** Returns the index for a change, which is above all that were published. */
    synchronized long next() {
        long seconds = Math.max(2, (time.instant().getEpochSecond() - EPOCH_SECONDS) % Integer.MAX_VALUE);
        current = Math.max(isPublished ? current + 1 : current, seconds);
        isPublished = false;
        if (current >= Integer.MAX_VALUE) {
            current = seconds;
            reserved = 0;
        }
        return current;
    }

    /** Notes that a client is about to see an index. */
    synchronized void publish(long index) {
        if (index == current) isPublished = true;
        if (file == null || current < reserved) return;
        reserved = Math.min(current + RESERVED_PER_WRITE, Integer.MAX_VALUE);
        try {
            Path temporary = file.resolveSibling(file.getFileName() + ".tmp");
            Files.writeString(
                    temporary,
                    reserved + "\n",
                    StandardOpenOption.CREATE,
                    StandardOpenOption.TRUNCATE_EXISTING,
                    StandardOpenOption.SYNC);
            Files.move(temporary, file, StandardCopyOption.ATOMIC_MOVE);
        } catch (IOException e) {
            LOG.warn("cannot write {}, so indexes may be lower after a restart: {}", file, e.toString());
        }
    }
}
