package dev.grapevine.recording;

import org.jspecify.annotations.Nullable;

/**
 * A machine's reaction to one input.
 *
 * @param effects the hash of each effect, in order
 * @param nextDeadlineNanos result of {@link dev.grapevine.core.Machine#nextDeadlineNanos} afterwards
 * @param thrown the class of the exception that the machine threw; null if there was none
 */
public record InputResult(
        long[] effects, long nextDeadlineNanos, @Nullable String thrown) {}
