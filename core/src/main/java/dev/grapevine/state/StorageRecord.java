package dev.grapevine.state;

import org.jspecify.annotations.Nullable;

/**
 * A key and its value for the disk. Only the node can read them; the disk stores bytes and returns them.
 *
 * @param value null to remove the key
 */
@SuppressWarnings("ArrayRecordComponent") // passed on, never compared
public record StorageRecord(byte[] key, byte @Nullable [] value) {}
