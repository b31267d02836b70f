package dev.grapevine.system.soak;

/** A period in which a fault was active, in seconds of {@link History#now}. */
record Fault(Kind kind, double start, double end) {
    enum Kind {
        STARTUP,
        GRACEFUL_RESTART,
        KILL,
        SUSPEND,
        PARTITION,
        FULL_DISK,
        UDP_BLOCKED,
        CLOCK_SKEW,
        /** Not injected: the host was too busy to run a member on time. */
        CPU_STARVATION
    }
}
