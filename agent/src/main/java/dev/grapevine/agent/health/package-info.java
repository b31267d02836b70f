/** The services registered on this host, and their health checks. */
@NullMarked
package dev.grapevine.agent.health;

import org.jspecify.annotations.NullMarked;
