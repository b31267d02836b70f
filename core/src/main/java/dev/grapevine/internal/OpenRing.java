package dev.grapevine.internal;

import dev.grapevine.core.RingMembership;

/**
 * A ring that a member takes part in. It is part of the member's record, so whoever knows a member knows its rings, at
 * no cost beyond the membership protocol's.
 *
 * @param id a 48-bit hash of the ring's name
 * @param expected the ring's normal size if it has a quorum, otherwise 0
 * @param weight the member's relative share of the keys, {@code 0..MAX_WEIGHT}
 * @param isUnsteady whether the member has been unresponsive more than once of late
 */
public record OpenRing(long id, int expected, int weight, boolean isUnsteady) implements RingMembership {
    /** Maximum number of rings per member, so that its record fits a UDP packet. */
    public static final int MAX_PER_MEMBER = 64;

    /** Maximum weight. */
    public static final int MAX_WEIGHT = 1000;

    /** Maximum expected size. */
    public static final int MAX_EXPECTED = 16_383;
}
