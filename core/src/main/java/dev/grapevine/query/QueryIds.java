package dev.grapevine.query;

import dev.grapevine.core.Limit;
import java.util.BitSet;
import java.util.random.RandomGenerator;

/**
 * Numbers the queries of one process, like the slot table of an NFS session (RFC 8881, section 2.10.6.1). A running query
 * holds a slot. The next query in that slot proves that it has ended, so a receiver detects every duplicate by
 * remembering one query per slot, whatever the rate of queries.
 *
 * <p>The upper half of an id is a sequence number, and the lower half is the slot. Each process numbers its slots from a
 * random start, so that a member that restarts has new ones.
 */
final class QueryIds {
    static final int SLOTS = Limit.RUNNING_QUERIES.defaultValue();

    private final BitSet held = new BitSet(SLOTS);
    private final int firstSlot;
    private int sequence;

    QueryIds(RandomGenerator random) {
        firstSlot = random.nextInt();
    }

    /** Returns a new id in the lowest free slot. */
    long acquire() {
        int index = held.nextClearBit(0);
        held.set(index);
        return (long) ++sequence << Integer.SIZE | Integer.toUnsignedLong(firstSlot + index);
    }

    void release(long id) {
        held.clear(slotOf(id) - firstSlot);
    }

    static int slotOf(long id) {
        return (int) id;
    }

    /** Compares two ids of one slot. Sequence numbers wrap around (RFC 1982). */
    static boolean isAfter(long id, long other) {
        return id - other > 0;
    }
}
