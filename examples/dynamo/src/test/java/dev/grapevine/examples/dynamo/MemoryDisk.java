package dev.grapevine.examples.dynamo;

import dev.grapevine.jackson.JacksonCodec;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BiConsumer;

/** A host's disk in a simulation. It outlives the host's processes, and can be full. */
class MemoryDisk implements Storage {
    private static final JacksonCodec<Replica.Row> ROWS = JacksonCodec.of(Replica.Row.class);

    private final Map<String, byte[]> rows = new TreeMap<>();
    private boolean full;

    void setFull(boolean full) {
        this.full = full;
    }

    /** Returns the siblings that are stored for a key. */
    List<Value> values(String key) {
        return get(key).map(row -> valuesOf(ROWS.decode(row).versions())).orElse(List.of());
    }

    static List<Value> valuesOf(DottedVersionVectorSet versions) {
        return versions.siblings().stream()
                .map(DottedVersionVectorSet.Sibling::value)
                .toList();
    }

    @Override
    public Optional<byte[]> get(String key) {
        return Optional.ofNullable(rows.get(key));
    }

    @Override
    public void put(String key, byte[] bytes) {
        if (full) throw new UncheckedIOException(new IOException("the disk is full"));
        rows.put(key, bytes);
    }

    @Override
    public void delete(String key) {
        rows.remove(key);
    }

    @Override
    public void forEach(BiConsumer<String, byte[]> action) {
        rows.forEach(action);
    }
}
