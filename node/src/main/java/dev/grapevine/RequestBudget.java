package dev.grapevine;

import dev.grapevine.rpc.FairShare;

/**
 * Limits the memory of the RPC requests in one direction, fairly among the pairs of a member and a handler. The machine
 * has such limits too, but sees neither the queue of commands before it nor the queues of handlers behind it.
 * Thread-safe.
 */
final class RequestBudget {
    private static final long OVERHEAD_BYTES = 512; // estimated memory per request besides its payload

    private record Owner(String member, String handler) {}

    private final FairShare<Owner> shares = new FairShare<>();
    private final long capacityBytes;

    RequestBudget(long capacityBytes) {
        this.capacityBytes = capacityBytes;
    }

    /** Reserves memory for a request with a payload of this size. Returns false if there is no room. */
    synchronized boolean tryAcquire(String member, String handler, int payloadBytes) {
        Owner owner = new Owner(member, handler);
        if (!shares.fits(owner, OVERHEAD_BYTES + payloadBytes, capacityBytes)) return false;
        shares.add(owner, OVERHEAD_BYTES + payloadBytes);
        return true;
    }

    synchronized void release(String member, String handler, int payloadBytes) {
        shares.remove(new Owner(member, handler), OVERHEAD_BYTES + payloadBytes);
    }

    synchronized long heldBy(String member, String handler) {
        return shares.heldBy(new Owner(member, handler));
    }
}
