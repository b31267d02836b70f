package dev.grapevine.examples.dynamo;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Collections;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Hashes of all keys on a node, in a tree (section 4.7). A tree node is named by its path. Its first two hex digits are
 * a partition, whose tree has two more levels of one digit each, and then the keys: {@code 3f}, {@code 3fa}, {@code
 * 3fa0}, {@code 3fa0cart}. Not thread-safe.
 */
final class MerkleTree {
    private static final int PARTITION_DIGITS = 2;
    private static final int DIGITS = 4;
    private static final String TOP = "";

    private final Map<String, SortedMap<String, String>> children = new HashMap<>();

    static String partitionOf(String key) {
        return pathOf(key).substring(0, PARTITION_DIGITS);
    }

    /** Returns the key of a leaf; empty for an inner node. */
    static Optional<String> keyAt(String path) {
        return path.length() > DIGITS ? Optional.of(path.substring(DIGITS)) : Optional.empty();
    }

    void put(String key, byte[] content) {
        update(pathOf(key), sha256(content));
    }

    void remove(String key) {
        update(pathOf(key), null);
    }

    /** Returns the root hash of each partition that has keys. */
    SortedMap<String, String> roots() {
        return children(TOP);
    }

    /** Returns the paths and hashes one level down. */
    SortedMap<String, String> children(String path) {
        return new TreeMap<>(children.getOrDefault(path, Collections.emptySortedMap()));
    }

    /** Returns the paths at which this tree does not have the given hash. */
    List<String> differences(Map<String, String> hashes) {
        return hashes.keySet().stream()
                .filter(path -> !Objects.equals(hashes.get(path), hashAt(path)))
                .toList();
    }

    private @Nullable String hashAt(String path) {
        Map<String, String> level = children.get(parentOf(path));
        return level == null ? null : level.get(path);
    }

    private void update(String path, @Nullable String hash) {
        String parent = parentOf(path);
        Map<String, String> level = children.computeIfAbsent(parent, unused -> new TreeMap<>());
        if (hash == null) level.remove(path);
        else level.put(path, hash);
        if (!parent.equals(TOP))
            update(parent, level.isEmpty() ? null : sha256(level.toString().getBytes(UTF_8)));
    }

    private static String parentOf(String path) {
        return path.length() <= PARTITION_DIGITS ? TOP : path.substring(0, Math.min(path.length() - 1, DIGITS));
    }

    private static String pathOf(String key) {
        return sha256(key.getBytes(UTF_8)).substring(0, DIGITS) + key;
    }

    private static String sha256(byte[] bytes) {
        try {
            return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(bytes), 0, 16);
        } catch (NoSuchAlgorithmException e) {
            throw new AssertionError("every JDK has SHA-256", e);
        }
    }
}
