package dev.grapevine.agent.http;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The response of {@code /v1/state}.
 *
 * @param system {@code Grapevine}, or the system that is being inspected
 * @param source the agent's name, or the address that an inspector contacts first
 * @param warnings problems in the cluster that need an operator's attention
 * @param ready whether the initial sync has completed
 * @param isolatedSince since when no other member has responded, in ISO 8601; null if some do
 * @param error why the data is missing or stale; null if it is not
 */
public record ServerStatus(
        String system,
        String source,
        List<String> warnings,
        boolean ready,
        @Nullable String isolatedSince,
        @Nullable String error) {}
