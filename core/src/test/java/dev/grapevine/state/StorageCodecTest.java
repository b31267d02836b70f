package dev.grapevine.state;

import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.TestRuns;
import dev.grapevine.wire.MalformedPacketException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.random.RandomGenerator;
import java.util.random.RandomGeneratorFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests decoding of stored entries and of client-supplied causal contexts, including corrupt ones. */
class StorageCodecTest {
    private static final Origin A = Origin.writer(1);
    private static final Origin B = Origin.writer(2);

    private final RandomGenerator random =
            RandomGeneratorFactory.of("L64X128MixRandom").create(Long.getLong("grapevine.seed", 7));

    static List<KeyedEntry> entries() {
        Sibling small = new Sibling(A, 3, 0, Value.of(new byte[] {1, 2}));
        Sibling large = new Sibling(B, 5, 1L << 40, Value.of(new byte[5000]));

        Sibling delete = new Sibling(A, 6, 1L << 40, Value.DELETED);
        Sibling expiring = new Sibling(A, 7, 1L << 40, small.value(), 1L << 41, false);
        return List.of(
                saved(StateKey.shared("lx", "expiring"), Entry.ofSingleWrite(expiring)),
                saved(StateKey.shared("lx", "expired"), Entry.ofSingleWrite(expiring.asExpired())),
                saved(StateKey.shared("lx", "purged"), Entry.ofSingleWrite(expiring.asPurged())),
                saved(StateKey.shared("mö", "short"), Entry.ofSingleWrite(small)),
                saved(
                        StateKey.shared("mx", "k"),
                        new Entry(VersionVector.of(A, 3).with(B, 5), List.of(small, large))),
                saved(StateKey.shared("lx", ""), new Entry(VersionVector.of(A, 6), List.of(delete))),
                saved(
                        StateKey.shared("sx", "gone"),
                        new Entry(VersionVector.of(A, 6).with(B, 1), List.of())));
    }

    private static KeyedEntry saved(StateKey key, Entry entry) {
        return new KeyedEntry(key, entry);
    }

    /** Encodes an entry as a storage record, and loads it again. */
    static KeyedEntry roundTrip(KeyedEntry saved) {
        List<StorageRecord> records = new ArrayList<>();

        records.add(new StorageRecord(StorageCodec.key(saved.key()), StorageCodec.value(saved)));
        StateLoader loader = new StateLoader("a");
        loader.add(records, true);
        assertThat(loader.isIntact()).isTrue();
        return loader.snapshot().items().getFirst();
    }

    private byte[] corrupt(byte[] good) {
        byte[] bad = Arrays.copyOf(good, random.nextInt(3) == 0 ? random.nextInt(good.length + 9) : good.length);
        for (int flips = random.nextInt(5); flips > 0 && bad.length > 0; flips--)
            bad[random.nextInt(Math.min(bad.length, 60))] =
                    (byte) (random.nextInt(4) == 0 ? 0xFF : random.nextInt(256));
        return bad;
    }

    @ParameterizedTest
    @MethodSource("entries")
    @Tag("slow")
    void anEntryRoundTripsAndACorruptOneIsRejected(KeyedEntry saved) {
        byte[] key = StorageCodec.key(saved.key());
        byte[] value = StorageCodec.value(saved);
        assertThat(roundTrip(saved)).isEqualTo(saved);
        int rejected = 0;
        int attempts = TestRuns.size(4_000, 20_000);
        for (int i = 0; i < attempts; i++) {
            byte[] badKey = random.nextInt(4) == 0 ? corrupt(key) : key;
            byte[] badValue = corrupt(value);
            try {
                KeyedEntry decoded = StorageCodec.entry(badKey, badValue, saved);
                assertThat(StorageCodec.entry(StorageCodec.key(decoded.key()), StorageCodec.value(decoded), saved))
                        .isEqualTo(decoded);
            } catch (MalformedPacketException e) {
                rejected++;
            }
        }
        assertThat(rejected).isGreaterThan(attempts / 4);
    }

    @Test
    @Tag("slow")
    void aContextIsReadAsWrittenAndOtherBytesAreRejected() {
        VersionVector context = VersionVector.of(A, 300).with(B, 1).with(new Origin("c", 1L << 40, true), 1L << 50);
        byte[] good = context.bytes();
        assertThat(VersionVector.of(good)).isEqualTo(context);
        assertThat(VersionVector.of(VersionVector.EMPTY.bytes())).isEqualTo(VersionVector.EMPTY);
        int rejected = 0;
        int attempts = TestRuns.size(10_000, 50_000);
        for (int i = 0; i < attempts; i++) {
            try {
                VersionVector decoded = VersionVector.of(corrupt(good));
                assertThat(VersionVector.of(decoded.bytes())).isEqualTo(decoded);
            } catch (IllegalArgumentException e) {
                assertThat(e).hasMessage("invalid causal context");
                rejected++;
            }
        }
        assertThat(rejected).isGreaterThan(attempts / 5);
    }
}
