/**
 * Rings: keys are sharded by rendezvous hashing and handed off in order. With a quorum, ownership is a lease with a
 * fencing token ({@code docs/explanation/protocols/rings.md}).
 */
@NullMarked
package dev.grapevine.ring;

import org.jspecify.annotations.NullMarked;
