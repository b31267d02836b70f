package dev.grapevine.transport;

import dev.grapevine.core.Event;

/** The path to a member has become degraded, is degraded in another way, or is no longer known to be. */
public record PathChanged(PathStatus status) implements Event {}
