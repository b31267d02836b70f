/**
 * The HTTP layer that the agent and the {@code inspect} commands share: the server with its access control, the
 * dashboard, and the JSON documents that the dashboard reads.
 */
@NullMarked
package dev.grapevine.agent.http;

import org.jspecify.annotations.NullMarked;
