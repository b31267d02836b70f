package dev.grapevine.membership;

/** The kind of network, which selects the intervals and timeouts of membership. */
public enum Profile {
    /** Nodes on one machine: frequent probes, for tests and demonstrations. A node may pause for a second. */
    LOCAL,
    /** One data centre: round trips of milliseconds. */
    LAN,
    /** Across the internet: round trips of up to half a second. */
    WAN
}
