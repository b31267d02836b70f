package dev.grapevine.management;

/**
 * A health check of a service or a member.
 *
 * @param health {@code passing}, {@code warning} or {@code critical}
 */
public record CheckInfo(String id, String name, String type, String health, String output, String notes) {}
