package dev.grapevine.membership;

/** The path of a probe. */
public enum ProbeType {
    /** A datagram straight to the member. */
    UDP,
    /** A datagram relayed by another member (SWIM's indirect probe). */
    INDIRECT,
    /** A stream straight to the member. */
    TCP
}
