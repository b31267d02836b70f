package dev.grapevine.history;

/** What the {@link Nemesis} can do. */
enum FaultKind {
    PARTITION,
    BRIDGE,
    ONE_WAY,
    FLAPPING,
    LOSS,
    TCP_BLOCKED,
    KILL,
    RESTART,
    CRASH_LOOP,
    STOP,
    ROLLING_DEPLOY,
    SCALE_OUT,
    PAUSE,
    SUSPEND,
    CLOCK_JUMP,
    CLOCK_DRIFT,
    SLOW_LISTENER
}
