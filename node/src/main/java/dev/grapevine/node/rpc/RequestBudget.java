package dev.grapevine.node.rpc;

import dev.grapevine.rpc.FairShare;
import org.jspecify.annotations.Nullable;

/**
 * Limits the memory of the RPC requests in one direction, fairly among the pairs of a member and a handler. The machine
 * limits only its send queues, and sees neither the commands before it nor the handlers behind it.
 * Thread-safe.
 */
final class RequestBudget {

    private record Owner(String member, String handler) {
        // Hot path: the generated methods are slow until their callers are fully JIT-compiled.
        @Override
        public boolean equals(@Nullable Object other) {
            return other instanceof Owner owner && member.equals(owner.member) && handler.equals(owner.handler);
        }

        @Override
        public int hashCode() {
            return 31 * member.hashCode() + handler.hashCode();
        }
    }

    private final FairShare<Owner> shares = new FairShare<>();
    private final long capacityBytes;
    private final long overheadBytes;
    private int requests;

    /** @param overheadBytes what a request counts for besides its payload */
    RequestBudget(long capacityBytes, long overheadBytes) {
        this.overheadBytes = overheadBytes;
        this.capacityBytes = capacityBytes;
    }

    /** Reserves memory for a request with a payload of this size. Returns false if there is no room. */
    synchronized boolean tryAcquire(String member, String handler, int payloadBytes) {
        Owner owner = new Owner(member, handler);
        if (!shares.fits(owner, overheadBytes + payloadBytes, capacityBytes)) return false;
        shares.add(owner, overheadBytes + payloadBytes);
        requests++;
        return true;
    }

    synchronized void release(String member, String handler, int payloadBytes) {
        requests--;
        shares.remove(new Owner(member, handler), overheadBytes + payloadBytes);
    }

    synchronized long heldBy(String member, String handler) {
        return shares.heldBy(new Owner(member, handler));
    }

    synchronized int requests() {
        return requests;
    }
}
