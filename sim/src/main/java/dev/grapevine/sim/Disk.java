package dev.grapevine.sim;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A host's disk: named immutable values that survive a crash of its machine. */
public final class Disk {
    private final Map<String, Object> files = new LinkedHashMap<>();

    /** Stores {@code value}, which must be immutable. */
    public void write(String name, Object value) {
        files.put(name, value);
    }

    /** Returns the value stored under {@code name}, or null. */
    public @Nullable Object read(String name) {
        return files.get(name);
    }

    /** Deletes the value stored under {@code name}. */
    public void delete(String name) {
        files.remove(name);
    }

    /** Returns an unmodifiable view of all stored values, in insertion order. */
    public Map<String, Object> files() {
        return Collections.unmodifiableMap(files);
    }

    void wipe() {
        files.clear();
    }

    Disk copy() {
        Disk copy = new Disk();
        copy.files.putAll(files);
        return copy;
    }

    void restoreFrom(Disk other) {
        files.clear();
        files.putAll(other.files);
    }
}
