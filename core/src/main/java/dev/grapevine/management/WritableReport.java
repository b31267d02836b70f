package dev.grapevine.management;

/** Says that a node takes writes from the caller. One that does not rejects the request, as it would reject a write. */
public record WritableReport(String node) {}
