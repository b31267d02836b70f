package dev.grapevine.ring;

import dev.grapevine.internal.OpenRing;
import dev.grapevine.membership.Member;

/**
 * How a node takes part in a ring.
 *
 * @param expected the ring's normal size, of which a majority is its quorum; 0 for a ring without a quorum
 * @param tagKey the node takes part only while it has this tag; empty for always
 */
public record RingSettings(int expected, String tagKey, String tagValue) {
    /** No quorum and no tag. */
    public static final RingSettings DEFAULT = new RingSettings(0, "", "");

    public RingSettings {
        if (expected < 0 || expected > OpenRing.MAX_EXPECTED)
            throw new IllegalArgumentException(
                    "expectedMembers must be in 1.." + OpenRing.MAX_EXPECTED + ": " + expected);
    }

    boolean includes(Member member) {
        return tagKey.isEmpty() || tagValue.equals(member.tags().asMap().get(tagKey));
    }
}
