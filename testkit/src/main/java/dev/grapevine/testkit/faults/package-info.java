/**
 * What the checker does to a simulated cluster. A {@code Plan} lists the faults of one history, a {@code Swarm} draws
 * plans at random, and a {@code Run} performs one. This package knows no invariant.
 */
@NullMarked
package dev.grapevine.testkit.faults;

import org.jspecify.annotations.NullMarked;
