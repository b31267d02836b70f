package dev.grapevine.state;

import dev.grapevine.wire.Fields;
import org.jspecify.annotations.Nullable;

/**
 * What every message says about its sender's history. It has the lower half of each id, which is enough to recognize it.
 *
 * @param cluster the whole id, while there is no history but that: any replica may take it without a handshake.
 *     Otherwise 0
 * @param newest the last checkpoint that the sender has passed
 * @param isResumed whether the sender may lack what others have: it has started from its disk, or is behind
 */
record Stamp(long cluster, int horizon, int newest, boolean isResumed) {
    /** That of a replica without a cluster, whose messages have none. */
    static final Stamp NONE = new Stamp(0, 0, 0, false);

    /** What a stamp adds to a message. */
    static final int BYTES = 10;

    static Stamp of(Horizon horizon, long newest, boolean isResumed) {
        return new Stamp(
                newest == horizon.cluster() && !isResumed ? newest : 0, (int) horizon.id(), (int) newest, isResumed);
    }

    Stamp visitFields(Fields f) {
        int kind = f.u8(cluster != 0 ? 0 : isResumed ? 2 : 1, 0, 2);
        if (kind > 0) return new Stamp(0, f.i32(horizon), f.i32(newest), kind == 2);
        long id = f.i64(cluster);
        f.check(id > 0);
        return new Stamp(id, (int) id, (int) id, false);
    }

    // Hot path: the generated methods are slow until their callers are fully JIT-compiled.
    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Stamp stamp
                && cluster == stamp.cluster
                && horizon == stamp.horizon
                && newest == stamp.newest
                && isResumed == stamp.isResumed;
    }

    @Override
    public int hashCode() {
        return 31 * horizon + newest;
    }
}
