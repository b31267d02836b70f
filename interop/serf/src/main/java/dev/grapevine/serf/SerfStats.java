package dev.grapevine.serf;

import java.util.Map;

/**
 * Figures of one {@link SerfMachine}.
 *
 * @param healthScore how much we doubt ourselves, {@code 0} (healthy) to 7
 * @param coordinateResets how often our coordinate overflowed; {@code -1} with coordinates off
 * @param counters what was sent, received and refused, by name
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
        Map<String, Long> counters) {}
