package dev.grapevine.store;

import java.util.Arrays;

/** A byte array with value semantics, for use as a map key. The array must not be modified. */
public record StoreKey(byte[] bytes) {
    @Override
    public boolean equals(Object other) {
        return other instanceof StoreKey key && Arrays.equals(bytes, key.bytes);
    }

    @Override
    public int hashCode() {
        return Arrays.hashCode(bytes);
    }

    @Override
    public String toString() {
        return "StoreKey" + Arrays.toString(bytes);
    }
}
