package dev.grapevine.protocol;

/**
 * Describes the members below one in a {@link Broadcast} by ranges of hashes. Both ranges begin at that member.
 *
 * @param zones how far it extends on the ring of zones: 0 for the member's own zone only
 * @param length the arc: how many positions it covers on the ring of {@linkplain MemberHashes#hash name hashes}; unsigned
 */
public record Subtree(long zones, long length) {
    /** What a root covers. */
    public static final Subtree WHOLE = new Subtree(0xFFFF_FFFFL, -1);

    public static final Subtree EMPTY = new Subtree(0, 0);
}
