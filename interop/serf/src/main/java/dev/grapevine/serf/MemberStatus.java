package dev.grapevine.serf;

import java.util.Locale;

/** A member's status in Serf. A conflict response carries the ordinal. */
public enum MemberStatus {
    /** Unknown. */
    NONE,
    /** The member answers. */
    ALIVE,
    /** The member announced that it leaves, and still runs. */
    LEAVING,
    /** The member left as announced. */
    LEFT,
    /** The member stopped answering without an announcement. */
    FAILED;

    /** The word used on the RPC port and by the command-line client. */
    public String word() {
        return name().toLowerCase(Locale.ROOT);
    }
}
