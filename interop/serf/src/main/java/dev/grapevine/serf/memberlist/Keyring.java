package dev.grapevine.serf.memberlist;

import dev.grapevine.serf.types.Bytes;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The keys that a node can decrypt with. The first is the primary key, which is used for encryption. Source:
 * hashicorp/memberlist, keyring.go.
 */
public final class Keyring {
    private final List<Bytes> keys = new ArrayList<>();

    /**
     * Creates a keyring. An empty one disables encryption.
     *
     * @throws IllegalArgumentException if a key is not 16, 24 or 32 bytes long
     */
    public Keyring(List<Bytes> keys) {
        for (Bytes key : keys) {
            String error = add(key);
            if (error != null) throw new IllegalArgumentException(error);
        }
    }

    public boolean isEmpty() {
        return keys.isEmpty();
    }

    /** Returns a copy of the keys, primary first. */
    public List<Bytes> keys() {
        return List.copyOf(keys);
    }

    Bytes get(int index) {
        return keys.get(index);
    }

    int size() {
        return keys.size();
    }

    /** Appends a key unless it is already installed. Returns an error or null. */
    public @Nullable String add(Bytes key) {
        if (key.size() != 16 && key.size() != 24 && key.size() != 32) return "key size must be 16, 24 or 32 bytes";
        if (!keys.contains(key)) keys.add(key);
        return null;
    }

    /** Makes an installed key the primary key. Returns an error or null. */
    public @Nullable String use(Bytes key) {
        if (!keys.remove(key)) return "Requested key is not in the keyring";
        keys.add(0, key);
        return null;
    }

    /** Removes a key if it is installed. Returns an error or null. */
    public @Nullable String remove(Bytes key) {
        if (!keys.isEmpty() && keys.get(0).equals(key)) return "Removing the primary key is not allowed";
        keys.remove(key);
        return null;
    }
}
