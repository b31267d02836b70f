/** {@code grapevine replay}: replays a recorded node or cluster and checks that it behaves identically. */
@NullMarked
package dev.grapevine.cli.replay;

import org.jspecify.annotations.NullMarked;
