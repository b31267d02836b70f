package dev.grapevine.rpc;

import java.util.HashMap;
import java.util.Map;

/**
 * Accounts for memory that several owners share, so that none can crowd out the others. An owner may hold as much as is
 * still free (dynamic thresholds: Choudhury and Hahne, IEEE/ACM Transactions on Networking 1998). So one greedy owner
 * gets half of the capacity, k get 1/(k+1) each, and as much remains for the rest. Not thread-safe.
 *
 * @param <K> identifies an owner
 */
public final class FairShare<K> {
    /** What an owner may hold although others have taken everything with oversized payloads. */
    private static final long RESERVED_BYTES = 64 << 10;

    private final Map<K, Long> held = new HashMap<>(); // never iterated
    private long totalBytes;

    /**
     * Returns whether the owner may add this much. A payload larger than its share passes if the owner holds almost
     * nothing else, so the total can exceed the capacity by one payload of the maximum size.
     */
    public boolean fits(K owner, long bytes, long capacityBytes) {
        if (totalBytes + bytes <= capacityBytes - totalBytes) return true; // even if it holds everything
        long own = heldBy(owner);
        return own + bytes <= capacityBytes - totalBytes
                || own <= RESERVED_BYTES && totalBytes <= capacityBytes / 2
                || own + bytes <= RESERVED_BYTES && totalBytes < capacityBytes + RpcMessage.MAX_PAYLOAD_BYTES;
    }

    /** Records that the owner holds this much more. */
    public void add(K owner, long bytes) {
        totalBytes += bytes;
        if (bytes != 0) held.merge(owner, bytes, (own, more) -> own + more == 0 ? null : own + more);
    }

    /** Records that the owner holds this much less. */
    public void remove(K owner, long bytes) {
        add(owner, -bytes);
    }

    /** Returns what the owner holds. */
    public long heldBy(K owner) {
        return held.getOrDefault(owner, 0L);
    }

    boolean isEmpty() {
        return held.isEmpty();
    }
}
