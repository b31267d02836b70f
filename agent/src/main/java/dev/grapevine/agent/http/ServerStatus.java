package dev.grapevine.agent.http;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The response of {@code /v1/state}.
 *
 * @param system {@code Grapevine}, or the system that is being inspected
 * @param source the agent's name, or the address of the node that supplied an inspector's member list
 * @param cluster the cluster's name; null for an inspector
 * @param address the gossip address of the source, for the commands that the dashboard shows; null for an inspector
 * @param agent whether the server is an agent, and so a member
 * @param health whether an inspected system works; null for Grapevine
 * @param warnings problems in the cluster that need an operator's attention
 * @param ready whether the initial sync has completed
 * @param isolatedSince since when no other member has responded, in ISO 8601; null if some do
 * @param error why the data is missing or stale; null if it is not
 */
public record ServerStatus(
        String system,
        String source,
        @Nullable String cluster,
        @Nullable String address,
        boolean agent,
        @Nullable Health health,
        List<String> warnings,
        boolean ready,
        @Nullable String isolatedSince,
        @Nullable String error) {
    /**
     * The first line of an inspector's output.
     *
     * @param status {@code healthy}, {@code degraded}, {@code down} or {@code unknown}
     */
    public record Health(String status, String message, List<? extends Record> conditions) {}
}
