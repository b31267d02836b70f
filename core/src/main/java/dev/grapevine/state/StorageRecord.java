package dev.grapevine.state;

import org.jspecify.annotations.Nullable;

/**
 * A key-value record to persist. Both are opaque to the storage.
 *
 * @param value null to delete the key
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
public record StorageRecord(byte[] key, byte @Nullable [] value) {}
