package dev.grapevine.sim.replay;

import dev.grapevine.membership.MembershipEvent;
import dev.grapevine.recording.Entry;
import dev.grapevine.recording.EntryDecoder;
import dev.grapevine.recording.KeyFinder;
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
 * The recording of one run of a node: a folder of segments. It reads one segment at a time, so that a long recording
 * needs little memory. Not thread-safe.
 */
public final class Recording {
    private static final String SUFFIX = ".gvr";
    private static final long MOST_SEGMENT_BYTES = 256 << 20;

    private final Path folder;
    private final List<Path> segments;
    private final KeyFinder keys;
    private final Entry.Header header;
    private int nextSegment;
    private @Nullable EntryDecoder decoder;
    private String segmentName = "";
    private long nextInputIndex;
    private long missingInputs;
    private int startsAt;
    private int tornBytes;
    private boolean closedCleanly;

    private Recording(Path folder, List<Path> segments, KeyFinder keys) throws IOException {
        this.folder = folder;
        this.segments = segments;
        this.keys = keys;
        Entry.Header first = openNext();
        if (first == null) throw new RecordingException(segments.getFirst() + " ends before its first record");
        this.header = first;
        this.nextInputIndex = first.firstInput();
    }

    /**
     * Opens a recording.
     *
     * @param path its folder, one of the segments in it, or a directory that holds only this recording
     * @throws RecordingException if it is damaged or no recording
     */
    public static Recording open(Path path, KeyFinder keys) throws IOException {
        if (!Files.exists(path)) throw new RecordingException(path + " does not exist");
        Path folder = Files.isDirectory(path) ? path : path.toAbsolutePath().getParent();
        if (folder == null) throw new RecordingException(path + " is no recording");
        List<Path> segments = segments(folder);
        if (!Files.isDirectory(path) && !path.toString().endsWith(SUFFIX))
            throw new RecordingException(path + " is no recording: it does not end in " + SUFFIX);
        if (segments.isEmpty()) {
            List<Path> below = find(folder);
            if (below.size() == 1) return open(below.getFirst(), keys);
            throw new RecordingException(
                    below.isEmpty()
                            ? folder + " holds no recording (no file ends in " + SUFFIX + ")"
                            : folder + " holds " + below.size() + " recordings: name one, such as " + below.getFirst());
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
     * The folders below {@code directory} that hold a recording, or the directory itself, in the order of their names.
     */
    public static List<Path> find(Path directory) throws IOException {
        List<Path> found = new ArrayList<>();
        if (!Files.isDirectory(directory)) throw new RecordingException(directory + " is no directory");
        if (!segments(directory).isEmpty()) found.add(directory);
        try (DirectoryStream<Path> folders = Files.newDirectoryStream(directory, Files::isDirectory)) {
            for (Path each : folders) if (!segments(each).isEmpty()) found.add(each);
        }
        Collections.sort(found);
        return found;
    }

    private static List<Path> segments(Path folder) throws IOException {
        List<Path> found = new ArrayList<>();
        try (DirectoryStream<Path> files = Files.newDirectoryStream(folder, "*" + SUFFIX)) {
            for (Path each : files) found.add(each);
        }
        Collections.sort(found);
        return found;
    }

    /** The folder of the recording. */
    public Path folder() {
        return folder;
    }

    /** The first header that still exists. */
    public Entry.Header header() {
        return header;
    }

    /** The given keys. If nothing can be replayed, placeholders stand for missing ones. */
    public KeyFinder keys() {
        return keys;
    }

    /** Whether the recording has its beginning. Without it it can only be read. */
    public boolean canBeReplayed() {
        return hasBeginning();
    }

    /** Whether the recording still has its first input, which a replay needs. */
    public boolean hasBeginning() {
        return header.firstInput() == 0;
    }

    /**
     * The next input; null at the end.
     *
     * @throws RecordingException if a byte was changed; the message names the file and the place in it
     */
    public Entry.@Nullable Handled next() throws IOException {
        while (true) {
            Entry entry = entry();
            switch (entry) {
                case null -> {
                    return null;
                }
                case Entry.Handled handled -> {
                    nextInputIndex++;
                    return handled;
                }
                case Entry.Gap(long count) -> {
                    nextInputIndex += count;
                    missingInputs += count;
                }
                case Entry.End(long inputs) -> {
                    if (inputs != nextInputIndex)
                        throw new RecordingException(segmentName + ": " + inputs + " inputs were recorded, and "
                                + nextInputIndex + " are here");
                    closedCleanly = true;
                }
                case Entry.Header again -> throw new RecordingException(segmentName + ": a header within a segment");
            }
        }
    }

    /** The member changes that the machine published at the last input of {@link #next}, with their evidence. */
    public List<MembershipEvent> membershipEvents() {
        return decoder == null ? List.of() : decoder.membershipEvents();
    }

    /** The number of the last input of {@link #next}, from 0 at the start of the node. */
    public long inputIndex() {
        return nextInputIndex - 1;
    }

    /** Where the record of the last input of {@link #next} starts: file and byte. */
    public String location() {
        return segmentName + ", byte " + startsAt;
    }

    /** Inputs missing before the last input of {@link #next}, without those before the recording's beginning. */
    public long missingInputs() {
        return missingInputs;
    }

    /** Bytes of half a record at the end of the last file: the process ended while writing it. */
    public int tornBytes() {
        return tornBytes;
    }

    /** Whether the node was stopped in order; false before the end is reached. */
    public boolean closedCleanly() {
        return closedCleanly;
    }

    private @Nullable Entry entry() throws IOException {
        while (decoder != null) {
            startsAt = decoder.offset();
            Entry entry = decoder.next();
            if (entry != null) return entry;
            boolean last = nextSegment == segments.size();
            if (decoder.tornBytes() > 0 && !last)
                throw new RecordingException(
                        segmentName + " is damaged: it ends within the record at byte " + decoder.offset());
            tornBytes = decoder.tornBytes();
            if (last) return null;
            Entry.Header next = openNext();
            if (next == null) { // a segment that broke off at its start
                tornBytes = decoder == null ? 0 : decoder.tornBytes();
                return null;
            }
            if (next.recording() != header.recording())
                throw new RecordingException(segmentName + " belongs to another recording");
            if (next.firstInput() != nextInputIndex)
                throw new RecordingException(segmentName + " begins with input " + next.firstInput() + ", and "
                        + nextInputIndex + " should follow: a file is missing");
        }
        return null;
    }

    private Entry.@Nullable Header openNext() throws IOException {
        Path file = segments.get(nextSegment++);
        segmentName = folder.getFileName() + "/" + file.getFileName();
        long size = Files.size(file);
        if (size > MOST_SEGMENT_BYTES)
            throw new RecordingException(segmentName + " is too large for a segment: " + size + " bytes");
        EntryDecoder opened = new EntryDecoder(ByteBuffer.wrap(Files.readAllBytes(file)), segmentName, keys);
        decoder = opened;
        Entry first = opened.next();
        if (first == null) {
            if (nextSegment == segments.size()) return null;
            throw new RecordingException(segmentName + " is damaged: it ends within its first record");
        }
        if (first instanceof Entry.Header found) return found;
        throw new RecordingException(segmentName + " does not begin with a header");
    }
}
