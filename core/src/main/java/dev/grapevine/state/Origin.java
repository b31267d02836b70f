package dev.grapevine.state;

import dev.grapevine.internal.Recordable;
import dev.grapevine.wire.Fields;
import dev.grapevine.wire.Hash;
import dev.grapevine.wire.Wire;
import java.util.List;

/**
 * The writer of a sequence of versions. Each process of a node has two origins: one for its node state, which expires
 * with it, and one for its writes to shared entries, which stay. Entries may reference a shared origin for years, so it
 * is only a 64-bit hash.
 */
public final class Origin implements Comparable<Origin>, Recordable {
    /** Maximum size in bytes of a node's name in UTF-8. */
    public static final int MAX_NODE_BYTES = 128;

    /** Largest generation. */
    public static final long MAX_GENERATION = (1L << 48) - 1;

    /** Largest version of an update. */
    static final long MAX_VERSION = (1L << 60) - 1;

    private final String node;
    private final long runId;
    private final long hash;

    private Origin(String node, long runId, long hash) {
        this.node = node;
        this.runId = runId;
        this.hash = hash;
    }

    /**
     * Creates an origin.
     *
     * @param node name of the node, 1 to {@link #MAX_NODE_BYTES} bytes of UTF-8
     * @param generation of the node's process, {@code 0..MAX_GENERATION}
     * @param shared whether it writes shared entries instead of node state
     * @throws IllegalArgumentException outside these ranges
     */
    public Origin(String node, long generation, boolean shared) {
        int bytes = Wire.utf8Size(node);
        if (bytes == 0 || bytes > MAX_NODE_BYTES)
            throw new IllegalArgumentException(
                    "node name must be 1 to " + MAX_NODE_BYTES + " bytes of UTF-8: " + bytes);
        if (generation < 0 || generation > MAX_GENERATION)
            throw new IllegalArgumentException("generation must be in 0.." + MAX_GENERATION + ": " + generation);
        hash = hash(node, generation, shared);
        this.node = shared ? "" : node;
        runId = shared ? hash : generation;
    }

    /** Returns the {@link #hash()} that an origin with these fields has. */
    static long hash(String node, long generation, boolean shared) {
        return Hash.join(Hash.of(node), generation << 1 | (shared ? 1 : 0));
    }

    /** Returns the shared origin with that {@link #runId}. */
    public static Origin writer(long runId) {
        return new Origin("", runId, runId);
    }

    /** Visits this origin, interned within the message. */
    Origin visitFields(Fields f) {
        return f.interned(this, Origin::visitInFull);
    }

    private Origin visitInFull(Fields f) {
        String name = f.string(node, 0, MAX_NODE_BYTES);
        long id = name.isEmpty() ? f.i64(runId) : f.varint(runId, 0, MAX_GENERATION);
        if (!f.isReading() || id == runId && name.equals(node)) return this; // share equal objects
        return name.isEmpty() ? writer(id) : new Origin(name, id, false);
    }

    /** Returns the name of the node that owns the node state; empty for a shared origin. */
    public String node() {
        return node;
    }

    /** Returns the node's generation or, for a shared origin, a hash of name and generation. */
    public long runId() {
        return runId;
    }

    /** Returns whether this origin writes shared entries instead of node state. */
    public boolean shared() {
        return node.isEmpty();
    }

    /** Returns the hash that identifies this origin in digests. */
    public long hash() {
        return hash;
    }

    @Override
    public List<Object> components() {
        return List.of(node, runId);
    }

    @Override
    public int compareTo(Origin other) {
        if (this == other) return 0;
        int order = node.compareTo(other.node);
        return order == 0 ? Long.compare(runId, other.runId) : order;
    }

    @Override
    public boolean equals(Object other) {
        return this == other || other instanceof Origin origin && runId == origin.runId && node.equals(origin.node);
    }

    @Override
    public int hashCode() {
        return Long.hashCode(hash);
    }

    /** Returns {@code name#generation}, or up to 16 hexadecimal digits for a shared origin. */
    @Override
    public String toString() {
        return shared() ? Long.toHexString(runId) : node + "#" + runId;
    }
}
