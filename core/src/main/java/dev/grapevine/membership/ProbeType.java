package dev.grapevine.membership;

/** How a probe reaches its target. */
public enum ProbeType {
    /** A direct UDP ping. */
    UDP,
    /** A UDP ping relayed by another member (SWIM's ping-req). */
    INDIRECT,
    /** A direct ping over TCP. */
    TCP
}
