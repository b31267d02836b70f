package dev.grapevine.state;

import dev.grapevine.wire.Fields;
import dev.grapevine.wire.MalformedPacketException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Converts the values above 1 KiB in a data directory of 0.1.0. There an entry has only the size and a hash of such a value,
 * which are the key of a {@link StorageCodec#CONTENT} record.
 */
final class LegacyValues {
    private static final int INLINE_BYTES = 1024;
    private static final int HASH_BYTES = 32;

    private final Map<byte[], byte[]> contents = new TreeMap<>(Arrays::compare);
    private final List<StateKey> convertedKeys = new ArrayList<>();

    void addContent(byte[] key, byte[] value) {
        contents.put(key, value);
    }

    /** Decodes an entry, once all contents were added; null if it is corrupt or one of its values had not arrived. */
    @Nullable
    KeyedEntry convert(byte[] key, byte[] value) {
        try {
            KeyedEntry converted = StorageCodec.entry(
                    key, value, new KeyedEntry(StateKey.PROTOTYPE, Entry.ABSENT), (prototype, in) -> read(in));
            convertedKeys.add(converted.key());
            return converted;
        } catch (MalformedPacketException | IllegalArgumentException e) {
            return null;
        }
    }

    private Value read(Fields in) {
        int size = in.varint(0, 0, Integer.MAX_VALUE);
        if (size <= INLINE_BYTES) return Value.of(in.raw(new byte[0], size));
        Fields key = Fields.growingWriter();
        key.u8(StorageCodec.CONTENT);
        key.varint(size);
        key.raw(in.raw(new byte[0], HASH_BYTES), HASH_BYTES);
        byte[] bytes = contents.getOrDefault(key.toByteArray(), new byte[0]);
        in.check(bytes.length == size);
        return Value.of(bytes);
    }

    /** Returns the keys to write again. */
    List<StateKey> convertedKeys() {
        return convertedKeys;
    }

    /** Returns the deletes to write with them. */
    List<StorageRecord> deletions() {
        return contents.keySet().stream()
                .map(key -> new StorageRecord(key, null))
                .toList();
    }
}
