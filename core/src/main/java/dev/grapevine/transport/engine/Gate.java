package dev.grapevine.transport.engine;

import org.jspecify.annotations.Nullable;

/** Applies the current {@link Admission} to TLS peers, and knows when they must be checked again. */
final class Gate {
    private Admission admission;
    private long epochMillis;
    private long nextExpiryMillis = Long.MAX_VALUE; // of the admitted certificates

    Gate(Admission admission) {
        this.admission = admission;
    }

    void set(Admission changed) {
        admission = changed;
    }

    /** Returns why the peer is not admitted now; null if it is. */
    @Nullable
    Refusal check(TlsPeer peer) {
        return hasExpired(peer) ? Refusal.EXPIRED : admission.check(peer, epochMillis);
    }

    boolean hasExpired(TlsPeer peer) {
        if (epochMillis > peer.identity().notAfterMillis()) return true;
        nextExpiryMillis = Math.min(nextExpiryMillis, peer.identity().notAfterMillis());
        return false;
    }

    /** Returns whether a certificate has expired, in which case the caller must check all peers. */
    boolean onWallClock(long nowMillis) {
        epochMillis = nowMillis;
        if (nowMillis <= nextExpiryMillis) return false;
        nextExpiryMillis = Long.MAX_VALUE;
        return true;
    }
}
