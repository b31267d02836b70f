/** {@code grapevine replay}: repeats what a recorded node or cluster did, and compares. */
@NullMarked
package dev.grapevine.cli.replay;

import org.jspecify.annotations.NullMarked;
