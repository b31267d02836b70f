package dev.grapevine.serf.agent;

import java.util.HashMap;
import java.util.Map;

/** The addresses that mDNS has found and that need no join. Each lasts for a time to live from its last response. */
final class KnownAddresses {
    /** Bounds the memory and the joins that forged responses can cause. */
    static final int MAX_SIZE = 4_096;

    private final long timeToLiveNanos;
    private final Map<String, Long> respondedNanos = new HashMap<>();

    KnownAddresses(long timeToLiveNanos) {
        this.timeToLiveNanos = timeToLiveNanos;
    }

    /** Returns whether the address is new, and so should be joined. */
    boolean onResponse(String address, long nowNanos) {
        if (respondedNanos.size() >= MAX_SIZE && !respondedNanos.containsKey(address)) return false;
        return respondedNanos.put(address, nowNanos) == null;
    }

    void remove(String address) {
        respondedNanos.remove(address);
    }

    void expire(long nowNanos) {
        respondedNanos.values().removeIf(last -> nowNanos - last > timeToLiveNanos);
    }
}
