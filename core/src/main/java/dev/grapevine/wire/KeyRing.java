package dev.grapevine.wire;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.List;
import javax.crypto.SecretKey;
import javax.crypto.spec.SecretKeySpec;

/**
 * The keys of a cluster: one seals packets, and all open them. To change the key without losing a packet, {@linkplain
 * #install add} the new key on every node, then {@linkplain #use use} it on every node, then {@linkplain #remove remove}
 * the old one. Immutable.
 */
public final class KeyRing {
    /** Bytes of a key: AES-256. */
    public static final int KEY_BYTES = 32;

    /** Most keys in a ring. */
    public static final int MAX_KEYS = 8;

    /** A key with its id on the wire, the first byte of its SHA-256. Two keys may share an id. */
    record Key(int id, SecretKey secret) {}

    private final List<Key> keys;

    private KeyRing(List<Key> keys) {
        this.keys = List.copyOf(keys);
    }

    /** A ring of one key. */
    public static KeyRing of(byte[] key) {
        return new KeyRing(List.of(keyOf(key)));
    }

    /**
     * This ring with one more key, which opens packets but does not seal them yet. Adding a known key changes nothing.
     */
    public KeyRing install(byte[] key) {
        Key added = keyOf(key);
        if (keys.contains(added)) return this;
        if (keys.size() == MAX_KEYS) throw new IllegalArgumentException("a ring holds at most " + MAX_KEYS + " keys");
        List<Key> extended = new ArrayList<>(keys);
        extended.add(added);
        return new KeyRing(extended);
    }

    /** This ring with {@code key} as the sealing one; refused if the ring does not have it. */
    public KeyRing use(byte[] key) {
        Key primary = requireInstalled(key);
        List<Key> ordered = new ArrayList<>(keys);
        ordered.remove(primary);
        ordered.add(0, primary);
        return new KeyRing(ordered);
    }

    /** This ring without {@code key}; refused for the sealing key and for an unknown one. */
    public KeyRing remove(byte[] key) {
        Key removed = requireInstalled(key);
        if (keys.get(0).equals(removed)) throw new IllegalArgumentException("this key seals: use another one first");
        List<Key> remaining = new ArrayList<>(keys);
        remaining.remove(removed);
        return new KeyRing(remaining);
    }

    /** Number of keys, {@code 1..MAX_KEYS}. */
    public int size() {
        return keys.size();
    }

    /** The ids of the keys on the wire, {@code 0..255}, the sealing one first. Ids are not secret. */
    public List<Integer> ids() {
        return keys.stream().map(Key::id).toList();
    }

    /** The {@link #fingerprint} of each key, the sealing one first. */
    public List<Long> fingerprints() {
        return keys.stream().map(key -> fingerprint(key.secret().getEncoded())).toList();
    }

    /**
     * A 64-bit name of a key for recordings, which does not reveal the key: the first eight bytes of SHA-256 over a
     * constant and the key. An attacker can test guesses against it, as against any sealed packet, so keys must be
     * random.
     */
    public static long fingerprint(byte[] key) {
        MessageDigest sha = Hash.sha256();
        sha.update("grapevine recording".getBytes(StandardCharsets.US_ASCII));
        return ByteBuffer.wrap(sha.digest(key)).getLong();
    }

    List<Key> keys() {
        return keys;
    }

    /** The first key with this id; if there is none, the sealing key. */
    Key keyFor(int id) {
        for (Key key : keys) if (key.id() == id) return key;
        return keys.get(0);
    }

    /** The id of the first key that is also in {@code others}; if there is none, that of the sealing key. */
    int commonId(List<Integer> others) {
        for (Key key : keys) if (others.contains(key.id())) return key.id();
        return keys.get(0).id();
    }

    private Key requireInstalled(byte[] key) {
        Key installed = keyOf(key);
        if (!keys.contains(installed))
            throw new IllegalArgumentException("the ring does not hold this key: add it first");
        return installed;
    }

    private static Key keyOf(byte[] key) {
        if (key.length != KEY_BYTES)
            throw new IllegalArgumentException("a key has " + KEY_BYTES + " bytes, not " + key.length);
        return new Key(Hash.sha256().digest(key)[0] & 0xFF, new SecretKeySpec(key, "AES"));
    }
}
