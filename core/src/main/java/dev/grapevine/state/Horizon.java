package dev.grapevine.state;

import dev.grapevine.wire.Fields;
import java.util.random.RandomGenerator;

/**
 * Which installation a replica's state belongs to, and how much of its history the replica has forgotten. An id has the
 * time at which it was drawn in its upper bits, so ids sort by age.
 *
 * @param cluster the installation's id; 0 until the replica has drawn or learned one
 * @param checkpoint the id of the last {@link Checkpoint} that is forgotten; 0 for none
 * @param wallMillis when that was made. Without a cluster: when this replica got its first shared entry, or 0
 */
record Horizon(long cluster, long checkpoint, long wallMillis) {
    static final Horizon NONE = new Horizon(0, 0, 0);

    private static final int RANDOM_BITS = 16;
    static final long MAX_MILLIS = Long.MAX_VALUE >> RANDOM_BITS;

    static long newId(long millis, RandomGenerator random) {
        return Math.clamp(millis, 1, MAX_MILLIS) << RANDOM_BITS | random.nextInt(1 << RANDOM_BITS);
    }

    static long millisOf(long id) {
        return id >> RANDOM_BITS;
    }

    /** Returns an id that is equal on replicas with the same horizon; 0 without a cluster. */
    long id() {
        return checkpoint == 0 ? cluster : checkpoint;
    }

    boolean hasForgotten() {
        return checkpoint != 0;
    }

    /** Returns a time before which no shared entry was written. */
    long foundedMillis() {
        return cluster != 0 ? millisOf(cluster) : wallMillis != 0 ? wallMillis : MAX_MILLIS + 1;
    }

    /** Returns whether this equals {@link #NONE}. */
    boolean isNone() {
        return cluster == 0 && checkpoint == 0 && wallMillis == 0;
    }

    Horizon visitFields(Fields f) {
        Horizon visited = new Horizon(f.varint(cluster), f.varint(checkpoint), f.varint(wallMillis, 0, MAX_MILLIS));
        f.check(visited.cluster != 0 || visited.checkpoint == 0);
        return visited;
    }
}
