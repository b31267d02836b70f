/** Topics in large clusters and virtual time, without the rest of the stack. */
@NullMarked
package dev.grapevine.sim.broadcast;

import org.jspecify.annotations.NullMarked;
