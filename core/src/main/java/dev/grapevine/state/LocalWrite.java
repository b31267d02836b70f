package dev.grapevine.state;

/**
 * Identifies a write of this node.
 *
 * @param version 0 for a delete that found nothing to delete
 */
public record LocalWrite(StateKey key, Origin origin, long version) implements WriteOutcome {}
