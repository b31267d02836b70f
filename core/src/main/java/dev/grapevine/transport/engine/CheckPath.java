package dev.grapevine.transport.engine;

import dev.grapevine.core.Address;
import dev.grapevine.core.Command;
import dev.grapevine.transport.PathStatus;

/**
 * Tests UDP, TCP and the path MTU to an address, which need not be a member's. Completes with a {@link PathStatus}, on a
 * LAN within three seconds.
 */
public record CheckPath(Address address) implements Command {}
