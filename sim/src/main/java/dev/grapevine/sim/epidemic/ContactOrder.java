package dev.grapevine.sim.epidemic;

/** The order of contacts within one tick, when a node calls several peers. Irrelevant for a fanout of one. */
public enum ContactOrder {
    /** Each contact ends before the next begins, so the second peer receives what the first one sent. */
    SEQUENTIAL,
    /** All contacts use the caller's state at the tick, as when a node sends all its digests at once. */
    CONCURRENT
}
