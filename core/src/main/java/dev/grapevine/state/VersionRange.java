package dev.grapevine.state;

import dev.grapevine.wire.Fields;

/** The versions of an origin above {@code from} and up to {@code to}; {@code origin} is {@link Origin#hash}. */
public record VersionRange(long origin, long from, long to) {
    static final VersionRange PROTOTYPE = new VersionRange(0, 0, 0);

    VersionRange visitFields(Fields f) {
        long hash = f.i64(origin);
        long start = f.varint(from, 0, Origin.MAX_VERSION);
        return new VersionRange(hash, start, start + f.varint(to - from, 0, Origin.MAX_VERSION - start));
    }
}
