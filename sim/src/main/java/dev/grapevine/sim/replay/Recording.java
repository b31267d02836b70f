package dev.grapevine.sim.replay;

import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.recording.EntryDecoder;
import dev.grapevine.recording.KeyFinder;
import dev.grapevine.recording.RecordingEntry;
import dev.grapevine.recording.RecordingException;
import dev.grapevine.wire.EncryptionKeys;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads the recording of one process run: a directory of segment files. Only one segment is in memory at a time. Not
 * thread-safe.
 */
public final class Recording {
    private static final String SUFFIX = ".gvr";
    private static final long MAX_SEGMENT_BYTES = 256 << 20;

    private final Path folder;
    private final List<Path> segments;
    private final KeyFinder keys;
    private final RecordingEntry.Header header;
    private int nextSegment;
    private @Nullable EntryDecoder decoder;
    private String segmentName = "";
    private long nextInputIndex;
    private long missingInputs;
    private int recordOffset;
    private int tornBytes;
    private boolean closedCleanly;

    private Recording(Path folder, List<Path> segments, KeyFinder keys) throws IOException {
        this.folder = folder;
        this.segments = segments;
        this.keys = keys;
        RecordingEntry.Header first = openNext();
        if (first == null) throw new RecordingException(segments.getFirst() + " ends before its first record");
        this.header = first;
        this.nextInputIndex = first.firstInput();
    }

    /**
     * Opens a recording.
     *
     * @param path its directory, one of its segments, or a parent directory that contains only this recording
     * @throws RecordingException if it is corrupt or not a recording
     */
    public static Recording open(Path path, KeyFinder keys) throws IOException {
        if (!Files.exists(path)) throw new RecordingException(path + " does not exist");
        Path folder = Files.isDirectory(path) ? path : path.toAbsolutePath().getParent();
        if (folder == null) throw new RecordingException(path + " is not a recording");
        List<Path> segments = segments(folder);
        if (!Files.isDirectory(path) && !path.toString().endsWith(SUFFIX))
            throw new RecordingException(path + " is not a recording: it does not end in " + SUFFIX);
        if (segments.isEmpty()) {
            List<Path> recordings = find(folder);
            if (recordings.size() == 1) return open(recordings.getFirst(), keys);
            throw new RecordingException(
                    recordings.isEmpty()
                            ? folder + " contains no recording (no file ends in " + SUFFIX + ")"
                            : folder + " contains " + recordings.size() + " recordings: name one, such as "
                                    + recordings.getFirst());
        }
        Recording recording = new Recording(folder, segments, keys);
        if (recording.canBeReplayed()) return recording;
        // Nothing will be decrypted or encrypted, so the recording can be read without its keys.
        return new Recording(folder, segments, fingerprint -> {
            byte[] key = keys.find(fingerprint);
            return key == null ? new byte[EncryptionKeys.KEY_BYTES] : key;
        });
    }

    /**
     * Returns the subdirectories of {@code directory}, and the directory itself, that contain a recording, sorted by
     * name.
     */
    public static List<Path> find(Path directory) throws IOException {
        List<Path> found = new ArrayList<>();
        if (!Files.isDirectory(directory)) throw new RecordingException(directory + " is not a directory");
        if (!segments(directory).isEmpty()) found.add(directory);
        try (DirectoryStream<Path> folders = Files.newDirectoryStream(directory, Files::isDirectory)) {
            for (Path path : folders) if (!segments(path).isEmpty()) found.add(path);
        }
        Collections.sort(found);
        return found;
    }

    private static List<Path> segments(Path folder) throws IOException {
        List<Path> found = new ArrayList<>();
        try (DirectoryStream<Path> files = Files.newDirectoryStream(folder, "*" + SUFFIX)) {
            for (Path path : files) found.add(path);
        }
        Collections.sort(found);
        return found;
    }

    /** Returns the folder of the recording. */
    public Path folder() {
        return folder;
    }

    /** Returns the header of the oldest remaining segment. */
    public RecordingEntry.Header header() {
        return header;
    }

    /**
     * Returns the encryption keys. If the recording cannot be replayed, missing keys are replaced with placeholders.
     */
    public KeyFinder keys() {
        return keys;
    }

    /** Returns whether the recording can be replayed. If its beginning was overwritten, it can only be read. */
    public boolean canBeReplayed() {
        return header.firstInput() == 0;
    }

    /**
     * Returns the next input, or null at the end.
     *
     * @throws RecordingException if the data is corrupt; the message names the file and offset
     */
    public RecordingEntry.@Nullable Handled next() throws IOException {
        while (true) {
            RecordingEntry entry = entry();
            switch (entry) {
                case null -> {
                    return null;
                }
                case RecordingEntry.Handled handled -> {
                    nextInputIndex++;
                    return handled;
                }
                case RecordingEntry.Gap(long count) -> {
                    nextInputIndex += count;
                    missingInputs += count;
                }
                case RecordingEntry.End(long inputs) -> {
                    if (inputs != nextInputIndex)
                        throw new RecordingException(segmentName + ": " + inputs + " inputs were recorded, but only "
                                + nextInputIndex + " were read");
                    closedCleanly = true;
                }
                case RecordingEntry.Header unexpected ->
                    throw new RecordingException(segmentName + ": a header within a segment");
            }
        }
    }

    /** Returns the membership events, with their evidence, that the current input caused. */
    public List<MembershipEvent> membershipEvents() {
        return decoder == null ? List.of() : decoder.membershipEvents();
    }

    /** Returns the zero-based index of the current input, counted from the start of the node. */
    public long inputIndex() {
        return nextInputIndex - 1;
    }

    /** Returns the file and byte offset of the current input's record. */
    public String location() {
        return segmentName + ", byte " + recordOffset;
    }

    /** Returns the number of inputs lost in gaps so far, excluding any before the oldest segment. */
    public long missingInputs() {
        return missingInputs;
    }

    /** Returns the length of a torn record at the end of the last segment, left by a crash during a write. */
    public int tornBytes() {
        return tornBytes;
    }

    /** Returns whether the node shut down cleanly; false until the end has been read. */
    public boolean closedCleanly() {
        return closedCleanly;
    }

    private @Nullable RecordingEntry entry() throws IOException {
        while (decoder != null) {
            recordOffset = decoder.offset();
            RecordingEntry entry = decoder.next();
            if (entry != null) return entry;
            boolean last = nextSegment == segments.size();
            if (decoder.tornBytes() > 0 && !last)
                throw new RecordingException(
                        segmentName + " is damaged: it ends within the record at byte " + decoder.offset());
            tornBytes = decoder.tornBytes();
            if (last) return null;
            RecordingEntry.Header next = openNext();
            if (next == null) { // the last segment is truncated in its header
                tornBytes = decoder == null ? 0 : decoder.tornBytes();
                return null;
            }
            if (next.recording() != header.recording())
                throw new RecordingException(segmentName + " belongs to another recording");
            if (next.firstInput() != nextInputIndex)
                throw new RecordingException(segmentName + " begins with input " + next.firstInput() + ", expected "
                        + nextInputIndex + ": a segment is missing");
        }
        return null;
    }

    private RecordingEntry.@Nullable Header openNext() throws IOException {
        Path file = segments.get(nextSegment++);
        segmentName = folder.getFileName() + "/" + file.getFileName();
        long size = Files.size(file);
        if (size > MAX_SEGMENT_BYTES)
            throw new RecordingException(segmentName + " is too large for a segment: " + size + " bytes");
        EntryDecoder opened = new EntryDecoder(ByteBuffer.wrap(Files.readAllBytes(file)), segmentName, keys);
        decoder = opened;
        RecordingEntry first = opened.next();
        if (first == null) {
            if (nextSegment == segments.size()) return null;
            throw new RecordingException(segmentName + " is damaged: it ends within its first record");
        }
        if (first instanceof RecordingEntry.Header segmentHeader) return segmentHeader;
        throw new RecordingException(segmentName + " does not begin with a header");
    }
}
