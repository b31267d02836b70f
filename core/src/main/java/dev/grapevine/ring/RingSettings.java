package dev.grapevine.ring;

import dev.grapevine.internal.OpenRing;
import dev.grapevine.membership.Member;

/**
 * How a node takes part in a ring.
 *
 * @param expected the ring's normal size, of which a majority is its quorum; 0 for a ring without a quorum
 * @param tagKey the node takes part only while it has this tag; empty for always
 * @param graceMillis for how long a ring that this node leads runs without its arbiter
 */
public record RingSettings(
        int expected, String tagKey, String tagValue, LeaseTime leaseTime, int graceMillis, boolean hasArbiter) {
    /** The longest grace period. A choice: after a crash of all members, the ring stops for as long. */
    public static final int MAX_GRACE_MILLIS = 3_600_000;

    /** It covers the failover of a database. With the allowance for clock drift, newcomers wait just under a minute. */
    private static final int DEFAULT_GRACE_MILLIS = 54_000;

    /** No quorum and no tag. */
    public static final RingSettings DEFAULT = of(0);

    public RingSettings {
        if (expected < 0 || expected > OpenRing.MAX_EXPECTED)
            throw new IllegalArgumentException(
                    "expectedMembers must be in 1.." + OpenRing.MAX_EXPECTED + ": " + expected);
    }

    /** Returns the defaults for a ring of this expected size. */
    public static RingSettings of(int expected) {
        return new RingSettings(expected, "", "", LeaseTime.DEFAULT, DEFAULT_GRACE_MILLIS, false);
    }

    public RingSettings withTag(String key, String value) {
        return new RingSettings(expected, key, value, leaseTime, graceMillis, hasArbiter);
    }

    public RingSettings withLeaseTime(LeaseTime time) {
        return new RingSettings(expected, tagKey, tagValue, time, graceMillis, hasArbiter);
    }

    public RingSettings withGrace(int millis) {
        return new RingSettings(expected, tagKey, tagValue, leaseTime, millis, hasArbiter);
    }

    public RingSettings withArbiter() {
        return new RingSettings(expected, tagKey, tagValue, leaseTime, graceMillis, true);
    }

    /** Returns these settings for a node that never has peers. */
    public RingSettings forOneMember() {
        return new RingSettings(Math.min(expected, 1), tagKey, tagValue, leaseTime, graceMillis, false);
    }

    boolean includes(Member member) {
        return tagKey.isEmpty() || tagValue.equals(member.tags().asMap().get(tagKey));
    }
}
