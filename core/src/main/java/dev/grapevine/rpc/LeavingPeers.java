package dev.grapevine.rpc;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The members that have announced their leave, but may still run. Such a member answers the requests that are under way, and
 * sends an ack at each sweep until the caller has the response. So it is gone only once it is silent. The bytes of a response
 * that is still arriving count as an ack.
 */
final class LeavingPeers {
    /** So that the loss of one ack does no harm. */
    private static final int SILENT_SWEEPS = 3;

    private static final class Departure {
        final long announcedNanos;
        int silentSweeps;

        Departure(long announcedNanos) {
            this.announcedNanos = announcedNanos;
        }
    }

    private final Map<String, Departure> byMember = new LinkedHashMap<>();
    private final long lateNanos;

    /** @param lateNanos for how long after its announcement a member still gets new requests */
    LeavingPeers(long lateNanos) {
        this.lateNanos = lateNanos;
    }

    void add(String member, long nowNanos) {
        byMember.put(member, new Departure(nowNanos));
    }

    void remove(String member) {
        byMember.remove(member);
    }

    boolean contains(String member) {
        return byMember.containsKey(member);
    }

    boolean isEmpty() {
        return byMember.isEmpty();
    }

    /**
     * Returns whether a member gets a new request. The caller may have chosen it just before the announcement, and a handler
     * may be doing its part of a request of that member. Any other request would keep it from stopping.
     */
    boolean takesRequest(String member, boolean isFromHandler, long nowNanos) {
        Departure departure = byMember.get(member);
        return departure != null && (isFromHandler || nowNanos - departure.announcedNanos < lateNanos);
    }

    void onHeard(String member) {
        Departure departure = byMember.get(member);
        if (departure != null) departure.silentSweeps = 0;
    }

    /** Removes and returns the members that are gone. */
    List<String> sweep() {
        List<String> gone = new ArrayList<>();
        byMember.forEach((member, departure) -> {
            if (++departure.silentSweeps >= SILENT_SWEEPS) gone.add(member);
        });
        gone.forEach(byMember::remove);
        return gone;
    }
}
