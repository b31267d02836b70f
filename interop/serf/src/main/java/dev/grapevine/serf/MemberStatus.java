package dev.grapevine.serf;

import java.util.Locale;

/** A member's status in Serf. The ordinal is sent in conflict responses. */
public enum MemberStatus {
    /** Unknown. */
    NONE,
    /** The member responds to probes. */
    ALIVE,
    /** The member has announced a leave but is still running. */
    LEAVING,
    /** The member left gracefully. */
    LEFT,
    /** The member stopped responding without announcing a leave. */
    FAILED;

    /** Returns the name used by the RPC protocol and the CLI. */
    public String wireName() {
        return name().toLowerCase(Locale.ROOT);
    }
}
