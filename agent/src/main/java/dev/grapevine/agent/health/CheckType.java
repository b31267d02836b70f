package dev.grapevine.agent.health;

import java.util.Locale;

/** How a check gets its status. */
enum CheckType {
    HTTP,
    TCP,
    UDP,
    GRPC,
    H2PING,
    SCRIPT,
    TTL,
    ALIAS,
    /** Critical for as long as it exists. */
    MAINTENANCE;

    /** Returns whether the agent runs it at an interval. */
    boolean isProbe() {
        return this != TTL && this != ALIAS && this != MAINTENANCE;
    }

    /** Returns Consul's name for it. */
    String label() {
        return name().toLowerCase(Locale.ROOT);
    }
}
