package dev.grapevine.testkit;

import dev.grapevine.Arbiter;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** An {@link Arbiter} for tests. Give each node {@link #client} to let it fail for some of them. Thread-safe. */
public final class InMemoryArbiter implements Arbiter {
    private final Map<String, String> records;
    private final BooleanSupplier isReachable;

    /** Creates an arbiter without records. */
    public InMemoryArbiter() {
        this(new ConcurrentHashMap<>(), () -> true);
    }

    private InMemoryArbiter(Map<String, String> records, BooleanSupplier isReachable) {
        this.records = records;
        this.isReachable = isReachable;
    }

    /** Returns a view of the same records, whose calls throw {@link IOException} unless the condition holds. */
    public Arbiter client(BooleanSupplier isReachable) {
        return new InMemoryArbiter(records, isReachable);
    }

    /** Deletes all records, as an operator might. */
    public void clear() {
        records.clear();
    }

    @Override
    public Optional<String> read(String key) throws IOException {
        checkReachable();
        return Optional.ofNullable(records.get(key));
    }

    @Override
    public boolean compareAndSet(String key, @Nullable String expected, String value) throws IOException {
        checkReachable();
        return expected == null ? records.putIfAbsent(key, value) == null : records.replace(key, expected, value);
    }

    private void checkReachable() throws IOException {
        if (!isReachable.getAsBoolean()) throw new IOException("unreachable");
    }

    @Override
    public String toString() {
        return "in memory";
    }
}
