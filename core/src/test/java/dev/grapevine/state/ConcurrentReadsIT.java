package dev.grapevine.state;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.grapevine.core.Limits;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;
import org.junit.jupiter.api.Test;

/** Threads read a store while another writes it. */
class ConcurrentReadsIT {
    private static final long RUN_NANOS = 1_000_000_000L;
    private static final Origin WRITER = new Origin("a", 1, true);
    private static final int STABLE_KEYS = 8;

    private final StateStore store = Stores.empty();
    private final Map<String, StoredCollection> readers = new ConcurrentHashMap<>();
    private final AtomicLong finishedStep = new AtomicLong();

    /** Meanwhile arrays grow, indexes are rebuilt, and the numbers of rows and partitions are reused. */
    @Test
    void readersSeeEveryFinishedWriteAndNoOtherKeysValue() throws Exception {
        race(
                step -> {
                    String namespace = namespace(step);
                    for (int i = 0; i < STABLE_KEYS; i++) {
                        put(StateKey.shared(namespace, "stable" + i), step);
                        put(StateKey.shared(namespace, "passing" + (step + i) % 20), step);
                        drop(StateKey.shared(namespace, "passing" + (step + i + 10) % 20));
                    }
                    put(StateKey.shared("mpassing" + step % 4, "k"), step);
                    drop(StateKey.shared("mpassing" + (step + 2) % 4, "k"));
                },
                finished -> {
                    ThreadLocalRandom random = ThreadLocalRandom.current();
                    String namespace = namespace(finished);
                    StateKey stable = StateKey.shared(namespace, "stable" + random.nextInt(STABLE_KEYS));
                    long first = read(stable);
                    assertThat(first).isGreaterThanOrEqualTo(finished);
                    assertThat(read(stable)).isGreaterThanOrEqualTo(first);
                    for (int i = 0; i < 20; i++) {
                        read(StateKey.shared(namespace, "passing" + i));
                        read(StateKey.shared("mpassing" + i % 4, "k"));
                    }
                    Set<String> listed = new HashSet<>();
                    var rows = store.collectionOf(stable).rows();
                    for (StoredRow row = rows.get(); row != null; row = rows.get())
                        assertThat(listed.add(row.name())).isTrue();
                    assertThat(listed)
                            .filteredOn(name -> name.startsWith("stable"))
                            .hasSize(STABLE_KEYS);
                });
    }

    @Test
    void aCounterIsExactWhileItsRunsAreFolded() throws Exception {
        race(
                generation -> {
                    store.put(
                            WRITER,
                            CounterRun.newKey("chits", generation, WRITER, store),
                            null,
                            CounterRun.firstValue(1),
                            0);
                    CounterState.Compaction step = CounterState.of(CounterState.entries(store, "chits"))
                            .getFirst()
                            .compact(origin -> false, run -> false, store, Limits.DEFAULT);
                    step.deleted().forEach(this::drop);
                    CounterRun base = step.base();
                    if (base != null) base.write(store, WRITER, CounterRun.valueOf(step.ledger()));
                },
                finished -> assertThat(CounterState.value(store, "hits")).isBetween(finished, finishedStep.get() + 1));
    }

    /** Runs numbered steps on this thread, and checks on two others. A check gets the last step that has finished. */
    private void race(LongConsumer step, LongConsumer check) throws Exception {
        step.accept(1);
        finishedStep.set(1);
        AtomicBoolean isOver = new AtomicBoolean();
        try (ExecutorService threads = Executors.newFixedThreadPool(2)) {
            List<Future<?>> checks = new ArrayList<>();
            for (int i = 0; i < 2; i++)
                checks.add(threads.submit(() -> {
                    do check.accept(finishedStep.get());
                    while (!isOver.get());
                }));
            try {
                for (long start = System.nanoTime(); System.nanoTime() - start < RUN_NANOS; ) {
                    step.accept(finishedStep.get() + 1);
                    store.visible.changes.clear();
                    finishedStep.incrementAndGet();
                }
            } finally {
                isOver.set(true);
            }
            for (Future<?> running : checks) running.get();
        }
    }

    private static String namespace(long step) {
        return "m" + step / 50;
    }

    private void put(StateKey key, long step) {
        store.put(WRITER, key, null, Value.of((key + " " + step).getBytes(UTF_8)), 0);
    }

    /** Deletes a key and collects its tombstone. */
    private void drop(StateKey key) {
        if (store.remove(WRITER, key, null) > 0)
            store.collect(key, Objects.requireNonNull(store.get(key)), Entry.ABSENT);
    }

    /** Returns the step that wrote a key; 0 if it has no value. */
    private long read(StateKey key) {
        StoredRow row = readers.computeIfAbsent(key.namespace(), namespace -> store.collectionOf(key))
                .find(key.name());
        byte[] value = row == null ? null : row.latestValue();
        if (value == null) return 0;
        String[] parts = new String(value, UTF_8).split(" ", -1);
        assertThat(parts[0]).isEqualTo(key.toString());
        return Long.parseLong(parts[1]);
    }
}
