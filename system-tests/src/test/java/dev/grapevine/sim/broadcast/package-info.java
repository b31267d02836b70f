/** Broadcast studies in virtual time: topics, Plumtree and partial views at scale, without the rest of the stack. */
@NullMarked
package dev.grapevine.sim.broadcast;

import org.jspecify.annotations.NullMarked;
