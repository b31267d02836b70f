package dev.grapevine.recorder;

import java.nio.file.Path;
import java.util.Objects;

/**
 * Where and how much to record.
 *
 * @param directory created if missing; each start of a node gets a new folder in it
 * @param maxBytes most bytes per start. Beyond that the oldest segment is deleted, and an exact replay is no longer
 *     possible. {@code >=} {@value #MIN_BYTES}
 */
public record RecorderSettings(Path directory, long maxBytes) {
    /** The minimum size limit: sixteen segments of 64 KiB. */
    public static final long MIN_BYTES = 1 << 20;

    private static final long DEFAULT_MAX_BYTES = 64 << 20;

    public RecorderSettings {
        Objects.requireNonNull(directory, "recording directory must not be null");
        if (maxBytes < MIN_BYTES)
            throw new IllegalArgumentException("recording maxBytes must be at least " + MIN_BYTES + ": " + maxBytes);
    }

    /** Records up to 64 MiB in {@code directory}, which is enough for hours of an idle node. */
    public static RecorderSettings in(Path directory) {
        return new RecorderSettings(directory, DEFAULT_MAX_BYTES);
    }

    /** Returns these settings with another size limit. */
    public RecorderSettings withMaxBytes(long bytes) {
        return new RecorderSettings(directory, bytes);
    }
}
