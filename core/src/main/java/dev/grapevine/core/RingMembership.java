package dev.grapevine.core;

/** A member's entry for a ring that it takes part in. Opaque: applications neither read nor implement it. */
public interface RingMembership {}
