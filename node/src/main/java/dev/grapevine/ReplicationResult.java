package dev.grapevine;

import java.util.List;

/**
 * The outcome of waiting for a write to replicate.
 *
 * @param members the names of the members in the view that was waited for
 * @param count how many of them have the write
 * @param viewChanged whether the membership changed during the wait
 */
public record ReplicationResult(List<String> members, int count, boolean viewChanged) {}
