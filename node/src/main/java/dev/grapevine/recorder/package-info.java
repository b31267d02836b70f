/** Records the inputs of a machine on real sockets, for a later replay: {@code docs/how-to/replay.md}. */
@NullMarked
package dev.grapevine.recorder;

import org.jspecify.annotations.NullMarked;
