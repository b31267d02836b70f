package dev.grapevine.state;

import com.code_intelligence.jazzer.junit.FuzzTest;
import dev.grapevine.wire.MalformedPacketException;
import java.util.Arrays;
import org.junit.jupiter.api.Tag;

/** Fuzzes stored records, given as the key's length, the key and the value: corrupt ones are rejected as malformed. */
@Tag("slow")
class StorageCodecFuzzTest {
    @FuzzTest
    void corruptRecordsAreRejected(byte[] input) {
        if (input.length < 2) return;
        int split = 2 + Math.floorMod(input[0], input.length - 1);
        byte[] key = Arrays.copyOfRange(input, 1, split);
        byte[] value = Arrays.copyOfRange(input, split, input.length);
        try {
            switch (key[0]) {
                case StorageCodec.ENTRY ->
                    StorageCodec.entry(key, value, new KeyedEntry(StateKey.PROTOTYPE, Entry.ABSENT));
                case StorageCodec.NODE_STATE, StorageCodec.EXPIRING_NODE_STATE -> {
                    StorageCodec.nodeStateName(key);
                    StorageCodec.nodeState(key[0], value);
                }
                default -> {
                    StorageCodec.origin(key);
                    StorageCodec.progress(value);
                }
            }
        } catch (MalformedPacketException expected) {
            // any other exception is a finding
        }
    }
}
