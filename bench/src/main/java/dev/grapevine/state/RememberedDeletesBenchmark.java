package dev.grapevine.state;

import dev.grapevine.bench.Microbenchmark;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Setup;

/**
 * Measures a write and an initial sync against the number of remembered deletes. The deletes have later timestamps than the
 * values, as when the values are old or a clock has been ahead. It is in this package to make checkpoints without hours of load.
 */
public class RememberedDeletesBenchmark extends Microbenchmark {
    private static final int LIVE_KEYS = 50_000;
    private static final int DELETES_PER_CHECKPOINT = 4_096;
    private static final long DELETED_AT = 1L << 56;
    private static final Origin PEER = Origin.writer(1);
    private static final Value VALUE = Value.of(new byte[16]);

    /** How many deletes the checkpoints list. */
    @Param({"0", "65536", "262144", "1048576"})
    int deletes;

    /** Whether the same 16,384 keys were deleted again and again, as in a cache, or each key only once. */
    @Param({"false", "true"})
    boolean repeated;

    private final List<KeyedEntry> checkpoints = new ArrayList<>();
    private final List<KeyedEntry> values = new ArrayList<>();
    private StateStore store = new StateStore();
    private long version;

    /** Makes the entries of a peer, and a store that has them. */
    @Setup
    public void fill() {
        VersionVector none = VersionVector.EMPTY;
        for (int from = 0; from < deletes; from += DELETES_PER_CHECKPOINT) {
            SortedMap<Long, Long> timestamps = new TreeMap<>();
            for (int i = from; i < from + DELETES_PER_CHECKPOINT; i++)
                timestamps.put(key("deleted-" + (repeated ? i % 16_384 : i)).hash(), DELETED_AT + i);
            long parent = checkpoints.size();
            Checkpoint checkpoint = new Checkpoint(
                    parent + 1,
                    1,
                    1,
                    List.of(parent),
                    VersionVector.of(PEER, 1),
                    none,
                    none,
                    PackedDeletes.of(timestamps));
            checkpoints.add(nextWrite(checkpoint.key(), checkpoint.toValue()));
        }
        for (int i = 0; i < LIVE_KEYS; i++) values.add(nextWrite(key("live-" + i), VALUE));
        store = sync();
    }

    /** Merges one write of a peer. */
    @Benchmark
    public void write() {
        merge(nextWrite(values.get((int) (version % LIVE_KEYS)).key(), VALUE), store);
    }

    /** Merges all checkpoints and then all values into an empty store. */
    @Benchmark
    @OutputTimeUnit(TimeUnit.MILLISECONDS)
    public StateStore sync() {
        StateStore newcomer = new StateStore();
        for (KeyedEntry checkpoint : checkpoints) merge(checkpoint, newcomer);
        for (KeyedEntry value : values) merge(value, newcomer);
        return newcomer;
    }

    /** Does what follows every input of a newcomer that has the checkpoints, but has yet to complete their versions. */
    @Benchmark
    public void awaitCheckpoints() {
        store.checkpoints.update();
    }

    private static StateKey key(String name) {
        return StateKey.shared(Namespaces.lwwMap("sessions"), name);
    }

    private KeyedEntry nextWrite(StateKey key, Value value) {
        version++;
        return new KeyedEntry(key, Entry.ofSingleWrite(new Sibling(PEER, version, version, value)));
    }

    private static void merge(KeyedEntry item, StateStore into) {
        into.merge(item.key(), item.entry());
        into.visible.changes.clear();
    }
}
