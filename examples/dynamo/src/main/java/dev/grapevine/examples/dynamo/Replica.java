package dev.grapevine.examples.dynamo;

import dev.grapevine.jackson.JacksonCodec;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.random.RandomGenerator;

/** The keys on this node's disk, whether it is their home or a fallback, and their Merkle tree. Thread-safe. */
final class Replica {
    /** Bounds the size of a key whose clients write without reading. Merging replicas may exceed it. */
    static final int MAX_SIBLINGS = 32;

    private static final JacksonCodec<Row> ROWS = JacksonCodec.of(Row.class);
    private static final JacksonCodec<DottedVersionVectorSet> VERSIONS = JacksonCodec.of(DottedVersionVectorSet.class);

    /**
     * What is stored for a key.
     *
     * @param actor under which this node numbers writes to the key. It is random and lives and dies with the row: a node
     *     that has lost its disk or deleted its copy has forgotten its counter, and must not issue the same dots again
     */
    record Row(String actor, DottedVersionVectorSet versions) {}

    private final String name;
    private final Storage storage;
    private final RandomGenerator random;
    private final MerkleTree tree = new MerkleTree();

    Replica(String name, Storage storage, RandomGenerator random) {
        this.name = name;
        this.storage = storage;
        this.random = random;
        storage.forEach(
                (key, row) -> tree.put(key, VERSIONS.encode(ROWS.decode(row).versions())));
    }

    synchronized DottedVersionVectorSet read(String key) {
        return stored(key).map(Row::versions).orElse(DottedVersionVectorSet.EMPTY);
    }

    /** Gives a new write its dot and stores it. Returns the new state; empty if that would have too many siblings. */
    synchronized Optional<DottedVersionVectorSet> write(String key, VersionVector context, Value value) {
        Row row = stored(key).orElseGet(this::newRow);
        DottedVersionVectorSet next = row.versions().write(row.actor(), context, value);
        if (next.siblings().size() > MAX_SIBLINGS) return Optional.empty();
        store(key, new Row(row.actor(), next));
        return Optional.of(next);
    }

    /** Adds what another replica knows. */
    synchronized void merge(String key, DottedVersionVectorSet versions) {
        Row row = stored(key).orElseGet(this::newRow);
        DottedVersionVectorSet next = row.versions().merge(versions);
        if (!next.equals(row.versions())) store(key, new Row(row.actor(), next));
    }

    /** Deletes this node's copy unless it has changed since it was read. */
    synchronized boolean discard(String key, DottedVersionVectorSet expected) {
        if (!read(key).equals(expected)) return false;
        storage.delete(key);
        tree.remove(key);
        return true;
    }

    synchronized SortedMap<String, String> roots() {
        return tree.roots();
    }

    synchronized SortedMap<String, String> children(String path) {
        return tree.children(path);
    }

    synchronized List<String> differences(Map<String, String> hashes) {
        return tree.differences(hashes);
    }

    private Optional<Row> stored(String key) {
        return storage.get(key).map(ROWS::decode);
    }

    private Row newRow() {
        return new Row(name + "/" + Long.toUnsignedString(random.nextLong(), 36), DottedVersionVectorSet.EMPTY);
    }

    private void store(String key, Row row) {
        storage.put(key, ROWS.encode(row));
        tree.put(key, VERSIONS.encode(row.versions()));
    }
}
