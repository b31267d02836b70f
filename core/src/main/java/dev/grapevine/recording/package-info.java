/**
 * The format of recordings ({@code docs/reference/recording-format.md}): all inputs of one machine, and hashes of its effects. The runtime
 * writes recordings and the replay reads them. This package handles bytes, not files.
 */
@NullMarked
package dev.grapevine.recording;

import org.jspecify.annotations.NullMarked;
