package dev.grapevine.cli.replay;

import dev.grapevine.recording.EntryDecoder;
import dev.grapevine.recording.EntryEncoder;
import dev.grapevine.recording.KeyFinder;
import dev.grapevine.recording.RecordingEntry;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import java.util.zip.CRC32C;

/** Modifies recording segments while keeping their checksums valid. */
final class SegmentEditor {
    private static final int FRAME_HEADER_BYTES = 8;
    private static final int DATAGRAM_KIND = 1;

    private SegmentEditor() {}

    static List<Path> files(Path folder) throws IOException {
        try (Stream<Path> files = Files.list(folder)) {
            return files.sorted().toList();
        }
    }

    /** Returns the offset of each record. */
    static List<Integer> recordOffsets(byte[] segment) {
        List<Integer> offsets = new ArrayList<>();
        for (int offset = 8; offset < segment.length; offset += FRAME_HEADER_BYTES + length(segment, offset))
            offsets.add(offset);
        return offsets;
    }

    private static int length(byte[] segment, int offset) {
        return ByteBuffer.wrap(segment).getInt(offset) >>> 8;
    }

    private static void updateChecksum(byte[] segment, int offset) {
        CRC32C crc = new CRC32C();
        crc.update(segment, offset + FRAME_HEADER_BYTES, length(segment, offset));
        ByteBuffer.wrap(segment).putInt(offset + 4, (int) crc.getValue());
    }

    /** Flips a bit in the first datagram at or after input {@code from} that had an effect, and returns its index. */
    static long corruptDatagramWithEffects(Path file, int from) throws IOException {
        byte[] segment = Files.readAllBytes(file);
        EntryDecoder decoder = new EntryDecoder(ByteBuffer.wrap(segment), "segment", KeyFinder.NONE);
        long inputIndex = -1;
        while (true) {
            int offset = decoder.offset();
            RecordingEntry entry = decoder.next();
            if (!(entry instanceof RecordingEntry.Handled handled)) {
                if (entry == null) throw new IllegalStateException("no such datagram");
                continue;
            }
            inputIndex++;
            if (segment[offset + FRAME_HEADER_BYTES] != DATAGRAM_KIND
                    || inputIndex < from
                    || handled.result().effects().length == 0) continue;
            segment[offset + FRAME_HEADER_BYTES + 20] ^= 4; // skip the kind, time and address
            updateChecksum(segment, offset);
            Files.write(file, segment);
            return inputIndex;
        }
    }

    static void changeSeed(Path file) throws IOException {
        replaceHeader(file, old -> header(old, old.firstInput(), old.seed() + 1, old.settings()));
    }

    static void changeName(Path file) throws IOException {
        replaceHeader(file, old -> {
            String text = new String(old.settings(), StandardCharsets.ISO_8859_1).replace("node-0", "node-x");
            return header(old, old.firstInput(), old.seed(), text.getBytes(StandardCharsets.ISO_8859_1));
        });
    }

    static void changeFirstInput(Path file, long inputIndex) throws IOException {
        replaceHeader(file, old -> header(old, inputIndex, old.seed(), old.settings()));
    }

    private static RecordingEntry.Header header(
            RecordingEntry.Header old, long firstInput, long seed, byte[] settings) {
        return new RecordingEntry.Header(
                old.machine(),
                old.name(),
                old.recording(),
                old.segment(),
                firstInput,
                old.startEpochMillis(),
                seed,
                settings);
    }

    private static void replaceHeader(Path file, UnaryOperator<RecordingEntry.Header> change) throws IOException {
        byte[] segment = Files.readAllBytes(file);
        EntryDecoder decoder = new EntryDecoder(ByteBuffer.wrap(segment), "segment", KeyFinder.NONE);
        RecordingEntry.Header old = (RecordingEntry.Header) decoder.next();
        ByteBuffer header = new EntryEncoder().header(change.apply(old));
        ByteBuffer changed = ByteBuffer.allocate(8 + header.remaining() + segment.length - decoder.offset());
        changed.putLong(EntryEncoder.MAGIC)
                .put(header)
                .put(segment, decoder.offset(), segment.length - decoder.offset());
        Files.write(file, changed.array());
    }
}
