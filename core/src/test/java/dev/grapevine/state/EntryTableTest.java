package dev.grapevine.state;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class EntryTableTest {
    private static final List<String> NAME_PREFIXES = List.of("", "é", "é€😀", "\uD800", "n".repeat(200));

    @Test
    void aTableBehavesLikeAMapWhoseOrderDoesNotDependOnTheSecret() {
        assertThat(churn(1)).isEqualTo(churn(2));
    }

    /** Compares a table with a map while both grow and shrink. Returns the keys in the table's order. */
    private static List<StateKey> churn(long hashSecret) {
        SplittableRandom random = new SplittableRandom(1);
        EntryTable table = new EntryTable(hashSecret);
        Map<StateKey, Entry> model = new TreeMap<>();
        Map<String, StoredCollection> readers = new TreeMap<>(); // they outlive their partitions
        Map<StateKey, Long> rowIds = new TreeMap<>();
        for (int step = 0; step < 6000; step++) {
            StateKey key = key(random);
            assertSame(table.get(key), model.getOrDefault(key, Entry.ABSENT));
            var reader = readers.computeIfAbsent(
                    key.owner() + "/" + key.namespace(), absent -> new StoredCollection(table, key));
            StoredRow row = reader.find(key.name());
            assertThat(row == null ? null : row.latestValue())
                    .isEqualTo(model.getOrDefault(key, Entry.ABSENT).latestValue());
            long rowId = table.reserve(key);
            assertThat(rowId).isEqualTo(rowIds.computeIfAbsent(key, absent -> rowId));
            if (step / 2000 == 1 || random.nextInt(5) == 0) {
                table.remove(rowId, key);
                model.remove(key);
                rowIds.remove(key);
            } else {
                model.put(key, entry(key, random));
                table.set(rowId, key, model.get(key));
                assertThat(table.key(rowId)).isEqualTo(key);
            }
        }
        readers.forEach((prefix, reader) -> assertThat(reader.size())
                .isEqualTo(model.entrySet().stream()
                        .filter(item -> prefix.equals(
                                item.getKey().owner() + "/" + item.getKey().namespace()))
                        .filter(item -> item.getValue().hasValue())
                        .count()));
        List<StateKey> keys = new ArrayList<>();
        table.forEach(namespace -> true, (key, entry) -> keys.add(key));
        assertThat(keys.stream().sorted().toList()).isEqualTo(List.copyOf(model.keySet()));
        return keys;
    }

    @Test
    void aPassHasEveryKeyThatStaysAndNoneTwiceWhileOthersComeAndGo() {
        SplittableRandom random = new SplittableRandom(1);
        EntryTable table = new EntryTable(1);
        StoredCollection collection = new StoredCollection(table, StateKey.shared("lx", ""));
        Set<String> present = new HashSet<>();
        for (int pass = 0; pass < 300; pass++) {
            Set<String> stayed = new HashSet<>(present);
            List<String> visited = new ArrayList<>();
            var rows = collection.rows();
            for (boolean isOver = false; !isOver; ) {
                StoredRow row = rows.get();
                isOver = row == null;
                if (row != null) visited.add(row.name());
                StateKey key = StateKey.shared("lx", "k" + random.nextInt(2 + pass / 2));
                stayed.remove(key.name());
                if (present.remove(key.name())) table.remove(table.reserve(key), key);
                else if (present.add(key.name())) table.set(table.reserve(key), key, entry(key, random));
            }
            assertThat(visited).doesNotHaveDuplicates();
            assertThat(visited.containsAll(stayed)).isTrue();
        }
    }

    @Test
    void aSnapshotIgnoresLaterChanges() {
        EntryTable table = new EntryTable(1);
        StateKey key = StateKey.shared("lx", "k");
        Entry entry = entry(key, new SplittableRandom(1));
        table.set(table.reserve(key), key, entry);
        var snapshot = table.snapshot();
        table.remove(table.reserve(key), key);
        assertThat(table.isEmpty()).isTrue();
        assertThat(snapshot).containsExactly(new KeyedEntry(key, entry));
    }

    /** With {@link String#hashCode}, this would take billions of comparisons. */
    @Test
    void keysWithEqualHashCodesAreNotSlow() {
        Duration before = cpuTime();
        EntryTable table = new EntryTable(1);
        for (int bits = 0; bits < 1 << 16; bits++) {
            StringBuilder name = new StringBuilder();
            for (int bit = 0; bit < 16; bit++) name.append((bits >> bit & 1) == 0 ? "Aa" : "BB");
            assertThat(table.reserve(StateKey.shared("lx", name.toString()))).isEqualTo(bits);
        }
        assertThat(cpuTime().minus(before)).isLessThan(Duration.ofSeconds(20));
    }

    /** Returns this thread's CPU time, to which the load of the host does not add. */
    private static Duration cpuTime() {
        return Duration.ofNanos(ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime());
    }

    private static StateKey key(SplittableRandom random) {
        String name = NAME_PREFIXES.get(random.nextInt(NAME_PREFIXES.size()));
        int partition = random.nextInt(1 + random.nextInt(20));
        if (partition < 2) name += random.nextInt(150);
        // An owner and a namespace may have the same name.
        return random.nextBoolean()
                ? StateKey.shared("l" + partition, name)
                : StateKey.nodeState("l" + partition, name);
    }

    private static Entry entry(StateKey key, SplittableRandom random) {
        Entry entry = Entry.ABSENT;
        for (int writer = key.isShared() ? random.nextInt(4) : 0; writer >= 0; writer--) {
            Origin origin = key.isShared()
                    ? Origin.writer(random.nextLong())
                    : new Origin(key.owner(), random.nextLong(Origin.MAX_GENERATION), false);
            long version = 1 + (random.nextLong(Origin.MAX_VERSION) >> random.nextInt(60));
            byte[] bytes = new byte[List.of(0, 1, 127, 1024, 1025).get(random.nextInt(5))];
            random.nextBytes(bytes);
            Value value = random.nextInt(5) == 0 ? Value.DELETED : Value.of(bytes);
            long timestamp = random.nextLong(Long.MAX_VALUE) >> random.nextInt(64);
            long deadline = Sibling.MAX_DEADLINE_MILLIS >> random.nextInt(64);
            entry = random.nextInt(4) == 0
                    ? entry.with(origin, version)
                    : entry.afterWrite(
                            VersionVector.EMPTY, new Sibling(origin, version, timestamp, value, deadline, false));
        }
        return entry;
    }

    private static void assertSame(Entry actual, Entry expected) {
        assertThat(actual).isEqualTo(expected); // which ignores the values and the deadlines
        assertThat(actual.hasValuesOf(expected)).isTrue();
        assertThat(actual.siblings().stream().map(Sibling::value).toList())
                .isEqualTo(expected.siblings().stream().map(Sibling::value).toList());
    }
}
