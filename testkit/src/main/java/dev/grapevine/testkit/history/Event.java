package dev.grapevine.testkit.history;

/**
 * A fact that a process has recorded.
 *
 * @param fact an immutable value, usually a record
 */
public record Event<T>(double at, Instance instance, T fact) {}
