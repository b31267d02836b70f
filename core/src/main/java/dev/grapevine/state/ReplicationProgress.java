package dev.grapevine.state;

import java.util.List;

/**
 * The result of waiting for an update.
 *
 * @param members the view whose members were asked, by name
 * @param replicas how many of them have the update
 * @param viewChanged whether the view changed since the wait began
 */
public record ReplicationProgress(List<String> members, int replicas, boolean viewChanged) {}
