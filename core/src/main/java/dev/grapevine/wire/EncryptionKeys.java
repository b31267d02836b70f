package dev.grapevine.wire;

import dev.grapevine.core.RejectionReason;
import dev.grapevine.internal.CommandRejectedException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import javax.crypto.SecretKey;
import javax.crypto.spec.SecretKeySpec;

/**
 * A cluster's encryption keys: the primary key encrypts, and all keys decrypt. To rotate without packet loss,
 * {@linkplain #install install} the new key on every node, then {@linkplain #use use} it on every node, then
 * {@linkplain #remove remove} the old one. Immutable.
 */
public final class EncryptionKeys {
    /** Bytes of a key: AES-256. */
    public static final int KEY_BYTES = 32;

    /** Maximum number of keys in a ring. */
    public static final int MAX_KEYS = 8;

    /** A key with its id on the wire, the first byte of its SHA-256. Two keys may share an id. */
    record Key(int id, SecretKey secret) {}

    private final List<Key> keys;

    private EncryptionKeys(List<Key> keys) {
        this.keys = List.copyOf(keys);
    }

    /** Returns a keyring with one key. */
    public static EncryptionKeys of(byte[] key) {
        return new EncryptionKeys(List.of(keyOf(key)));
    }

    /** Returns a keyring with these keys, of which the first is the primary one. */
    public static EncryptionKeys ofAll(List<byte[]> keys) {
        if (keys.size() > MAX_KEYS)
            throw new IllegalArgumentException("a keyring holds at most " + MAX_KEYS + " keys: remove one");
        return new EncryptionKeys(
                keys.stream().map(EncryptionKeys::keyOf).distinct().toList());
    }

    /** Returns the key in this text, which is Base64 or hexadecimal; empty unless it is a key of {@link #KEY_BYTES}. */
    public static Optional<byte[]> parse(String text) {
        String stripped = text.strip();
        try {
            byte[] key = stripped.length() == 2 * KEY_BYTES
                    ? HexFormat.of().parseHex(stripped)
                    : Base64.getDecoder().decode(stripped);
            return key.length == KEY_BYTES ? Optional.of(key) : Optional.empty();
        } catch (IllegalArgumentException e) {
            return Optional.empty(); // not passed on, since its message quotes the key
        }
    }

    /** Returns a copy that can also decrypt with {@code key}. Idempotent. */
    public EncryptionKeys install(byte[] key) {
        Key added = keyOf(key);
        if (keys.contains(added)) return this;
        if (keys.size() == MAX_KEYS)
            throw new CommandRejectedException(
                    RejectionReason.LIMIT_EXCEEDED, "a keyring holds at most " + MAX_KEYS + " keys");
        List<Key> extended = new ArrayList<>(keys);
        extended.add(added);
        return new EncryptionKeys(extended);
    }

    /** Returns a copy with {@code key} as the primary key; throws if it is not installed. */
    public EncryptionKeys use(byte[] key) {
        Key primary = requireInstalled(key, "install it first");
        List<Key> ordered = new ArrayList<>(keys);
        ordered.remove(primary);
        ordered.add(0, primary);
        return new EncryptionKeys(ordered);
    }

    /** Returns a copy without {@code key}; throws if it is the primary key or not installed. */
    public EncryptionKeys remove(byte[] key) {
        Key removed = requireInstalled(key, "there is nothing to remove");
        if (keys.get(0).equals(removed))
            throw new CommandRejectedException(
                    RejectionReason.CONFLICT, "cannot remove the primary key: use another one first");
        List<Key> remaining = new ArrayList<>(keys);
        remaining.remove(removed);
        return new EncryptionKeys(remaining);
    }

    /** Returns the number of keys, {@code 1..MAX_KEYS}. */
    public int size() {
        return keys.size();
    }

    /** Returns copies of the keys, the primary one first. */
    public List<byte[]> encoded() {
        return keys.stream().map(key -> key.secret().getEncoded()).toList();
    }

    /** Returns the wire ids of the keys, {@code 0..255}, primary first. Ids are not secret. */
    public List<Integer> ids() {
        return keys.stream().map(Key::id).toList();
    }

    /** Returns the {@link #fingerprint} of each key, primary first. */
    public List<Long> fingerprints() {
        return keys.stream().map(key -> fingerprint(key.secret().getEncoded())).toList();
    }

    /**
     * Returns a 64-bit fingerprint that identifies a key in recordings: the first eight bytes of SHA-256 over a
     * constant and the key. Like any encrypted packet, it allows offline guessing, so keys must be random.
     */
    public static long fingerprint(byte[] key) {
        MessageDigest sha = Hash.sha256();
        sha.update("grapevine recording".getBytes(StandardCharsets.US_ASCII));
        return ByteBuffer.wrap(sha.digest(key)).getLong();
    }

    List<Key> keys() {
        return keys;
    }

    /** Returns the first key with this id, or else the primary key. */
    Key keyFor(int id) {
        for (Key key : keys) if (key.id() == id) return key;
        return keys.get(0);
    }

    /** Returns the id of the first key that is also in {@code others}, or else that of the primary key. */
    int commonId(List<Integer> others) {
        for (Key key : keys) if (others.contains(key.id())) return key.id();
        return keys.get(0).id();
    }

    private Key requireInstalled(byte[] key, String advice) {
        Key installed = keyOf(key);
        if (!keys.contains(installed))
            throw new CommandRejectedException(RejectionReason.CONFLICT, "key is not in the keyring: " + advice);
        return installed;
    }

    /** Throws {@link IllegalArgumentException} unless the key has {@link #KEY_BYTES}. */
    public static void checkLength(byte[] key) {
        if (key.length != KEY_BYTES)
            throw new IllegalArgumentException("key must be " + KEY_BYTES + " bytes: " + key.length);
    }

    private static Key keyOf(byte[] key) {
        checkLength(key);
        return new Key(Hash.sha256().digest(key)[0] & 0xFF, new SecretKeySpec(key, "AES"));
    }
}
