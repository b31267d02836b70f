/** The one table of a node's settings, from which the builder, Spring Boot, the agent and the reference page follow. */
@NullMarked
package dev.grapevine.settings;

import org.jspecify.annotations.NullMarked;
