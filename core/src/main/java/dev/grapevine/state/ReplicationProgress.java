package dev.grapevine.state;

import java.util.List;

/**
 * The result of waiting for a write to replicate.
 *
 * @param members the names of the members in the view
 * @param replicas how many of them have the write
 * @param viewChanged whether the view changed during the wait
 */
public record ReplicationProgress(List<String> members, int replicas, boolean viewChanged) {}
