/** Random numbers and quantiles for the simulator's own packages. Not API. */
@NullMarked
package dev.grapevine.sim.internal;

import org.jspecify.annotations.NullMarked;
