/**
 * Deterministic replay: feeds recorded inputs to the same machine code and compares the effects ({@code
 * docs/how-to/replay.md}).
 */
@NullMarked
package dev.grapevine.sim.replay;

import org.jspecify.annotations.NullMarked;
