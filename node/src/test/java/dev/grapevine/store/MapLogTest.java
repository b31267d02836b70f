package dev.grapevine.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import java.util.stream.LongStream;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The log on a simulated disk with torn writes, lost writes and I/O errors. */
public class MapLogTest {

    /** Each seed covers a hundred crashes. The nightly profile adds random seeds. */
    static LongStream seeds() {
        Long seed = Long.getLong("grapevine.seed");
        if (seed != null) return LongStream.of(seed);
        int randomSeeds = Boolean.getBoolean("grapevine.nightly") ? 2_000 : 0;
        return LongStream.concat(LongStream.range(0, 40), new SplittableRandom().longs(randomSeeds, 0, Long.MAX_VALUE));
    }

    private record Change(StoreKey key, byte[] value) {}

    /** The model: all changes in batches, and how many of them must survive. */
    private static final class History {
        final List<Change> changes = new ArrayList<>();
        final TreeSet<Integer> batches = new TreeSet<>(Set.of(0)); // ends of batches
        int durable;

        Map<String, String> after(int count) {
            Map<String, String> state = new HashMap<>();
            for (Change change : changes.subList(0, count)) {
                if (change.value() == null) state.remove(text(change.key().bytes()));
                else state.put(text(change.key().bytes()), text(change.value()));
            }
            return state;
        }

        /**
         * Returns the longest prefix of batches, at least {@code durable} changes long, that yields this map; fails if
         * there is none.
         */
        int find(Map<StoreKey, byte[]> found) {
            Map<String, String> actual = new HashMap<>();
            found.forEach((key, value) -> actual.put(text(key.bytes()), text(value)));
            for (int count : batches.descendingSet())
                if (count <= changes.size() && count >= durable && after(count).equals(actual)) return count;
            throw new AssertionError(
                    "the state is none that there was from change " + durable + " to " + changes.size());
        }
    }

    private static String text(byte[] bytes) {
        return new String(bytes, StandardCharsets.ISO_8859_1);
    }

    private static StoreKey key(int number) {
        return new StoreKey(("key-" + number).getBytes(StandardCharsets.ISO_8859_1));
    }

    /** Writes until the disk crashes. Each change is added to the history before it is appended. */
    private static void writeUntilCrash(FaultyDisk disk, History history, SplittableRandom random, boolean powerLost)
            throws IOException {
        MapLog log = new MapLog(disk, 500);
        Map<StoreKey, byte[]> state = new LinkedHashMap<>();
        log.open(state);
        int count = history.find(state);
        while (history.changes.size() > count) history.changes.removeLast(); // lost, which is allowed
        history.batches.tailSet(count, false).clear();
        log.fsync(); // the recovered changes may not have been fsynced
        if (log.isUsable()) history.durable = count;
        Map<StoreKey, byte[]> unwritten = new LinkedHashMap<>();
        while (true) {
            Map<StoreKey, byte[]> batch = new LinkedHashMap<>();
            for (int i = random.nextInt(6); i >= 0; i--) {
                byte[] value = new byte[random.nextInt(random.nextInt(20) == 0 ? 3000 : 40)];
                random.nextBytes(value);
                batch.put(key(random.nextInt(12)), random.nextInt(4) == 0 ? null : value);
            }
            batch.forEach((key, value) -> history.changes.add(new Change(key, value)));
            history.batches.add(history.changes.size());
            batch.forEach((key, value) -> {
                if (value == null) state.remove(key);
                else state.put(key, value);
            });
            unwritten.putAll(batch);
            try {
                if (log.shouldCompact()) log.startCompaction(StoredMap.snapshot(state));
                boolean isUsable = log.isUsable();
                log.append(unwritten);
                unwritten.clear();
                if (isUsable && !powerLost) history.durable = history.changes.size();
                if (random.nextInt(3) == 0) {
                    log.fsync();
                    if (log.isUsable()) history.durable = history.changes.size();
                }
                if (log.compactStep()) history.durable = history.changes.size();
            } catch (IOException full) {
                log.abortCompaction();
            }
        }
    }

    private static void compact(MapLog log, Map<StoreKey, byte[]> state) throws IOException {
        log.startCompaction(StoredMap.snapshot(state));
        while (!log.compactStep()) {}
    }

    @ParameterizedTest(name = "-Dgrapevine.seed={0}")
    @MethodSource("seeds")
    @Tag("slow")
    void durableEntriesSurviveACrashAtAnyPoint(long seed) throws IOException {
        assertThat(runCrashes(seed)).isPositive();
    }

    /**
     * Runs a hundred processes in sequence, each ending in a crash; even seeds also lose power. Returns the number of
     * changes that had to survive.
     */
    public static long runCrashes(long seed) throws IOException {
        long acknowledged = 0;
        SplittableRandom random = new SplittableRandom(seed);
        boolean powerLost = seed % 2 == 0;
        FaultyDisk disk = new FaultyDisk(random);
        History history = new History();
        for (int restart = 0; restart < 100; restart++) {
            // Opening a store must not fail, so failures are rare enough to occur only later.
            disk.crashAfter(random.nextInt(60));
            boolean failing = random.nextInt(4) == 0;
            int before = history.durable;
            if (failing) disk.errorProbability = 0.1;
            try {
                writeUntilCrash(disk, history, random, powerLost);
            } catch (FaultyDisk.Crash crash) {
                assertThat(crash).isNotNull();
            } catch (IOException e) {
                assertThat(failing).isTrue();
            }
            disk = disk.restarted(powerLost);
            acknowledged += Math.max(0, history.durable - before);
        }
        Map<StoreKey, byte[]> state = new LinkedHashMap<>();
        new MapLog(disk, 500).open(state);
        history.find(state);
        return acknowledged;
    }

    @ParameterizedTest(name = "-Dgrapevine.seed={0}")
    @MethodSource("seeds")
    void aCorruptFileOpensAndYieldsOnlyWrittenValues(long seed) throws IOException {
        SplittableRandom random = new SplittableRandom(~seed);
        for (int round = 0; round < 20; round++) {
            FaultyDisk disk = new FaultyDisk(random);
            MapLog log = new MapLog(disk, 200);
            Map<StoreKey, byte[]> state = new LinkedHashMap<>();
            log.open(state);
            for (int i = 0; i < 30; i++) {
                Map<StoreKey, byte[]> batch = new LinkedHashMap<>();
                byte[] value =
                        (i + " of " + round).repeat(1 + random.nextInt(3)).getBytes(StandardCharsets.ISO_8859_1);
                batch.put(key(i % 7), value);
                state.putAll(batch);
                if (log.shouldCompact()) compact(log, state);
                else log.append(batch);
            }
            disk = disk.restarted(false);
            for (int i = random.nextInt(3); i >= 0; i--) disk.corrupt();
            Map<StoreKey, byte[]> found = new LinkedHashMap<>();
            MapLog damaged = new MapLog(disk, 200);
            Recovery recovery = damaged.open(found);
            assertThat(isIntact(recovery)).isEqualTo(damaged.isUsable());
            for (byte[] value : found.values()) assertThat(text(value)).matches("(([0-9]+) of " + round + ")+");
            if (!damaged.isUsable()) compact(damaged, found);
            Map<StoreKey, byte[]> again = new LinkedHashMap<>();
            assertThat(new MapLog(disk, 200).open(again)).isEqualTo(new Recovery(0, 0, false));
            assertThat(again.keySet()).isEqualTo(found.keySet());
        }
    }

    @Test
    void aFlippedBitCostsAtMostOneEntry() throws IOException {
        SplittableRandom random = new SplittableRandom(5);
        FaultyDisk disk = new FaultyDisk(random);
        MapLog log = new MapLog(disk, 1 << 20);
        Map<StoreKey, byte[]> state = new LinkedHashMap<>();
        log.open(state);
        for (int i = 0; i < 10; i++) state.put(key(i), new byte[random.nextInt(30)]);
        compact(log, state);
        for (int i = 10; i < 20; i++) {
            state.put(key(i), new byte[random.nextInt(30)]);
            log.append(Map.of(key(i), state.get(key(i))));
            log.fsync();
        }
        log.close();
        byte[] intact = disk.bytes(MapLog.LOG).clone();
        for (int bit = 0; bit < 8 * intact.length; bit++) {
            byte[] flipped = intact.clone();
            flipped[bit / 8] ^= (byte) (1 << bit % 8);
            disk.put(MapLog.LOG, flipped);
            Map<StoreKey, byte[]> found = new LinkedHashMap<>();
            Recovery recovery = new MapLog(disk, 1 << 20).open(found);
            assertThat(found).as("bit %s", bit).hasSizeGreaterThanOrEqualTo(19);
            assertThat(isIntact(recovery) && recovery.tornBytes() == 0)
                    .as("bit %s passes unnoticed", bit)
                    .isFalse();
            found.forEach((key, value) -> assertThat(value).isEqualTo(state.get(key)));
        }
    }

    @Test
    void theFirstPageOfAnOlderFileCostsNoMoreThanThatPage() throws IOException {
        byte[][] files = new byte[2][];
        for (int file = 0; file < 2; file++) {
            FaultyDisk disk = new FaultyDisk(new SplittableRandom(file));
            MapLog log = new MapLog(disk, 1 << 20);
            log.open(new LinkedHashMap<>());
            compact(log, Map.of());
            if (file == 1) compact(log, Map.of()); // gives it a later file id
            for (int i = 0; i < 40; i++) {
                log.append(Map.of(key(i), new byte[20 + file]));
                log.fsync();
            }
            log.close();
            files[file] = disk.bytes(MapLog.LOG);
        }
        System.arraycopy(files[0], 0, files[1], 0, 200);
        FaultyDisk disk = new FaultyDisk(new SplittableRandom(2));
        disk.put(MapLog.LOG, files[1]);
        Map<StoreKey, byte[]> found = new LinkedHashMap<>();
        assertThat(isIntact(new MapLog(disk, 1 << 20).open(found))).isFalse();
        assertThat(found).hasSizeGreaterThan(34);
        assertThat(found.values()).allMatch(value -> value.length == 21);
    }

    @Test
    void aCorruptVersionByteIsNotTakenForAnotherFormat() throws IOException {
        FaultyDisk disk = new FaultyDisk(new SplittableRandom(5));
        MapLog log = new MapLog(disk, 1 << 20);
        log.open(new LinkedHashMap<>());
        compact(log, Map.of(key(1), new byte[10]));
        byte[] intact = disk.bytes(MapLog.LOG).clone();
        for (int bits = 1; bits < 256; bits++) {
            byte[] corrupt = intact.clone();
            corrupt[7] ^= (byte) bits;
            disk.put(MapLog.LOG, corrupt);
            Map<StoreKey, byte[]> found = new LinkedHashMap<>();
            assertThat(isIntact(new MapLog(disk, 1 << 20).open(found))).isFalse();
            assertThat(found).containsOnlyKeys(key(1));
        }
    }

    @Test
    void aNewerFormatIsRejectedAndLeftUnchanged() throws IOException {
        FaultyDisk disk = new FaultyDisk(new SplittableRandom(5));
        MapLog log = new MapLog(disk, 1 << 20);
        log.open(new LinkedHashMap<>());
        compact(log, Map.of(key(1), new byte[10]));
        byte[] newer = disk.bytes(MapLog.LOG).clone();
        newer[7] = '4';
        CRC32C checksum = new CRC32C();
        checksum.update(newer, 0, 16);
        ByteBuffer.wrap(newer).putInt(16, (int) checksum.getValue());
        disk.put(MapLog.LOG, newer.clone());
        assertThatThrownBy(() -> new MapLog(disk, 1 << 20).open(new LinkedHashMap<>()))
                .hasMessageContaining("another version");
        assertThat(disk.bytes(MapLog.LOG)).isEqualTo(newer);
    }

    @Test
    void everyCutOfALogIsATornTail() throws IOException {
        FaultyDisk disk = new FaultyDisk(new SplittableRandom(1));
        MapLog log = new MapLog(disk, 1 << 20);
        log.open(new LinkedHashMap<>());
        compact(log, Map.of());
        int start = disk.bytes(MapLog.LOG).length;
        for (int i = 0; i < 5; i++) log.append(Map.of(key(i), new byte[i]));
        byte[] intact = disk.bytes(MapLog.LOG).clone();
        int records = 0;
        for (int cut = 0; cut <= intact.length; cut++) {
            disk.put(MapLog.LOG, Arrays.copyOf(intact, cut));
            Map<StoreKey, byte[]> found = new LinkedHashMap<>();
            Recovery recovery = new MapLog(disk, 1 << 20).open(found);
            assertThat(isIntact(recovery)).isEqualTo(cut >= start);
            assertThat(found).hasSizeGreaterThanOrEqualTo(records);
            assertThat(disk.bytes(MapLog.LOG)).hasSizeLessThanOrEqualTo(cut);
            records = found.size();
        }
        assertThat(records).isEqualTo(5);
    }

    /** Returns whether the recovered map is a consistent snapshot of some point in time. */
    private static boolean isIntact(Recovery recovery) {
        return recovery.corruptBytes() == 0 && !recovery.isMissing();
    }
}
