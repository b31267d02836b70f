package dev.grapevine.ring;

import dev.grapevine.internal.OpenRing;
import dev.grapevine.membership.Member;
import dev.grapevine.wire.Fields;
import dev.grapevine.wire.Hash;

/**
 * What the voters know about a member. It is part of the configuration, so that they all plan from the same facts.
 *
 * @param expected its {@link RingSettings#expected}
 * @param arbiter the {@link ArbiterRecord#id} in its arbiter, {@link #NO_ARBITER} or {@link #UNKNOWN_ARBITER}
 * @param zone a hash of its tag {@code zone}; 0 without one
 * @param host likewise, of its tag {@code host}
 */
record Attributes(int expected, LeaseTime leaseTime, int arbiter, int zone, int host) {
    static final int NO_ARBITER = 0;
    static final int UNKNOWN_ARBITER = 1;
    static final int MIN_ARBITER = 10;
    static final int MAX_ARBITER = 99_999_999;
    static final Attributes PROTOTYPE = new Attributes(1, LeaseTime.DEFAULT, NO_ARBITER, 0, 0);
    private static final int MAX_HASH = (1 << 21) - 1; // three bytes as a varint

    static Attributes of(RingSettings settings, int arbiter, Member member) {
        return new Attributes(
                settings.expected(),
                settings.leaseTime(),
                arbiter,
                hash(member.zone()),
                hash(member.tags().asMap().getOrDefault("host", "")));
    }

    private static int hash(String tag) {
        return tag.isEmpty() ? 0 : 1 + Math.floorMod(Hash.of(tag), MAX_HASH);
    }

    boolean sharesHostWith(Attributes other) {
        return host != 0 && host == other.host;
    }

    Attributes visitFields(Fields f) {
        return new Attributes(
                f.varint(expected, 1, OpenRing.MAX_EXPECTED),
                leaseTime.visitFields(f),
                f.varint(arbiter, 0, MAX_ARBITER),
                f.varint(zone, 0, MAX_HASH),
                f.varint(host, 0, MAX_HASH));
    }
}
