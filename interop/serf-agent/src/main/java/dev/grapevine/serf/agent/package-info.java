/**
 * A drop-in replacement for {@code serf}: the agent with its RPC server, handlers and files, and the command-line
 * client.
 */
@NullMarked
package dev.grapevine.serf.agent;

import org.jspecify.annotations.NullMarked;
