/** Serves the agent's dashboard for a cluster that this process only inspects. */
@NullMarked
package dev.grapevine.inspect.dashboard;

import org.jspecify.annotations.NullMarked;
