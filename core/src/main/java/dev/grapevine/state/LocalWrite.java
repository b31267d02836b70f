package dev.grapevine.state;

/**
 * A local write.
 *
 * @param version its number, 0 if there was nothing to remove
 */
public record LocalWrite(StateKey key, Origin origin, long version) {}
