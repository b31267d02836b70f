/** Deterministic simulation of any machine: virtual time, links that carry encoded bytes, and fault injection. */
@org.jspecify.annotations.NullMarked
package dev.grapevine.sim;
