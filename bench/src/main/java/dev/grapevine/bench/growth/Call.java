package dev.grapevine.bench.growth;

import java.util.function.IntFunction;

/**
 * One call that is timed.
 *
 * @param label for the report
 * @param method whose stated cost applies: {@code LwwMap.get(String)}, or only the name for a method of a view
 * @param action takes the number of an entry below {@link Subject#USED_ENTRIES}; a write returns its future
 */
record Call(String label, String method, IntFunction<Object> action) {}
