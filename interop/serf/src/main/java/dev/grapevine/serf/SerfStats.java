package dev.grapevine.serf;

import java.util.Map;

/**
 * Statistics of a {@link SerfMachine}.
 *
 * @param healthScore the Lifeguard local health score, from {@code 0} (healthy) to 7
 * @param coordinateResets how often the local coordinate became invalid and was reset; {@code -1} if coordinates are
 *     off
 * @param metrics traffic and rejection counters by name
 */
public record SerfStats(
        int members,
        int failed,
        int left,
        int healthScore,
        long memberTime,
        long eventTime,
        long queryTime,
        int intentQueue,
        int eventQueue,
        int queryQueue,
        boolean encrypted,
        long coordinateResets,
        Map<String, String> tags,
        Map<String, Long> metrics) {}
