package dev.grapevine.recorder;

import dev.grapevine.recording.EntryEncoder;
import dev.grapevine.recording.RecordingEntry;
import dev.grapevine.store.PrivateFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The segment files of one recording. The oldest segment is deleted when they exceed the size limit. Not thread-safe.
 */
final class SegmentFiles {
    private static final String SUFFIX = ".gvr";
    private static final int SEGMENTS = 16;
    private static final long MAX_SEGMENT_BYTES = 4 << 20;

    private record Segment(Path file, long bytes) {}

    private final Path folder;
    private final RecordingEntry.Header first;
    private final long maxBytes;
    private final long segmentBytes;
    private final EntryEncoder encoder = new EntryEncoder();
    private final ArrayDeque<Segment> full = new ArrayDeque<>();
    private long fullBytes;
    private @Nullable FileChannel channel;
    private Path file;
    private long sizeBytes;
    private int segments;

    private SegmentFiles(Path folder, RecordingEntry.Header first, long maxBytes) {
        this.folder = folder;
        this.first = first;
        this.maxBytes = maxBytes;
        this.segmentBytes = Math.min(MAX_SEGMENT_BYTES, maxBytes / SEGMENTS);
        this.file = folder;
    }

    /**
     * Creates the directory for a new recording, and deletes older recordings of this node that exceed the size limit.
     */
    static SegmentFiles open(RecorderSettings settings, RecordingEntry.Header first) throws IOException {
        String name = fileName(first.name());
        // Recordings contain application data, so only the owner may read them.
        Files.createDirectories(settings.directory(), PrivateFile.permissions(settings.directory(), "rwx------"));
        deleteOldRecordings(settings, name);
        for (int attempt = 0; ; attempt++) {
            Path folder = settings.directory().resolve(name + "-" + (first.startEpochMillis() + attempt));
            try {
                Files.createDirectory(folder, PrivateFile.permissions(settings.directory(), "rwx------"));
            } catch (FileAlreadyExistsException e) {
                if (attempt < 1_000) continue;
                throw e;
            }
            SegmentFiles files = new SegmentFiles(folder, first, settings.maxBytes());
            files.roll(0);
            return files;
        }
    }

    Path folder() {
        return folder;
    }

    /** Appends complete records; {@code firstInput} is the input index of the first one. */
    void write(ByteBuffer records, long firstInput) throws IOException {
        if (sizeBytes > 0 && sizeBytes + records.remaining() > segmentBytes) roll(firstInput);
        append(records);
        while (fullBytes + sizeBytes > maxBytes && !full.isEmpty()) {
            Segment oldest = full.removeFirst();
            Files.deleteIfExists(oldest.file());
            fullBytes -= oldest.bytes();
        }
    }

    void close() throws IOException {
        if (channel != null) channel.close();
    }

    /** Goes on after {@link #close}. */
    void reopen() throws IOException {
        channel = FileChannel.open(file, StandardOpenOption.APPEND);
    }

    private void roll(long firstInput) throws IOException {
        if (channel != null) {
            channel.close();
            full.add(new Segment(file, sizeBytes));
            fullBytes += sizeBytes;
        }
        file = folder.resolve(String.format(java.util.Locale.ROOT, "%06d", segments) + SUFFIX);
        channel = FileChannel.open(
                file,
                java.util.Set.of(StandardOpenOption.WRITE, StandardOpenOption.CREATE_NEW),
                PrivateFile.permissions(folder, "rw-------"));
        sizeBytes = 0;
        append(ByteBuffer.allocate(8).putLong(EntryEncoder.MAGIC).flip());
        append(encoder.header(new RecordingEntry.Header(
                first.machine(),
                first.name(),
                first.recording(),
                segments,
                firstInput,
                first.startEpochMillis(),
                first.seed(),
                first.settings())));
        segments++;
    }

    private void append(ByteBuffer bytes) throws IOException {
        FileChannel to = channel;
        if (to == null) throw new IOException(folder + " is closed");
        sizeBytes += bytes.remaining();
        while (bytes.hasRemaining()) to.write(bytes);
    }

    private static void deleteOldRecordings(RecorderSettings settings, String name) throws IOException {
        List<Path> earlier = new ArrayList<>();
        try (DirectoryStream<Path> folders = Files.newDirectoryStream(settings.directory())) {
            for (Path path : folders) {
                Path last = path.getFileName();
                if (last != null && last.toString().matches(java.util.regex.Pattern.quote(name) + "-\\d{13}"))
                    earlier.add(path);
            }
        }
        Collections.sort(earlier); // by start time
        long bytes = 0;
        for (int i = earlier.size() - 1; i >= 0; i--) {
            List<Path> segments = segments(earlier.get(i));
            for (Path segment : segments) bytes += Files.size(segment);
            if (bytes <= settings.maxBytes()) continue;
            for (Path segment : segments) Files.deleteIfExists(segment);
            try (DirectoryStream<Path> rest = Files.newDirectoryStream(earlier.get(i))) {
                if (rest.iterator().hasNext()) continue; // it contains other files: keep it
            }
            Files.delete(earlier.get(i));
        }
    }

    private static List<Path> segments(Path folder) throws IOException {
        List<Path> found = new ArrayList<>();
        try (DirectoryStream<Path> files = Files.newDirectoryStream(folder, "*" + SUFFIX)) {
            for (Path path : files) found.add(path);
        }
        return found;
    }

    /** Escapes characters that are unsafe in file names as {@code %} and four hex digits. */
    static String fileName(String name) {
        StringBuilder safe = new StringBuilder();
        for (int i = 0; i < name.length() && safe.length() < 100; i++) {
            char c = name.charAt(i);
            boolean plain = c < 128 && Character.isLetterOrDigit(c) || c == '-' || c == '_' || c == '.' && i > 0;
            if (plain) safe.append(c);
            else safe.append(String.format(java.util.Locale.ROOT, "%%%04x", (int) c));
        }
        return safe.toString();
    }
}
